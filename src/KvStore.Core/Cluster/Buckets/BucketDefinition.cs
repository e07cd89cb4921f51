using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Buckets;

/// <summary>The agreed settings of one bucket. Part of the ring; immutable.</summary>
public sealed record BucketDefinition
{
    /// <summary>The shortest default time to live.</summary>
    internal static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(1);

    /// <summary>The longest default time to live.</summary>
    internal static readonly TimeSpan MaxTtl = TimeSpan.FromDays(3653);

    internal BucketDefinition(BucketName name, RingEpoch createdAt, BucketPolicy policy, Quorum quorum, TimeSpan? defaultTtl)
    {
        Name = name;
        CreatedAt = createdAt;
        Policy = policy;
        Quorum = quorum;
        DefaultTtl = defaultTtl;
    }

    /// <summary>The bucket's name.</summary>
    public BucketName Name { get; init; }

    /// <summary>
    /// The epoch in which the bucket was created; none for a bucket that existed from the start. A recreated bucket is a
    /// different bucket: data written before this epoch does not belong to it.
    /// </summary>
    internal RingEpoch CreatedAt { get; init; }

    /// <summary>The handling of concurrent writes.</summary>
    public BucketPolicy Policy { get; init; }

    /// <summary>The number of copies, which is fixed, and the quorum for requests that specify none.</summary>
    public Quorum Quorum { get; init; }

    /// <summary>The time to live of a value written without an expiry; null for unlimited.</summary>
    public TimeSpan? DefaultTtl { get; init; }

    /// <summary>The key placement. It changes only when the bucket is emptied.</summary>
    public KeyPlacement Placement { get; init; }

    /// <summary>The soft limit on the size of one copy's keys and values, in bytes; 0 for none.</summary>
    public long MaxBytes { get; init; }

    /// <summary>What happens above <see cref="MaxBytes"/>.</summary>
    public WhenFull WhenFull { get; init; }

    /// <summary>
    /// Whether conditional writes, increments, removals and other commands whose results do not merge need a majority of the
    /// key's primaries. Otherwise they run on each side of a network partition that has a quorum. It has no effect on a strong
    /// bucket, or with a quorum that elects no leaders. Every bucket gets it when the cluster reaches version 7.
    /// </summary>
    public bool SplitBrainProtection { get; init; }

    /// <summary>The keys that it evicts first.</summary>
    internal EvictionOrder EvictBy { get; init; }

    /// <summary>Null if it has no change feed.</summary>
    internal FeedSettings? Feed { get; init; }

    /// <summary>Whether any of its keys may be evicted.</summary>
    internal bool IsCache => MaxBytes > 0 && WhenFull == WhenFull.Evict;

    internal bool Evicts => MaxBytes > 0 && WhenFull != WhenFull.Refuse;

    internal bool HasSizeSettings => MaxBytes != 0 || WhenFull != WhenFull.Refuse;

    /// <summary>Whether its keys are in the partition logs, and have one value each instead of siblings.</summary>
    internal bool IsStrong => Policy == BucketPolicy.Strong;

    /// <summary>The rule for returning and superseding siblings; meaningless for a strong bucket.</summary>
    internal ConflictPolicy Conflicts =>
        Policy == BucketPolicy.LastWriterWins ? ConflictPolicy.LastWriterWins : ConflictPolicy.Siblings;

    /// <summary>
    /// Returns the default bucket: the siblings policy with majority quorums, and three copies unless the cluster keeps fewer.
    /// </summary>
    /// <param name="replicas">The largest N that a bucket of the cluster may have.</param>
    internal static BucketDefinition Default(int replicas) => new(
        BucketName.Default, RingEpoch.None, BucketPolicy.Siblings, Quorum.OfMajorities(Math.Min(3, replicas)), null);

    /// <summary>Whether two keys are in the same partition for any partition count.</summary>
    internal bool KeepsTogether(Key a, Key b) => Placement.Colocates(a, b);

    /// <summary>Returns the ring position of a key in this bucket.</summary>
    internal Token TokenOf(Key key) => Token.Of(new BucketKey(Name, key), Placement);

    /// <summary>Returns the expiry of a value written now: the requested one, or else the default; 0 for never.</summary>
    /// <param name="asked">The requested expiry, in milliseconds since 1970 (UTC); 0 for none.</param>
    /// <param name="wallMilliseconds">Now, in milliseconds since 1970 (UTC).</param>
    internal long ExpiryOf(long asked, long wallMilliseconds) =>
        asked != 0 || DefaultTtl is not { } ttl ? asked : wallMilliseconds + (long)ttl.TotalMilliseconds;

    /// <summary>Validates a request against this bucket and determines its quorum.</summary>
    /// <param name="isStrong">Whether the request is one on a strong key.</param>
    /// <param name="asked">The requested quorum; null for the bucket's default.</param>
    /// <param name="quorum">The quorum to use.</param>
    /// <param name="error">The error message if the request is invalid.</param>
    internal bool Admits(bool isStrong, Quorum? asked, out Quorum quorum, [NotNullWhen(false)] out string? error)
    {
        if (!Quorum.TryReplaceBy(asked, out quorum, out error))
            return false;
        if (isStrong != IsStrong)
        {
            error = IsStrong
                ? $"Bucket '{Name}' is strong: its keys have versions, not siblings and contexts. Nothing was done."
                : $"Bucket '{Name}' is not strong: its keys have siblings and contexts, not versions. Nothing was done.";
        }

        return error is null;
    }

    /// <summary>
    /// Returns a sentence that describes why the definition is invalid for this replica count, or null if it is valid.
    /// </summary>
    internal string? Problem(int replicas)
    {
        if (!Enum.IsDefined(Policy))
            return $"{(byte)Policy} is not a policy. Use siblings, lww or strong.";
        if (!Enum.IsDefined(Placement))
            return $"{(byte)Placement} is not a placement. Use {PlacementNames.All}.";
        if (!Enum.IsDefined(WhenFull))
            return $"{(byte)WhenFull} is not an action for a full bucket. Use {WhenFullNames.All}.";
        if (MaxBytes < 0)
            return "A size limit cannot be negative. Use 0 for none.";
        if (IsStrong && WhenFull != WhenFull.Refuse)
            return "A strong bucket cannot evict keys. Let it refuse writes when it is full, or use an lww bucket.";
        if (EvictBy != EvictionOrder.Lru && WhenFull == WhenFull.Refuse)
            return "A bucket that refuses writes when it is full has no order of eviction. Let it evict, or leave the order out.";
        if (EvictBy == EvictionOrder.Ttl && WhenFull != WhenFull.EvictExpiring)
            return "The order ttl applies only to keys with an expiry. Use evict-expiring with it.";
        if (Quorum.N > replicas)
            return $"N is {Quorum.N}; this cluster keeps at most {replicas} copies.";
        if (IsStrong && Quorum != Quorum.OfMajorities(Quorum.N, sloppy: false))
            return "A strong bucket needs only N. Leave out R, W, PR, PW, DW and sloppy.";
        if (IsStrong && DefaultTtl is not null)
            return "A strong bucket has no time to live. Leave it out, and give each value its own.";
        if (DefaultTtl is { } ttl && (ttl < MinTtl || ttl > MaxTtl || ttl.Ticks % TimeSpan.TicksPerMillisecond != 0))
            return $"A time to live is {MinTtl.TotalSeconds} to {MaxTtl.TotalSeconds} seconds, "
                + $"in whole milliseconds; this one is {ttl}.";
        return Feed?.Problem();
    }
}
