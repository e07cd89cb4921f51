using System.Collections.Concurrent;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;

namespace KvStore.Backups.Full;

/// <summary>
/// One backup run: takes a cut, copies the checkpoints' files and writes the manifest. A node that fails during the run is
/// omitted if the remaining nodes cover the data.
/// </summary>
internal sealed class BackupRun(ILogSource source, BackupWriter writer, BackupOptions options)
{
    private const int NodesAtOnce = 4;

    private readonly ConcurrentDictionary<NodeId, string> _away = [];

    public async Task<BackupResult> Run(CancellationToken cancelled)
    {
        var begunAt = options.Time.GetUtcNow();
        var begun = options.Time.GetTimestamp();
        var cut = new ClusterCut(source, writer, options, _away);
        var taken = await cut.Take(cancelled) ?? throw TooFew(["No node took a checkpoint."]);
        RequireEnough(taken);
        options.OnCut?.Invoke(taken);
        var counts = await source.Counts(taken.Parts[0].Node, cancelled);
        var copier = new FileCopier(
            source, writer, options, taken.Parts.Sum(part => part.Checkpoint.Files.Sum(file => file.Bytes)));
        var copies = await Copy(taken, copier, cancelled);
        var manifest = new BackupManifest(
            writer.NextName(begunAt), begunAt, taken.Ring,
            [.. copies.Where(copy => !_away.ContainsKey(copy.Node)).OrderBy(copy => copy.Node)],
            [.. counts.Where(count => taken.Ring.Buckets.Find(count.Bucket) is not null)], RequireEnough(taken).Doubts)
        {
            Cut = taken.Cut,
        };
        writer.Commit(manifest);
        return new BackupResult(manifest, _away, cut.CopiedBytes + copier.CopiedBytes, options.Time.GetElapsedTime(begun));
    }

    /// <summary>Copies a few nodes at a time. A failure that ends the backup stops all of them.</summary>
    private async Task<ConcurrentBag<NodeCopy>> Copy(ClusterCheckpoints taken, FileCopier copier, CancellationToken cancelled)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        var parts = new ConcurrentQueue<ClusterCheckpoints.Part>(taken.Parts);
        var copies = new ConcurrentBag<NodeCopy>();
        await Task.WhenAll(Enumerable.Range(0, NodesAtOnce).Select(async _ =>
        {
            // Checking the files that are already stored blocks.
            await Task.Yield();
            try
            {
                while (parts.TryDequeue(out var next)) await CopyNode(next);
            }
            catch
            {
                stop.Cancel();
                throw;
            }
        }));
        return copies;

        async Task CopyNode(ClusterCheckpoints.Part part)
        {
            try
            {
                var files = await copier.Copy(part.Checkpoint, stop.Token);
                copies.Add(new NodeCopy(part.Node, IsForHints: false, part.WholePartitions, files) { Log = part.Log });
            }
            catch (NodeUnavailableException problem)
            {
                _away[part.Node] = problem.Message;
                RequireEnough(taken);
            }
        }
    }

    private BackupCoverage RequireEnough(ClusterCheckpoints taken)
    {
        var reached = taken.Parts.Where(part => !_away.ContainsKey(part.Node)).ToList();
        var coverage = BackupCoverage.Of(taken.Ring, reached.Select(part => (part.Node, part.WholePartitions)));
        if (options.AcceptsGaps && reached.Count > 0) return coverage with { Doubts = [.. coverage.Gaps, .. coverage.Doubts] };
        if (coverage.Gaps.Count > 0) throw TooFew([.. coverage.Gaps, "--accept-risk saves the rest."]);

        // A follower needs a base to keep copying. Its catalog lists the times with too few copies as a gap.
        if (coverage.Doubts.Count == 0 || options.LogUse == LogUse.Follow) return coverage;
        throw TooFew([.. coverage.Doubts, "--accept-risk saves what these copies have."]);
    }

    private BackupException TooFew(IEnumerable<string> diagnostics) => new(string.Join('\n', (string[])
    [
        $"no backup was made. {string.Join(' ', diagnostics)}",
        .. _away.OrderBy(node => node.Key).Select(node => $"  node {node.Key.Short()}: {node.Value}"),
        "Earlier backups are unchanged. "
        + $"{(_away.IsEmpty ? $"Run {options.Kv} repair to complete the primaries" : "Fix these nodes")}, "
        + "then run the command again. Files already copied are reused.",
    ]));
}

/// <param name="Manifest">The manifest that was written.</param>
/// <param name="Away">The omitted nodes, each with the reason.</param>
/// <param name="CopiedBytes">The number of bytes downloaded in this run.</param>
/// <param name="Took">The time from before the first checkpoint until the manifest was durable.</param>
internal sealed record BackupResult(
    BackupManifest Manifest, IReadOnlyDictionary<NodeId, string> Away, long CopiedBytes, TimeSpan Took);
