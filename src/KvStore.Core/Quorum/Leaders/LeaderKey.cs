using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// A leader's state for one key: its waiting commands and the age of its last read. Owned by one <see cref="LeaderQueues"/>.
/// </summary>
internal sealed class LeaderKey(BucketKey key)
{
    public BucketKey Key { get; } = key;

    public LinkedList<WaitingCall> Waiting { get; } = new();

    public bool IsInBatch { get; set; }

    /// <summary>The record of the reservation for which its calls wait, or null.</summary>
    public BucketKey? HeldBy { get; set; }

    public bool IsInUse => IsInBatch || Waiting.Count > 0 || HeldBy is not null;

    /// <summary>Whether the key is in the ready queue, from which batches begin.</summary>
    public bool IsReady { get; set; }

    /// <summary>Whether the key is queued for removal when its read becomes stale.</summary>
    public bool IsInIdleQueue { get; set; }

    /// <summary>The key's index in the batch being gathered; null if it is not in that batch.</summary>
    public int? BatchIndex { get; set; }

    /// <summary>The leader's generation when the last batch began: a local counter that increases if another node may have
    /// led.</summary>
    public long Generation { get; set; }

    /// <summary>The time until which a batch may skip the quorum read, because R primaries answered recently.</summary>
    public TimeSpan FreshUntil { get; set; }

    /// <inheritdoc cref="BatchKey.InTwoSites"/>
    public VersionVector InTwoSites { get; set; } = VersionVector.Empty;
}

/// <summary>A queued call, with its bucket's definition at the time of arrival.</summary>
internal sealed class WaitingCall(BatchCall call, BucketDefinition bucket, LeaderKey[] keys)
{
    /// <summary>The number of keys at which the call is known to be first. Avoids rescanning a call with many keys.</summary>
    private int _headOfQueues;

    public BatchCall Call => call;

    public BucketDefinition Bucket => bucket;

    public LeaderKey[] Keys => keys;

    /// <summary>Whether it may start although its keys are held.</summary>
    public bool Overtakes => call.Function.Role is ReservationRole.Settles or ReservationRole.Tries;

    /// <summary>Whether the call has been in a batch before, which postponed it.</summary>
    public bool IsRequeued { get; init; }

    /// <summary>Whether the call is first in the queue of each of its keys.</summary>
    public bool IsFirst()
    {
        while (_headOfQueues < keys.Length && keys[_headOfQueues] is { IsInBatch: false } key && key.Waiting.First!.Value == this
            && (key.HeldBy is null || Overtakes))
            _headOfQueues++;
        return _headOfQueues == keys.Length;
    }

    /// <summary>Resets the check, because one of its keys is no longer available.</summary>
    public void ResetScan() => _headOfQueues = 0;
}
