using System.Globalization;
using Akka.Event;
using KvStore.Core.Placement;
using KvStore.Storage;

namespace KvStore.Node.Membership;

/// <summary>
/// Decides whether a node that the cluster has removed or rejected comes back under a new id. Owned by the node supervisor, and
/// used only on its thread.
/// <para>Invariant: a node that an operator told to leave stays out for <c>remove-after</c>, so that a supervisor that restarts
/// every process does not undo that decision.</para>
/// </summary>
internal sealed class NodeRetirement(ClusterContext node, ILoggingAdapter log)
{
    public const string AfterRollback =
        "This node stops, and its data is kept. Start it with its current directory, if that exists. "
        + "If most nodes have their current data, replace it (kv replace), or, with automatic membership, start it again. "
        + "If most were restored from snapshots, stop all nodes, and run kv recover --accept-risk on each.";

    private bool _isJoining;
    private bool _isLeaving;
    private bool _hasHandedOver;

    /// <summary>A clause for the log. A node that was cut off may have missed that it was declared lost.</summary>
    public string FateOfData => _hasHandedOver
        ? "and has handed over its data"
        : "and its directory may have writes that the cluster lacks";

    /// <summary>The time from which a start rejoins under a new id, or null if none does. Set by <see cref="Retire"/>.</summary>
    public DateTimeOffset? RejoinsAt { get; private set; }

    /// <summary>Returns the advice for a removed node that has stopped.</summary>
    public static string HowToRejoin(DateTimeOffset? rejoinsAt) => rejoinsAt is { UtcDateTime: var time }
        ? $"If it is started at or after {time.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)} UTC, it sets its "
            + "data aside and joins under a new id. To keep it out, remove the service or container that restarts it."
        : "To rejoin, it needs an empty data directory and a new id.";

    /// <summary>A reversed join also makes a node leave, but nobody has told it to.</summary>
    public void OnRing(Ring ring)
    {
        if (ring.Member(node.Self.Id) is not { Status: var status }) return;
        _hasHandedOver = status == RingMemberStatus.Leaving && RingSteps.CanSettle(ring);
        _isLeaving = status == RingMemberStatus.Leaving && !_isJoining;
        if (status != RingMemberStatus.Leaving) _isJoining = status == RingMemberStatus.Joining;
    }

    /// <summary>Marks the data as <see cref="FormerData"/> if membership is automatic. Returns whether to restart now.</summary>
    public bool Retire(Ring ring)
    {
        var cluster = node.Settings.Cluster;
        var now = node.Disk.ActorSystem.Scheduler.Now;
        var isAutomatic = ring.Membership == MembershipMode.Unset ? cluster.IsMembershipAutomatic : ring.IsAutomatic;
        if (!isAutomatic || !cluster.GeneratesId) return false;
        var staysOut = _isLeaving && !node.IsScaledAway;
        try
        {
            FormerData.Mark(node.Settings, node.FileSystem, staysOut ? now + cluster.RemoveAfter : DateTimeOffset.UnixEpoch);
            RejoinsAt = FormerData.DueAt(node.Settings, node.FileSystem);
            return RejoinsAt <= now;
        }
        catch (StorageException failure)
        {
            log.Error(failure, "This node cannot mark its data as former, so it does not rejoin by itself. Check the disk");
            return false;
        }
    }
}
