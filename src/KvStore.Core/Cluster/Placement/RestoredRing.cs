using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Core.Placement;

/// <summary>
/// Derives the first ring of a physically restored cluster from the newest ring of the cut. Pure.
/// <para>Invariants: (1) it places all data as the saved ring does, in the same generation; (2) it has no address, id or identity
/// by which a node or a causal context of the original would be accepted.</para>
/// </summary>
internal static class RestoredRing
{
    /// <summary>Returns a cluster id whose second half is a hash of the first, so that <see cref="IsRestored"/> holds.</summary>
    public static ClusterId NewClusterId(ulong random) => new(random, StableHash.Of("restored"u8, random));

    /// <summary>Returns the id for a restore of a cluster, which has the <see cref="LineageOf"/> the original.</summary>
    public static ClusterId DescendantOf(ClusterId original, uint random) =>
        NewClusterId(((ulong)LineageOf(original) << 32) | random);

    /// <summary>Returns a number that a cluster shares with all that were restored from it, directly or not.</summary>
    public static uint LineageOf(ClusterId cluster) => (uint)(cluster.High >> 32);

    /// <summary>Whether an id comes from a restore, and so cannot be derived from any member list.</summary>
    public static bool IsRestored(ClusterId cluster) => cluster == NewClusterId(cluster.High);

    /// <summary>Returns why nodes cannot start from a ring, as a clause, or null if they can.</summary>
    public static string? ProblemOf(Ring saved, IReadOnlySet<NodeId> copied)
    {
        // The restored nodes could never decide a ring, not even one that removes the others.
        var voters = saved.Members.Count(member => copied.Contains(member.Id) && saved.Voters().Contains(member.Id));
        return voters < saved.Majority ? $"it has only {voters} of {saved.Members.Length} nodes" : null;
    }

    /// <param name="saved">A ring without a <see cref="ProblemOf"/>.</param>
    /// <param name="cluster">From <see cref="NewClusterId"/>.</param>
    /// <param name="addresses">The new address of each member that has a copy.</param>
    public static Ring Of(Ring saved, ClusterId cluster, IReadOnlyDictionary<NodeId, string> addresses)
    {
        // A member without a copy may have decided the next epoch, and have sent ballots of it. That epoch is skipped.
        var skipped = saved.Next();
        var epoch = skipped.Epoch.Next();
        var members = saved.Members.Select(
            (member, index) => member with { Address = addresses.GetValueOrDefault(member.Id) ?? Unreachable(index) });

        // Version 7 would turn the protection on too, but a member without a copy keeps the version from rising.
        var buckets = Version7.BucketsAt(ClusterVersion.Highest, saved);
        return new Ring(
            cluster, epoch, saved.Replicas, [.. members], saved.Owners, saved.NextOwners, saved.Phases, saved.Removed, buckets)
        {
            Level = skipped.Level,
            StrongEpochs = skipped.StrongEpochs with { Restored = epoch },
            Accounts = saved.Accounts,
            Membership = saved.Membership,
            ChosenSites = saved.ChosenSites,
            // As in a new cluster, the nodes' new data sets become the identity.
            Identity = ImmutableArray<ulong>.Empty,
        };
    }

    /// <summary>At its former address, a lost member would lead the others to the original. Nothing listens at port 0.</summary>
    private static string Unreachable(int index) => $"127.0.{index / 250}.{1 + (index % 250)}:0";
}
