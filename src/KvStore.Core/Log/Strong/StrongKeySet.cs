using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>The strong keys that one batch has read, by bucket. Owned by its <see cref="BatchContext"/>.</summary>
internal sealed class StrongKeySet(BatchContext batch)
{
    private readonly List<StrongBucketKeys> _buckets = [];
    private ulong? _floor;
    private ReservationIndex? _reservations;

    public ReservationIndex Reservations => _reservations ??= new ReservationIndex(batch);

    /// <summary>The highest version that was removed from the partition. A key at version 0 continues above it.</summary>
    public ulong Floor => _floor ??=
        batch.Rows.TryGet(RowKeys.VersionFloor, out var stored) ? RowKeys.ReadNumber(stored.ToArray(), 0) : 0;

    /// <summary>Returns the keys of a bucket, or null if the batch's ring has no such strong bucket.</summary>
    public StrongBucketKeys? In(BucketName name)
    {
        foreach (var known in _buckets)
        {
            if (known.Rows.Bucket.Name == name) return known;
        }
        if (batch.Ring.Buckets.Find(name) is not { IsStrong: true } bucket) return null;
        _buckets.Add(new StrongBucketKeys(new BucketRows(bucket), batch));
        return _buckets[^1];
    }

    /// <summary>Returns the floor that is stored for the versions of a bucket, or 0.</summary>
    public ulong RestoreFloorOf(BucketName name) =>
        batch.Agenda.HasRestoreFloors && In(name) is { } keys ? keys.RestoreFloor : 0;

    /// <summary>
    /// Returns the floor for a write to a bucket. The first write after the bucket was emptied or created again sets it as a
    /// restore does: to the time in microseconds, because no version grows that fast. The earlier keys' versions are unknown, and
    /// a condition or a fencing token from before must not match a new value.
    /// </summary>
    public ulong EnsureFloorOf(BucketName name)
    {
        var floor = RestoreFloorOf(name);
        if (floor > 0 || In(name) is not { MayHavePredecessor: true } keys) return floor;
        keys.RaiseRestoreFloor(FloorAt(batch.Time.WallMilliseconds));
        return keys.RestoreFloor;
    }

    /// <summary>Returns a version above all that a bucket has had before a time, in milliseconds since 1970.</summary>
    public static ulong FloorAt(long time) => (ulong)time * 1000;

    public void RaiseFloor(ulong version)
    {
        if (version <= Floor) return;
        _floor = version;
        batch.Rows.Put(RowKeys.VersionFloor, RowKeys.BigEndian(version));
    }

    public void Flush()
    {
        foreach (var bucket in _buckets) bucket.Flush();
        _reservations?.Flush();
    }
}

/// <summary>The keys of one strong bucket that a batch has read.</summary>
internal sealed class StrongBucketKeys(BucketRows rows, BatchContext batch)
{
    /// <summary>Most batches have only this key.</summary>
    private StrongKey? _first;

    private Dictionary<Key, StrongKey>? _others;
    private ulong? _restoreFloor;
    private bool? _mayHavePredecessor;

    public BucketRows Rows => rows;

    public RowPages Pages { get; } = new(batch.Rows, rows)
    {
        HasRanges = Version7.RemovesRanges(batch.Ring.Level),
        HasRenames = Version7.RenamesInPlace(batch.Ring.Level),
    };

    public ulong RestoreFloor => _restoreFloor ??=
        batch.Rows.TryGet(rows.RestoreFloor, out var stored) ? RowKeys.ReadNumber(stored.ToArray(), 0) : 0;

    public bool MayHavePredecessor => _mayHavePredecessor ??= batch.Ring.Buckets.MayHavePredecessor(rows.Bucket);

    /// <summary>Returns a key as it is stored, or as earlier calls of the batch left it. Its value may have expired.</summary>
    public StrongKey this[Key name]
    {
        get
        {
            _first ??= new StrongKey(name, rows, batch, Pages);
            if (_first.Name == name) return _first;
            _others ??= [];
            return _others.TryGetValue(name, out var known) ? known : _others[name] = new StrongKey(name, rows, batch, Pages);
        }
    }

    public void RaiseRestoreFloor(ulong version)
    {
        _restoreFloor = Math.Max(RestoreFloor, version);
        batch.Rows.Put(rows.RestoreFloor, RowKeys.BigEndian(RestoreFloor));
        batch.Agenda = batch.Agenda with { HasRestoreFloors = true };
    }

    public bool IsReserved(Key name) =>
        batch.Agenda.HasReservations && batch.Keys.Reservations.IsReserved(rows.Bucket.Name, name);

    public void Flush()
    {
        if (_others is not null)
        {
            foreach (var key in _others.Values.Append(_first!))
            {
                if (key.PagesTakenFrom is { } source) this[source].OnPagesTaken();
            }
        }

        KeyTotals change = _first is { IsChanged: true } ? _first.Flush(batch) : default;
        foreach (var key in _others?.Values ?? Enumerable.Empty<StrongKey>())
        {
            if (key.IsChanged) change = change.Plus(key.Flush(batch));
        }
        if (change != default) batch.Rows.Put(rows.Totals, StrongTotals.Encode(StrongTotals.Of(batch.Rows, rows).Plus(change)));
    }
}
