using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Core.Restoring;

/// <summary>The changes that a cluster needs before it can accept the keys of one bucket of a backup.</summary>
/// <param name="Changes">The changes, in order.</param>
/// <param name="Warning">A description of the settings that will differ from the backup, if any.</param>
/// <param name="Refusal">The reason why the cluster cannot accept the keys, if any.</param>
internal sealed record BucketPlan(ImmutableArray<BucketChange> Changes, string? Warning = null, string? Refusal = null)
{
    /// <param name="saved">The bucket in the backup.</param>
    /// <param name="savedVersion">The cluster version of the backup.</param>
    /// <param name="ring">The cluster's ring.</param>
    /// <param name="isEmpty">Whether the cluster has no keys and receives the whole backup. Only then does an existing bucket get
    /// the backup's settings.</param>
    public static BucketPlan Of(BucketDefinition saved, int savedVersion, Ring ring, bool isEmpty)
    {
        var name = saved.Name;
        var found = ring.Buckets.IsImplicit(saved.Name) ? null : ring.Buckets.Find(saved.Name);
        if (name == FunctionBucket.Name) return new BucketPlan(found is null ? [FunctionBucket.CreationIn(ring.Buckets)] : []);
        if (name == TableBucket.Name) return new BucketPlan(found is null ? [TableBucket.CreationIn(ring.Buckets)] : []);
        if (found is not null && !isEmpty)
        {
            var refusal = $"bucket '{name}' has the policy {PolicyNames.Of(saved.Policy)} in the backup, "
                + $"and {PolicyNames.Of(found.Policy)} in the cluster";
            return new BucketPlan([], Refusal: found.Policy == saved.Policy ? null : refusal);
        }

        var copies = found?.Quorum.N
            ?? (ring.HasSites && saved.Quorum.N == 1 ? ring.Replicas : Math.Min(saved.Quorum.N, ring.Replicas));
        var quorum = copies == saved.Quorum.N ? saved.Quorum : Quorum.OfMajorities(copies, saved.Quorum.Sloppy);
        var warning = copies == saved.Quorum.N
            ? null
            : $"bucket '{name}' had N={saved.Quorum.N}. Here it gets N={copies}, R={quorum.R}, W={quorum.W}.";

        // The bucket of an older backup gets the protection, as it would have in an upgrade.
        var wantsProtection = saved.SplitBrainProtection || !Version7.RecordsDeclinedProtection(savedVersion);
        var protection = saved.IsStrong ? default(bool?) : wantsProtection;
        var feed = new FeedEdit(saved.Feed?.Retention, saved.Feed?.MaxBytes);
        if (found is null)
        {
            var create = new BucketChange.Create(name, saved.Policy, quorum, saved.DefaultTtl) { Feed = feed };
            return new BucketPlan([create with { Placement = saved.Placement, SplitBrainProtection = protection }], warning);
        }

        var alter = new BucketChange.Alter(name, quorum, saved.DefaultTtl) { SplitBrainProtection = protection, Feed = feed };
        var changesFeed = feed.ApplyTo(found.Feed, ring.Epoch) != found.Feed;

        // Unlike a plain emptying, a change that names the policy is refused if a client has written meanwhile.
        if (found.Policy != saved.Policy || found.Placement != saved.Placement)
        {
            var renewal = new BucketChange.Empty(name) { Placement = saved.Placement, Policy = saved.Policy };
            return new BucketPlan(saved.IsStrong && !changesFeed ? [renewal] : [renewal, alter], warning);
        }

        var changesProtection = protection is { } wanted && wanted != found.SplitBrainProtection;
        var differs = found.Quorum != quorum || found.DefaultTtl != saved.DefaultTtl || changesProtection || changesFeed;
        return new BucketPlan(differs ? [alter] : [], warning);
    }
}
