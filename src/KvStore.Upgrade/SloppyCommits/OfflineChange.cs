using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>
/// Writes to the keys of one partition, which one stopped node stores atomically. Not thread-safe.
/// <para>Their dots belong to an incarnation of no node. The writing replica adopts it as an origin in the same batch, so no dot
/// is used twice, and anti-entropy lets the tombstones be reaped.</para>
/// </summary>
internal sealed class OfflineChange
{
    private readonly StoppedPartition _partition;
    private readonly StoppedNode _writer;
    private readonly ReplicaMeta _meta;
    private readonly ReplicaIncarnation _dots = new(leaseBlock: 1 << 20);
    private readonly ClientWrites _writes = new(new ReplicaOptions(), new RequestTable(maxBytes: 0));
    private readonly Dictionary<BucketKey, SiblingSet> _states = [];

    public OfflineChange(StoppedPartition partition, StoppedNode writer, Ring ring)
    {
        _partition = partition;
        _writer = writer;
        _meta = StoredCopy.MetaOf(writer.Store, partition.Id) ?? ring.InitialMeta(partition.Id, writer.Id);
        var author = new NodeId(StableHash.Of("upgrade"u8, writer.Id.High), StableHash.Of("upgrade"u8, writer.Id.Low));
        var incarnation = Incarnation.Of(author, (uint)ring.Epoch.Number, (uint)partition.Id.Value + 1);
        _dots.Begin(incarnation, next: _meta.Origins[incarnation] + 1, end: uint.MaxValue);
    }

    /// <summary>Runs the commands of a committed reservation, and returns the keys that they have changed.</summary>
    public List<Key> Commit(SloppyReservation reservation)
    {
        var bucket = reservation.Bucket;
        var found = new Dictionary<Key, SiblingSet>();
        var changes = CommittedPart.Run(
            reservation, _partition.Id, key => KeyContent.Of(StateOf(key), bucket.Conflicts, reservation.Time));
        foreach (var (key, write) in changes) Apply(new BucketKey(bucket.Name, key), StateOf(key), write, reservation.Time);
        return changes.ConvertAll(change => change.Key);

        // A changed collection must be applied to the very state from which it was derived.
        SiblingSet StateOf(Key key) => found.TryGetValue(key, out var state) ? state : found[key] = Current(bucket, key);
    }

    /// <summary>Replaces all versions of a reservation or a decision with a tombstone.</summary>
    public void Delete(BucketKey record)
    {
        var held = _partition.Union(record);
        var write = new WriteRequest { Mode = WriteMode.Overwrite, IsDelete = true };
        Apply(record, held, write, CausalContext.LatestOf(held).Milliseconds);
    }

    /// <summary>Stores the changes atomically with a batch.</summary>
    public void Store(WriteBatch batch)
    {
        var last = _dots.LastDot;
        var meta = _meta with { Origins = _meta.Origins.With(last), Watermarks = _meta.Watermarks.With(last) };
        _partition.Write(_writer, _states, batch.Put(DataKeys.Meta(_partition.Id), ReplicaMetaCodec.Write(meta)));
    }

    private SiblingSet Current(BucketDefinition bucket, Key key) =>
        _states.GetValueOrDefault(new BucketKey(bucket.Name, key)) ?? _partition.Merged(bucket, key);

    private void Apply(BucketKey name, SiblingSet held, WriteRequest write, long wallMilliseconds)
    {
        var time = new ReplicaTime(TimeSpan.Zero, wallMilliseconds);
        var refusal = _writes.Apply(write, held, _dots, SeenEvents.None, time, out _, out var after);
        Invariant.Check(refusal == Refusal.None, "an overwrite of all versions is never refused");
        _states[name] = after;
    }
}
