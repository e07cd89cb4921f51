using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// Sends the ring log's messages. A node may have no link, because it is not a member or does not know that it is; replies to it
/// go to the address from which it last sent. Owned by the ring owner, and used only on its thread.
/// <para>Invariant: at most <see cref="Ring.MaxMembers"/> reply addresses are kept.</para>
/// </summary>
internal sealed class RingLogSender(NodeId node, IActorRef self, IActorRef deadLetters, IRingRoutes routes, NodeDisk disk)
{
    private readonly Dictionary<NodeId, IActorRef> _replyAddresses = [];

    /// <summary>Adopts a message's stamp, and records its sender for replies. A message over a link has neither.</summary>
    public void OnReceived(NodeId from, long stamp, IActorRef sender)
    {
        disk.Marks?.Adopt(stamp);
        _replyAddresses.Remove(from);
        if (sender.IsNobody() || sender.Equals(deadLetters)) return;
        if (_replyAddresses.Count >= Ring.MaxMembers) _replyAddresses.Clear();
        _replyAddresses[from] = sender;
    }

    public void Send(NodeId to, RingLogMessage message, Ring? current)
    {
        var envelope = new NodeProtocol.RingLogEnvelope(node, message);
        if (to == node) self.Tell(envelope);
        else if (_replyAddresses.TryGetValue(to, out var address))
            address.Tell(envelope with { Stamp = disk.Marks?.Stamp() ?? 0 });
        else routes.RingOf(to).Tell(envelope);
        // The reply address is valid only for the process that sent from it. A member may have restarted, and has a link.
        if (current?.Contains(to) == true) _replyAddresses.Remove(to);
    }
}
