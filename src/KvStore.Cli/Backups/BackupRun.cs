using System.Collections.Concurrent;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Backups;

/// <summary>
/// One backup run: takes checkpoints, copies their files and writes the manifest. A node that fails during the run is omitted if
/// the remaining nodes cover the data.
/// </summary>
internal sealed class BackupRun(IBackupSource source, BackupWriter writer, BackupOptions options)
{
    private const int NodesAtOnce = 4;

    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<NodeId, string> _away = [];
    private bool _hasWaited;

    public async Task<BackupResult> Run(CancellationToken cancelled)
    {
        var (begunAt, begun) = (options.Time.GetUtcNow(), options.Time.GetTimestamp());
        var taken = await ClusterCheckpoints.Take(source, _away, () => Pause(cancelled), cancelled)
            ?? throw TooFew(["No node took a checkpoint."]);
        RequireEnough(taken);
        var counts = await source.Counts(taken.Parts[0].Node, cancelled);
        var copier = new FileCopier(
            source, writer, options, taken.Parts.Sum(part => part.Checkpoint.Files.Sum(file => file.Bytes)));
        var copies = new ConcurrentBag<NodeCopy>();
        var together = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancelled };
        await Parallel.ForEachAsync(taken.Parts.GroupBy(part => part.Node), together, async (node, stopped) =>
        {
            try
            {
                foreach (var part in node)
                    copies.Add(new NodeCopy(
                        node.Key, part.IsForHints, part.WholePartitions, await copier.Copy(part.Checkpoint, stopped)));
            }
            catch (NodeUnavailableException problem)
            {
                _away[node.Key] = problem.Message;
                RequireEnough(taken);
            }
        });
        var manifest = new BackupManifest(
            writer.NextName(begunAt), begunAt, taken.Ring,
            [.. copies.Where(copy => !_away.ContainsKey(copy.Node)).OrderBy(copy => copy.Node).ThenBy(copy => copy.IsForHints)],
            [.. counts.Where(count => taken.Ring.Buckets.Find(count.Bucket) is not null)], RequireEnough(taken).Doubts);
        writer.Commit(manifest);
        return new BackupResult(manifest, _away, copier.CopiedBytes, options.Time.GetElapsedTime(begun));
    }

    private Task Pause(CancellationToken cancelled)
    {
        if (!_hasWaited) options.Remark?.Invoke("the ring is changing: waiting until all nodes have the same one");
        _hasWaited = true;
        return Task.Delay(BetweenAttempts, options.Time, cancelled);
    }

    private BackupCoverage RequireEnough(ClusterCheckpoints taken)
    {
        var reached = taken.Parts.Where(part => !_away.ContainsKey(part.Node)).ToList();
        var coverage = BackupCoverage.Of(taken.Ring, reached.Select(part => (part.Node, part.WholePartitions)));
        if (options.AcceptsGaps && reached.Count > 0) return coverage with { Doubts = [.. coverage.Gaps, .. coverage.Doubts] };
        if (coverage.Gaps.Count > 0) throw TooFew([.. coverage.Gaps, "--accept-risk saves the rest."]);
        return options.IsStrict && coverage.Doubts.Count > 0 ? throw TooFew(coverage.Doubts) : coverage;
    }

    private CliException TooFew(IEnumerable<string> diagnostics) => new(ExitCode.Failed, string.Join('\n', (string[])
    [
        $"no backup was made. {string.Join(' ', diagnostics)}",
        .. _away.OrderBy(node => node.Key).Select(node => $"  node {node.Key.Short()}: {node.Value}"),
        "Earlier backups are unchanged. "
        + $"{(_away.IsEmpty ? $"Run {Installation.Kv} repair to complete the primaries" : "Fix these nodes")}, "
        + "then run the command again. Files already copied are reused.",
    ]));
}

/// <param name="Manifest">The manifest that was written.</param>
/// <param name="Away">The omitted nodes, each with the reason.</param>
/// <param name="CopiedBytes">The number of bytes downloaded in this run.</param>
/// <param name="Took">The time from before the first checkpoint until the manifest was durable.</param>
internal sealed record BackupResult(
    BackupManifest Manifest, IReadOnlyDictionary<NodeId, string> Away, long CopiedBytes, TimeSpan Took);
