using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Tracks the addresses (HOST:PORT) that no ring member uses any more: those of removed members, and those of members that
/// restarted elsewhere. An unresponsive node may be given up only at such an address; silence alone is never enough. Not
/// thread-safe.
/// <para>Invariants: (1) an address becomes former only through a ring that this node has learned, or a later start of the node
/// that used it; (2) a member's current address is never former, because a joining node may reuse the address of a lost
/// one.</para>
/// </summary>
internal sealed class FormerAddresses
{
    /// <summary>Equal to the number of removed nodes that a ring records.</summary>
    private const int MaxFormer = RingShape.MaxRemoved;

    private readonly Dictionary<NodeId, (uint Start, string HostAndPort)> _started = [];
    private readonly List<string> _former = [];
    private Ring? _ring;

    public void OnRing(Ring ring)
    {
        if (_ring is { } before && ring.Epoch <= before.Epoch)
            return;
        foreach (var gone in _ring?.Members.Where(member => !ring.Contains(member.Id)) ?? [])
        {
            Add(AddressOf(gone));
            _started.Remove(gone.Id);
        }

        _ring = ring;
    }

    /// <summary>Records the address that a node reports for its latest start.</summary>
    public void OnStarted(NodeId node, uint start, string address)
    {
        if (_started.TryGetValue(node, out var last) && start <= last.Start)
            return;
        var before = last.HostAndPort ?? _ring?.Member(node)?.Address;
        _started[node] = (start, address);
        if (before is not null && before != address)
            Add(before);
    }

    /// <summary>Whether the address once belonged to a member and now belongs to none.</summary>
    public bool IsFormer(string address) =>
        _former.Contains(address) && _ring?.Members.Any(member => AddressOf(member) == address) != true;

    private string AddressOf(RingMember member) =>
        _started.TryGetValue(member.Id, out var last) ? last.HostAndPort : member.Address;

    private void Add(string address)
    {
        _former.Remove(address);
        _former.Add(address);
        if (_former.Count > MaxFormer)
            _former.RemoveAt(0);
    }
}
