using KvStore.Cli.Nodes;
using KvStore.Core.Coordination;

namespace KvStore.Cli.Upgrades;

/// <summary>The state that a cluster's members reported in one poll.</summary>
internal sealed record ClusterFacts(int Level, IReadOnlyList<MemberFacts> Members, IReadOnlyList<BucketFacts> Buckets)
{
    /// <summary>Whether the account's patterns may have left out buckets.</summary>
    public bool HidesBuckets { get; init; }

    /// <summary>The number of sites that have members; 0 without sites.</summary>
    public int Sites { get; init; }

    /// <summary>Whether all members support a higher cluster version, so that it is about to be raised.</summary>
    public bool IsRising => Members.All(member => member.Silence is null && member.HighestClusterVersion > Level);
}

/// <summary>A member of the ring.</summary>
/// <param name="Name">The display name.</param>
/// <param name="Id">The full node id.</param>
/// <param name="Address">The remoting address.</param>
/// <param name="HighestClusterVersion">The highest cluster version that it allows, or null if unknown.</param>
internal sealed record MemberFacts(string Name, string Id, string Address, int? HighestClusterVersion)
{
    /// <summary>The node's own report, or null if it was not queried or did not respond.</summary>
    public NodeFacts? Reported { get; init; }

    /// <summary>The reason why the node did not respond, with advice.</summary>
    public string? Silence { get; init; }

    public bool IsHeld => HighestClusterVersion < Reported?.ReleaseClusterVersion;
}

/// <summary>The state that a node reports about itself.</summary>
/// <param name="Release">The release that it runs.</param>
/// <param name="ReleaseClusterVersion">The highest cluster version of that release, ignoring any configured limit.</param>
/// <param name="Epoch">The epoch of its ring.</param>
internal sealed record NodeFacts(Version Release, int ReleaseClusterVersion, string Epoch)
{
    public bool IsReady { get; init; } = true;

    /// <summary>The names of the members that it cannot reach or has received nothing from yet.</summary>
    public IReadOnlyList<string> Misses { get; init; } = [];

    public bool IsRingChanging { get; init; }

    /// <summary>Whether a node of the previous release is still converting strong keys of an older one.</summary>
    public bool IsMigrating { get; init; }

    public int Transfers { get; init; }

    public int IncompletePartitions { get; init; }

    public long Hints { get; init; }

    public bool IsDiskFull { get; init; }

    public bool IsDamaged { get; init; }

    /// <summary>The problems of its own copies.</summary>
    public IReadOnlyList<CopyProblem> Problems { get; init; } = [];

    /// <summary>The rest of its verdict on the data's safety, with the members' display names.</summary>
    public IReadOnlyList<CopyProblem> ProblemsOfOthers { get; init; } = [];
}

/// <summary>The quorum requirements of a bucket.</summary>
internal sealed record BucketFacts(string Name, bool IsStrong, Quorum Quorum)
{
    /// <summary>
    /// Returns whether every key stays readable and writable while one of the members is down. A fallback counts only if a
    /// primary is also available.
    /// </summary>
    public bool SparesOneOf(int members)
    {
        var quorum = Quorum.Among(members);
        var primaries = quorum.N - 1;
        if (IsStrong) return primaries > quorum.N / 2;
        var nodes = quorum.Sloppy && members > quorum.N ? quorum.N : primaries;
        return primaries > 0 && quorum.PR <= primaries && quorum.PW <= primaries && quorum.R <= nodes && quorum.W <= nodes
            && quorum.DW <= nodes;
    }
}
