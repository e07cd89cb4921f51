using System.Security.Cryptography;
using KvStore.Backups.Restore;
using KvStore.Cli.Output;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Sends the keys of a backup, several batches at a time.</summary>
internal sealed class BatchSender(MergedBackup backup, TargetCluster target, RestoreSelection selection, bool replaces)
{
    /// <summary>Weighed in keys.</summary>
    private static readonly WindowSize Window = new(Requests: 8, Weight: 4 * RestoreBatch.MaxValues);

    private readonly uint _run = (uint)RandomNumberGenerator.GetInt32(int.MaxValue);
    private PartSequence? _parts;

    public Dictionary<BucketName, OutcomeCounts> Done { get; } = [];

    /// <param name="parts">The parts to send, ordered by partition.</param>
    /// <param name="progress">The partition before which everything is acknowledged.</param>
    /// <param name="keys">The number of keys in the whole restore.</param>
    /// <param name="stop">Ends the operation after the partition that it has begun.</param>
    /// <param name="cancelled">Cancels the operation.</param>
    /// <returns>The first partition of which nothing was sent, or null if all were.</returns>
    public async Task<PartitionId?> Send(
        IEnumerable<BackupPart> parts, ProgressRecord<int> progress, long keys, CancellationToken stop,
        CancellationToken cancelled)
    {
        PartitionId? unsent = null;
        using var line = new ProgressLine();
        using var loader = new Loader<int, Written>(Window, progress, (_, written) => Count(written))
        {
            Display = (line, (_, _) => $"restoring: {Done.Values.Sum(outcomes => outcomes.All)} of {keys} keys"),
        };
        await loader.Run(SendAll);
        return unsent;

        async Task SendAll()
        {
            PartitionId? begun = null;
            foreach (var part in parts)
            {
                var isBetweenPartitions = begun is not null && begun != part.Partition;
                if (isBetweenPartitions && stop.IsCancellationRequested)
                {
                    unsent = part.Partition;
                    return;
                }
                begun = part.Partition;
                foreach (var batch in BatchesOf(part)) await loader.Send(() => Write(part, batch, cancelled), batch.Keys.Length);
            }
        }
    }

    private IEnumerable<RestoreBatch> BatchesOf(BackupPart part)
    {
        var keys = backup.Read(part).Keys.Where(key => SavedJournal.LayoutIn(key) is null);

        // In an empty cluster, batches are as large as possible, because each becomes a table.
        return RestoreBatches.Of(keys, replaces, areTables: selection.IsWhole && !part.Bucket.IsStrong);
    }

    private async Task<Written> Write(BackupPart part, RestoreBatch batch, CancellationToken cancelled) =>
        new(part, await Write(selection.TargetOf(part.Bucket.Name), batch with { RunId = _run }, cancelled));

    /// <summary>Writes a batch. The parts of an object are written sequentially, and its key is counted once.</summary>
    private Task<OutcomeCounts> Write(BucketName bucket, RestoreBatch batch, CancellationToken cancelled)
    {
        if (batch.Keys[0].IsWhole) return target.Write(bucket, batch, cancelled);
        if (batch.Keys[0].Part!.IsFirst)
            _parts = new PartSequence(part => target.Write(bucket, part, cancelled), () => target.WallMilliseconds);
        return _parts!.Add(batch);
    }

    /// <summary>Returns the batch's partition. All earlier ones are complete.</summary>
    private int Count(Written written)
    {
        var bucket = written.Part.Bucket.Name;
        Done[bucket] = written.Outcomes.Plus(Done.GetValueOrDefault(bucket));
        return written.Part.Partition.Value;
    }

    private readonly record struct Written(BackupPart Part, OutcomeCounts Outcomes);
}
