using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Registers;

namespace KvStore.Server.Keys;

/// <summary>On what terms a door reads or writes versions, whichever way its clients say them.</summary>
/// <param name="Bucket">The bucket, as agreed.</param>
internal sealed record VersionOptions(BucketDefinition Bucket)
{
    /// <summary>The numbers of this request; null for the bucket's.</summary>
    public Quorum? Quorum { get; init; }

    /// <summary>The token of the read that the write is based on; empty without one.</summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    /// <summary>Outside strong buckets: whether the key must be just what the context has seen, or without a context have no value.</summary>
    public bool IsConditional { get; init; }

    /// <summary>Whether the write takes the place of what is there, and not only of what the context has seen.</summary>
    public bool Overwrites { get; init; }

    /// <summary>What a strong key must be for the write; null for anything.</summary>
    public RegisterExpectation? Expected { get; init; }

    /// <summary>When the value goes, in milliseconds since 1970; 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>Whether what this read shows no later one may miss.</summary>
    public bool IsMonotonic { get; init; }

    /// <summary>How long the store may take; null for as long as the node's requests may.</summary>
    public TimeSpan? Budget { get; init; }
}
