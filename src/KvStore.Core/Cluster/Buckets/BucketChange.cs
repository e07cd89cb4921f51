using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>
/// A change to one bucket, requested by an operator or a client. It takes effect with the ring of the next epoch.
/// </summary>
internal abstract record BucketChange(BucketName Name)
{
    /// <summary>The edit of the change feed. Only a creation and an alteration can have one.</summary>
    public FeedEdit Feed { get; init; }

    /// <summary>Creates a bucket.</summary>
    public sealed record Create(BucketName Name, BucketPolicy Policy, Quorum Quorum, TimeSpan? DefaultTtl = null)
        : BucketChange(Name)
    {
        /// <summary>The key placement. Null means by tag, or by key while the cluster version allows nothing else.</summary>
        public KeyPlacement? Placement { get; init; }

        /// <inheritdoc cref="BucketDefinition.MaxBytes"/>
        public long MaxBytes { get; init; }

        /// <inheritdoc cref="BucketDefinition.WhenFull"/>
        public WhenFull WhenFull { get; init; }

        /// <summary>
        /// See <see cref="BucketDefinition.SplitBrainProtection"/>. Null means on if the cluster version allows it, except that a
        /// database keeps what it has inherited.
        /// </summary>
        public bool? SplitBrainProtection { get; init; }

        /// <inheritdoc cref="BucketDefinition.EvictBy"/>
        internal EvictionOrder EvictBy { get; init; }

        public override string ToString() => $"create {Name}";
    }

    /// <summary>Changes the default quorum and time to live. N cannot change, and existing values keep their expiry.</summary>
    public sealed record Alter(BucketName Name, Quorum Quorum, TimeSpan? DefaultTtl) : BucketChange(Name)
    {
        /// <summary>The new size limit, or 0 for none; null keeps the current one.</summary>
        public long? MaxBytes { get; init; }

        /// <summary>What happens above the size limit; null keeps the current action.</summary>
        public WhenFull? WhenFull { get; init; }

        /// <summary>The new <see cref="BucketDefinition.SplitBrainProtection"/>; null keeps the current one.</summary>
        public bool? SplitBrainProtection { get; init; }

        /// <summary>The new order of eviction. Null keeps the current one, unless <see cref="WhenFull"/> changes.</summary>
        internal EvictionOrder? EvictBy { get; init; }

        public override string ToString() => $"alter {Name}";
    }

    /// <summary>Deletes the bucket and all its keys.</summary>
    public sealed record Drop(BucketName Name) : BucketChange(Name)
    {
        public override string ToString() => $"drop {Name}";
    }

    /// <summary>Deletes all keys of the bucket. The bucket remains, and counts as created in the epoch of the change.</summary>
    public sealed record Empty(BucketName Name) : BucketChange(Name)
    {
        /// <summary>The new key placement; null keeps the current one.</summary>
        public KeyPlacement? Placement { get; init; }

        /// <summary>Whether the databases 1 to 15 are emptied in the same epoch.</summary>
        public bool WithDatabases { get; init; }

        /// <summary>
        /// The new policy, for a full restore; null keeps the current one. It needs a <see cref="Placement"/>, and is refused if
        /// the bucket has a key. The bucket gets majority quorums, and no time to live or size limit.
        /// </summary>
        internal BucketPolicy? Policy { get; init; }

        public override string ToString() => $"empty {Name}";
    }
}
