using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.SizeLimits;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.SizeLimits;

/// <summary>
/// Reads the next keys that may be evicted, from a cursor that rotates through the partitions. A sample covers at most one
/// lap. It is not paced, because it must keep up with the clients' writes. Runs on a scanner.
/// <para>The due index is ordered by expiry, so a bucket that evicts in that order takes each partition's first keys.</para>
/// </summary>
internal sealed class SampleScan(
    IActorRef replyTo, BucketDefinition bucket, PartitionId[] partitions, SampleScan.Cursor start, long wantedBytes, long now)
    : DiskJob(replyTo, default)
{
    private const int MinKeys = 256, MaxKeys = 4096, MaxPieces = 64, PieceKeys = 2048, PieceBytes = 1 << 20;

    private readonly List<Victim> _sample = [];
    private Cursor _at = start;
    private long _sampledBytes;
    private int _pieces, _ends;

    /// <summary>The most keys to take from one partition.</summary>
    private int _share = bucket.EvictBy == EvictionOrder.Ttl ? Math.Max(1, MaxKeys / partitions.Length) : MaxKeys;

    /// <summary>The size of the sample before the current partition.</summary>
    private int _keysBefore;

    private bool _hasCutPartition;

    private bool IsEnough => _sample.Count >= MaxKeys || (_sample.Count >= MinKeys && _sampledBytes >= wantedBytes);

    protected override (object, long) Run(LsmStore store)
    {
        var partition = partitions.FirstOrDefault(next => next.Value >= _at.Number, partitions[0]);
        var resumeAt = ReadPiece(store, partition, partition.Value == _at.Number ? _at.Record : null);
        _at = new Cursor(resumeAt is null ? partition.Value + 1 : partition.Value, resumeAt);
        if (resumeAt is null) OnPartitionEnded();
        else _pieces++;
        if (!IsEnough && _ends < partitions.Length && _pieces < MaxPieces) return (this, 0);
        if (bucket.EvictBy == EvictionOrder.Ttl) _at = new Cursor(partition.Value + 1, Record: null);
        return (new Result([.. _sample.DistinctBy(victim => victim.Key)], _at, (double)_ends / partitions.Length), 0);
    }

    private void OnPartitionEnded()
    {
        _ends++;
        if (_ends == partitions.Length && _hasCutPartition && !IsEnough) RestartWithLargerShare();
        _keysBefore = _sample.Count;
    }

    /// <summary>A few partitions have most keys, so equal shares have left the sample too small.</summary>
    private void RestartWithLargerShare()
    {
        _sample.Clear();
        _sampledBytes = 0;
        _ends = 0;
        _hasCutPartition = false;
        _share = Math.Min(MaxKeys, 8 * _share);
    }

    /// <summary>Returns the record at which to continue, or null at the partition's end.</summary>
    private byte[]? ReadPiece(LsmStore store, PartitionId partition, byte[]? from)
    {
        try
        {
            // The due index lists the keys with an expiry, which may be few among many.
            var (begin, end) = DataKeys.DueOf(partition, bucket.Name, DueKey.SecondOf(now));
            using var records = store.NewIterator(bucket.IsCache
                ? new IterateOptions { Prefix = DataKeys.States(partition, bucket.Name), FillCache = false }
                : new IterateOptions { LowerBound = begin, UpperBound = end, FillCache = false });
            if (from is null) records.SeekToFirst();
            else records.Seek(from);
            var bytes = 0;
            for (var keys = 0; records.Valid; keys++, records.Next())
            {
                if (keys == PieceKeys || bytes >= PieceBytes || IsEnough) return records.Key.ToArray();
                if (_sample.Count - _keysBefore >= _share)
                {
                    _hasCutPartition = true;
                    return null;
                }
                bytes += Add(store, partition, records);
            }
        }
        catch (StorageException)
        {
            // The other partitions make up for it until the damage is healed.
        }
        return null;
    }

    /// <summary>Adds the key of a state or a due entry. Returns the size of its state.</summary>
    private int Add(LsmStore store, PartitionId partition, StoreIterator at)
    {
        var isEntry = DataKeys.TryReadDue(at.Key, out var entry);
        var name = entry.Key;
        var record = isEntry ? store.Get(DataKeys.State(partition, entry.Key)) : at.Value.ToArray();
        if (record is null) return 0;
        if (SiblingSetCodec.TryRead(record, out var state) && state.Siblings is not [{ IsTombstone: true }]
            && (isEntry || DataKeys.TryReadState(at.Key, out _, out name))
            && Victim.Of(name.Key, state, bucket, now) is { IsExpired: false } victim)
        {
            _sample.Add(victim);
            _sampledBytes += victim.Bytes;
        }
        return record.Length;
    }

    /// <summary>A partition's number, and the next record in it; null for its first.</summary>
    public readonly record struct Cursor(int Number, byte[]? Record);

    public sealed record Result(List<Victim> Sample, Cursor Next, double Laps) : ILocalMessage;
}
