using System.Globalization;
using KvStore.Core.Identity;

namespace KvStore.Core.Paxos;

/// <summary>
/// The number of one Paxos round, ordered by epoch, then round, then node. It is unique across nodes and across restarts of a
/// node.
/// </summary>
/// <param name="Epoch">The epoch of the ring by which the proposer counts majorities.</param>
/// <param name="Round">A counter, one above the highest that the proposer has seen.</param>
/// <param name="Node">The proposer.</param>
/// <param name="Start">The proposer's start number, because a restart may reset its round counter.</param>
internal readonly record struct Ballot(RingEpoch Epoch, ulong Round, NodeId Node, uint Start) : IComparable<Ballot>
{
    /// <summary>Below every ballot: nothing promised, nothing accepted.</summary>
    public static readonly Ballot None;

    public bool IsNone => Round == 0;

    public int CompareTo(Ballot other)
    {
        var order = Epoch.CompareTo(other.Epoch);
        if (order == 0)
            order = Round.CompareTo(other.Round);
        if (order == 0)
            order = Node.CompareTo(other.Node);
        return order == 0 ? Start.CompareTo(other.Start) : order;
    }

    public static bool operator <(Ballot a, Ballot b) => a.CompareTo(b) < 0;

    public static bool operator >(Ballot a, Ballot b) => a.CompareTo(b) > 0;

    public static bool operator <=(Ballot a, Ballot b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Ballot a, Ballot b) => a.CompareTo(b) >= 0;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Epoch}:{Round}@{Node.Short()}/{Start}");
}
