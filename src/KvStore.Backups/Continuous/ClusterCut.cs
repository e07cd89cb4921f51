using System.Collections.Concurrent;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Takes one moment of a cluster: a checkpoint of each node, a seal above all of them, and each log from the one to the other.
/// Hints and partitions may move meanwhile. The logs are copied at once, so that nodes need not retain them for long.
/// </summary>
internal sealed class ClusterCut(
    ILogSource source, BackupWriter writer, BackupOptions options, ConcurrentDictionary<NodeId, string> away)
{
    private long _copied;

    public long CopiedBytes => Interlocked.Read(ref _copied);

    /// <summary>Returns null if no node took part.</summary>
    public async Task<ClusterCheckpoints?> Take(CancellationToken cancelled)
    {
        var members = options.Nodes ?? await source.Members(cancelled);
        var taken = await OnEach(members, node => source.TakeBase(node, options.Reader, options.LogUse, cancelled));
        try
        {
            // Without a stamp, no log continues the checkpoint, so the copy could not be brought to the cut.
            foreach (var checkpoint in taken.Values.Where(one => one.Stamp == 0))
                away[checkpoint.Node] = $"It keeps no commit log for backups. See {options.Kv} upgrade.";
            var positions = (await OnEach(taken.Keys, node => source.Position(node, cancelled))).Values;
            if (positions.Count == 0) return null;
            var cut = CutOf([.. positions], [.. taken.Values]);
            var copied = (await OnEach(taken.Keys, node => Copy(taken[node], cut, cancelled))).Values;
            if (copied.Select(one => one.Seal.Ring).MaxBy(one => one.Epoch) is not { } ring) return null;
            return new(ring, cut, [.. copied.Select(one => one.Part).Where(part => ring.Contains(part.Node))]);
        }
        finally
        {
            if (options.LogUse == LogUse.Once) await Task.WhenAll(taken.Keys.Except(away.Keys).Select(DropReader));
        }
    }

    private Moment CutOf(CutMark[] positions, Checkpoint[] checkpoints)
    {
        var stamp = Math.Max(positions.Max(one => one.Stamp), checkpoints.Max(one => one.Stamp));
        var own = options.Time.GetUtcNow() + (options.Followed?.ClockOffset ?? TimeSpan.Zero);
        var median = Moment.Median(positions.Select(one => one.Time), own);
        if (options.Followed is not { } followed) return new Moment(stamp, median);

        // The stamps and clocks of a minority may all be wrong. A base that is out of order would be restored for other times.
        var isMajority = 2 * positions.Length > checkpoints.Max(one => one.Ring.Members.Length);
        return new Moment(Math.Max(stamp, followed.Stamp), isMajority ? median : own);
    }

    private async Task<(LogSeal Seal, ClusterCheckpoints.Part Part)> Copy(
        Checkpoint start, Moment cut, CancellationToken cancelled)
    {
        var seal = await source.Seal(start.Node, cut.Stamp, cancelled);
        if (seal.DataSet != start.DataSet || seal.Sequence <= start.Sequence) throw Lost();
        List<BackupFile> chunks = [];
        for (var head = new LogHead(start.Sequence, "", default); head.Sequence < seal.Sequence;)
        {
            var next = await LogCopier.Next(source, options.Reader, head, seal, cancelled) ?? throw Lost();
            head = next.Head;
            var file = writer.Place(new($"log-{head.Sequence}", next.Chunk.Length, cut.Time, head.Sha256) { Node = start.Node });
            writer.Upload(file.ObjectName, next.Chunk);
            Interlocked.Add(ref _copied, file.Bytes);
            chunks.Add(file);
        }
        var log = new CopyLog(start.DataSet, start.Sequence, start.Stamp, chunks);
        return (seal, new ClusterCheckpoints.Part(start, log, seal.WholePartitions));

        static NodeUnavailableException Lost() => new(
            "It has dropped the log that it kept for this backup, but none of its data. Its disk is full, it has restarted, "
            + "or the log has exceeded kv-store.storage.backup-log-bytes. If kv status shows a full disk, free some space.");
    }

    private async Task DropReader(NodeId node)
    {
        try
        {
            await source.DropReader(node, options.Reader, CancellationToken.None);
        }
        catch (NodeUnavailableException)
        {
            // The reader expires.
        }
    }

    private async Task<SortedDictionary<NodeId, T>> OnEach<T>(IEnumerable<NodeId> nodes, Func<NodeId, Task<T>> ask)
    {
        var answers = new ConcurrentDictionary<NodeId, T>();
        await Task.WhenAll(nodes.Where(node => !away.ContainsKey(node)).Select(async node =>
        {
            try
            {
                answers[node] = await ask(node);
            }
            catch (NodeUnavailableException problem)
            {
                away[node] = problem.Message;
            }
        }));
        return new(answers);
    }
}
