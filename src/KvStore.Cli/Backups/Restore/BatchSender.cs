using System.Security.Cryptography;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Sends the keys of a backup, several batches at a time.</summary>
internal sealed class BatchSender(MergedBackup backup, TargetCluster target, RestoreSelection selection, bool replaces)
{
    /// <summary>Too few for a table, because client commands wait while a replica stores a restore batch.</summary>
    private const int BatchValues = 250, BatchBytes = 1024 * 1024;
    private const int InFlight = 8, KeysInFlight = 4 * RestoreBatch.MaxValues;

    private readonly Queue<(BackupPart Part, int Keys, Task<OutcomeCounts> Answer)> _sent = new();
    private readonly uint _run = (uint)RandomNumberGenerator.GetInt32(int.MaxValue);
    private PartSequence? _parts;

    public Dictionary<BucketName, OutcomeCounts> Done { get; } = [];

    /// <summary>Groups keys into batches, in order. An oversized key, or a part of a large object, gets its own batch.</summary>
    public static IEnumerable<RestoreBatch> Batches(IEnumerable<RestoredKey> keys, bool replaces, bool areTables = false)
    {
        var batch = new List<RestoredKey>();
        var values = 0;
        var bytes = 0L;
        var maxValues = areTables ? RestoreBatch.MaxValues : BatchValues;
        foreach (var key in keys.Where(RestoreBatch.HasRoomFor))
        {
            var count = Math.Max(1, key.Values.Length);
            if (batch.Count > 0
                && (values + count > maxValues || bytes + key.Bytes > BatchBytes || !key.IsWhole || !batch[0].IsWhole))
            {
                yield return new RestoreBatch([.. batch], replaces);
                batch = [];
                values = 0;
                bytes = 0;
            }
            batch.Add(key);
            values += count;
            bytes += key.Bytes;
        }
        if (batch.Count > 0) yield return new RestoreBatch([.. batch], replaces);
    }

    /// <param name="parts">The parts to send, ordered by partition.</param>
    /// <param name="reached">Called after each batch with the partition before which everything is acknowledged.</param>
    /// <param name="stop">Ends the operation after the partition that it has begun.</param>
    /// <param name="cancelled">Cancels the operation.</param>
    /// <returns>The first partition of which nothing was sent, or null if all were.</returns>
    public async Task<PartitionId?> Send(
        IEnumerable<BackupPart> parts, Func<PartitionId, Task> reached, CancellationToken stop, CancellationToken cancelled)
    {
        PartitionId? begun = null;
        PartitionId? unsent = null;
        foreach (var part in parts)
        {
            var isBetweenPartitions = begun is not null && begun != part.Partition;
            if (isBetweenPartitions && stop.IsCancellationRequested)
            {
                unsent = part.Partition;
                break;
            }
            begun = part.Partition;
            var keys = backup.Read(part).Keys.Where(key => SavedJournal.LayoutIn(key) is null);
            var bucket = selection.TargetOf(part.Bucket.Name);
            // In an empty cluster, batches are as large as possible, because each becomes a table.
            foreach (var batch in Batches(keys, replaces, selection.IsWhole && !part.Bucket.IsStrong))
            {
                while (_sent.Count == InFlight || _sent.Sum(sent => sent.Keys) + batch.Keys.Length > KeysInFlight)
                    await reached(await EndOldest());
                _sent.Enqueue((part, batch.Keys.Length, Write(bucket, batch with { RunId = _run }, cancelled)));
            }
        }
        while (_sent.Count > 0) await reached(await EndOldest());
        return unsent;
    }

    /// <summary>Writes a batch. The parts of an object are written sequentially, and its key is counted once.</summary>
    private Task<OutcomeCounts> Write(BucketName bucket, RestoreBatch batch, CancellationToken cancelled)
    {
        if (batch.Keys[0].IsWhole) return target.Write(bucket, batch, cancelled);
        if (batch.Keys[0].Part!.IsFirst)
            _parts = new PartSequence(part => target.Write(bucket, part, cancelled), () => target.WallMilliseconds);
        return _parts!.Add(batch);
    }

    private async Task<PartitionId> EndOldest()
    {
        var (part, _, answer) = _sent.Dequeue();
        Done[part.Bucket.Name] = (await answer).Plus(Done.GetValueOrDefault(part.Bucket.Name));
        return part.Partition;
    }
}
