using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The agreed description of one node of the ring.</summary>
/// <param name="Id">The node's identity.</param>
/// <param name="Address">Its address, which is not part of its identity. The ring is updated when the node restarts at another
/// address.</param>
/// <param name="Rack">Its failure domain; empty if none was given. Replicas are placed on distinct racks if there are
/// enough.</param>
/// <param name="Weight">Its share relative to the others, 1 to 1,000; the default is 100.</param>
/// <param name="Status">Its membership status.</param>
public sealed record RingMember(NodeId Id, string Address, string Rack, int Weight, RingMemberStatus Status)
{
    /// <summary>The default weight.</summary>
    internal const int DefaultWeight = 100;

    /// <summary>The largest weight.</summary>
    internal const int MaxWeight = 1000;

    /// <summary>The maximum length of an address or rack, in characters.</summary>
    internal const int MaxTextLength = 255;

    /// <summary>Whether the node remains a member after the current change.</summary>
    internal bool Stays => Status is RingMemberStatus.Joining or RingMemberStatus.Valid;

    /// <summary>Returns a valid member with the default weight.</summary>
    internal static RingMember Of(NodeId id, string address, string rack = "") =>
        new(id, address, rack, DefaultWeight, RingMemberStatus.Valid);
}
