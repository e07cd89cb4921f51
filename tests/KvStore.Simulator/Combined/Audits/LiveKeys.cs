using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Simulator.Objects;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>
/// The copies of the available buckets' keys at one moment. Without requests, repair and reaping must neither remove a key that
/// all primaries hold, nor bring back one that no node has.
/// </summary>
internal sealed class LiveKeys
{
    private readonly SimulatedCluster _cluster;
    private readonly ILookup<BucketKey, SiblingSet> _copies;

    public LiveKeys(SimulatedCluster cluster)
    {
        _cluster = cluster;
        _copies = StoredObjects.Serving(cluster).SelectMany(StoredObjects.Records).SelectMany(StateIn)
            .ToLookup(copy => copy.Name, copy => copy.State);
    }

    /// <summary>Returns the changes since an earlier moment that expiry and eviction do not explain.</summary>
    /// <param name="earlier">The copies after the last request.</param>
    /// <param name="time">The time now, in milliseconds since 1970.</param>
    public IEnumerable<string> ChangesSince(LiveKeys earlier, long time)
    {
        var ring = StoredObjects.Serving(_cluster).First().Ring;
        foreach (var key in earlier._copies.Select(copies => copies.Key))
        {
            var wasEverywhere = earlier.LiveCopies(key, time) == Math.Max(ring.Replicas, earlier._copies[key].Count());
            if (wasEverywhere && LiveCopies(key, time) == 0 && ring.Buckets.Find(key.Bucket) is { MaxBytes: 0 })
                yield return $"lost while idle: {key} was {earlier._copies[key].First()}";
        }
        foreach (var copies in _copies)
        {
            if (LiveCopies(copies.Key, time) > 0 && earlier.LiveCopies(copies.Key, time) == 0)
                yield return $"resurrected while idle: {copies.Key} is {copies.First()}";
        }
    }

    private static IEnumerable<(BucketKey Name, SiblingSet State)> StateIn((byte[] Key, byte[] Value) record)
    {
        var isClientKey = DataKeys.TryReadState(record.Key, out _, out var name) && !TransactionKeys.Contains(name);
        if (isClientKey && SiblingSetCodec.TryRead(record.Value, out var state)) yield return (name, state);
    }

    private int LiveCopies(BucketKey key, long time) => _copies[key].Count(state => !state.IsEmpty && !state.IsDeadAt(time));
}
