using System.Collections.Immutable;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Gossip;

/// <summary>
/// The part of a node's heartbeat that rarely changes. A node that reports no description has the defaults.
/// </summary>
internal sealed record NodeDescription
{
    /// <summary>The maximum length of an address, in characters.</summary>
    public const int MaxAddressLength = RingMember.MaxTextLength;

    /// <summary>The description of a node that has reported none.</summary>
    public static readonly NodeDescription None = new();

    /// <summary>The highest <see cref="ClusterVersion"/> that the node supports.</summary>
    public int Level { get; init; } = ClusterVersion.First;

    /// <summary>The advertised HOST:PORT of its Redis port; empty if it has none that other machines can reach.</summary>
    public string Redis { get; init; } = "";

    /// <summary>The advertised HOST:PORT of its HTTP port, or empty.</summary>
    public string Http { get; init; } = "";

    /// <summary>The advertised HOST:PORT of its Redis Cluster port, or empty.</summary>
    public string RedisCluster { get; init; } = "";

    /// <summary>Its copies that are not intact.</summary>
    internal CopyReport Copies { get; init; }

    /// <summary>Whether its readiness check fails.</summary>
    internal bool IsUnready { get; init; }

    /// <summary>Reported while membership is automatic, or a bucket evicts.</summary>
    internal DiskUse? Disk { get; init; }

    /// <summary>The id of its data set; otherwise 0.</summary>
    internal ulong DataSet { get; init; }

    /// <summary>The nodes for which it has a backlog of hints; at most <see cref="Ring.MaxMembers"/>.</summary>
    internal ImmutableArray<NodeId> HintsFor { get; init; } = [];

    /// <summary>The copies that may lack writes until it has finished its exchanges. Release 0.5.0 reports none.</summary>
    internal CopyLag Lag { get; init; } = CopyLag.None;

    /// <summary>Whether it is leaving, has delivered its hints, and accepts no further copy as a fallback.</summary>
    internal bool IsDrained { get; init; }
}
