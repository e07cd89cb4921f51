using System.Globalization;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Redis.Server.Slots;

/// <summary>
/// Keeps the cluster port's <see cref="SlotView"/> up to date, and decides when to redirect a client. Any node can serve any key,
/// so MOVED only updates the client's slot map: most clients have no other way to learn of a new leader. Thread-safe.
/// <para>Invariants: (1) no client is redirected to an unreachable node; (2) a view younger than <see cref="Settles"/> causes no
/// redirection, because the other node may not have it yet and redirect back, and some clients follow only one; (3) different
/// views of which nodes are slow never cause a second redirection.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="bucket">The cluster port's bucket.</param>
/// <param name="ring">The current ring.</param>
/// <param name="addressOf">Returns a node's announced cluster port address; null while it is unreachable.</param>
/// <param name="isSlow">Returns whether this node considers a node slow.</param>
/// <param name="time">The clock.</param>
internal sealed class SlotDirectory(
    NodeId self, BucketName bucket, Func<Ring> ring, Func<NodeId, string?> addressOf, Func<NodeId, bool> isSlow,
    TimeProvider time)
{
    /// <summary>A few rounds of gossip.</summary>
    public static readonly TimeSpan Settles = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LooksEvery = TimeSpan.FromMilliseconds(100);

    private volatile Snapshot? _last;

    /// <summary>Returns the current view, or null while this node has no address to advertise.</summary>
    public SlotView? View() => Look()?.View;

    /// <summary>Returns the MOVED error for a key, or null to run the command here.</summary>
    public RespReply.Error? Redirect(ReadOnlySpan<byte> key)
    {
        var slot = HashSlot.Of(key);
        if (_last is { } last && last.View.Map.LeaderOf(slot) == self && time.GetElapsedTime(last.At) < LooksEvery) return null;
        return Look() is { } snapshot && snapshot.View.RedirectionOf(slot) is { } leader
            && time.GetElapsedTime(snapshot.Since) >= Settles
            ? new RespReply.Error("MOVED", string.Create(CultureInfo.InvariantCulture, $"{slot} {leader.Address}"))
            : null;
    }

    private Snapshot? Look()
    {
        var current = ring();
        var now = time.GetTimestamp();
        var nodes = current.Members.Select(member => SlotNode.Of(member.Id, addressOf(member.Id), isSlow(member.Id)))
            .OfType<SlotNode>().ToList();
        if (!nodes.Exists(node => node.Id == self)) return _last = null;
        return _last = _last is { } last && last.View.Epoch == current.Epoch && last.View.Nodes.SequenceEqual(nodes)
            ? last with { At = now }
            : new Snapshot(new SlotView(current, bucket, nodes, self), now, now);
    }

    /// <summary>A view, and the times at which it was first and last observed.</summary>
    private sealed record Snapshot(SlotView View, long Since, long At);
}
