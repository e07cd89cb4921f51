using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// A leader's state for one key: its waiting commands and the age of its last read. Owned by one <see cref="LeaderQueues"/>.
/// </summary>
internal sealed class LeaderKey(BucketKey key)
{
    public BucketKey Key { get; } = key;

    public Queue<WaitingCall> Waiting { get; } = new();

    public bool IsInBatch { get; set; }

    public bool IsWanted => IsInBatch || Waiting.Count > 0;

    /// <summary>Whether the key is in the ready queue, from which batches begin.</summary>
    public bool IsReady { get; set; }

    /// <summary>Whether the key is queued for removal when its read becomes stale.</summary>
    public bool IsCooling { get; set; }

    /// <summary>The key's index in the batch being gathered; null if it is not in that batch.</summary>
    public int? Place { get; set; }

    /// <summary>The leader's term when the last batch began. The term increases if another node may have led.</summary>
    public long Term { get; set; }

    /// <summary>The time until which a batch may skip the quorum read, because R primaries answered recently.</summary>
    public TimeSpan FreshUntil { get; set; }
}

/// <summary>A queued call, with its bucket's definition at the time of arrival.</summary>
internal sealed class WaitingCall(BatchCall call, BucketDefinition bucket, LeaderKey[] keys)
{
    /// <summary>The number of keys at which the call is known to be first. Avoids rescanning a call with many keys.</summary>
    private int _firstIn;

    public BatchCall Call => call;

    public BucketDefinition Bucket => bucket;

    public LeaderKey[] Keys => keys;

    /// <summary>Whether the call is first in the queue of each of its keys.</summary>
    public bool IsFirst()
    {
        while (_firstIn < keys.Length && !keys[_firstIn].IsInBatch && keys[_firstIn].Waiting.Peek() == this) _firstIn++;
        return _firstIn == keys.Length;
    }

    /// <summary>Resets the check, because an earlier call has taken one of its keys into a batch.</summary>
    public void LookAgain() => _firstIn = 0;
}
