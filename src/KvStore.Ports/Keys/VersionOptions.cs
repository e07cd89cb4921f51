using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.StrongCalls;

namespace KvStore.Ports.Keys;

/// <summary>The options of a versioned read or write, independent of the client's protocol.</summary>
/// <param name="Bucket">The bucket's definition in the ring.</param>
internal sealed record VersionOptions(BucketDefinition Bucket)
{
    /// <summary>The quorum of this request; null for the bucket's.</summary>
    public Quorum? Quorum { get; init; }

    /// <summary>The token of the read that the write is based on; empty without one.</summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    /// <summary>Whether the client has given a context, and it is the empty one of a key that was never written.</summary>
    public bool SawNothing { get; init; }

    /// <summary>
    /// Outside strong buckets: whether the key must match the context exactly or, without a context, have no value.
    /// </summary>
    public bool IsConditional { get; init; }

    /// <summary>Whether the write replaces all current versions, not only those that the context covers.</summary>
    public bool Overwrites { get; init; }

    /// <summary>The precondition for writing a strong key; null for none.</summary>
    public StrongExpectation? Expected { get; init; }

    /// <summary>The expiry in milliseconds since 1970; 0 for none.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>If the client has given the expiry as a duration: its milliseconds. Otherwise 0.</summary>
    public long TimeToLive { get; init; }

    public bool HasRelativeExpiry => TimeToLive > 0;

    /// <summary>Whether every later read must see what this read returns.</summary>
    public bool IsMonotonic { get; init; }

    /// <summary>The time budget; null for the node's request timeout.</summary>
    public TimeSpan? Budget { get; init; }

    /// <summary>Returns the options with a time to live that begins at <paramref name="now"/>.</summary>
    public VersionOptions StartingAt(long now) =>
        HasRelativeExpiry ? this with { ExpiresAt = now + Math.Min(TimeToLive, long.MaxValue - now) } : this;
}
