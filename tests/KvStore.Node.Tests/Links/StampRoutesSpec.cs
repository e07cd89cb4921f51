using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Node.Disk;
using KvStore.Node.RingOwner;
using KvStore.Node.Tests.Persistence;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>A stamp reaches the other node no later than its message, on every route.</summary>
[Trait("Run", "Release")]
public sealed class StampRoutesSpec
{
    private const long Future = 1L << 55;

    [Theory]
    [InlineData("")]
    [InlineData(LinkRouterSpec.DotNetty)]
    public async Task Requests_and_replies_of_a_link_carry_the_stamp(string transport)
    {
        await using var one = new LinkedNode(1) { IsPatient = true };
        await using var other = new LinkedNode(2, transport) { IsPatient = true };
        var asking = DiskOf(one).Data.Marks;
        var answering = DiskOf(other).Data.Marks;
        one.LinkTo(other);
        other.LinkTo(one);
        await one.Reaches(other).WaitAsync(LinkedNode.Timeout);
        Assert.False(answering.HasBegun);
        asking.Adopt(Future);
        await one.Reaches(other).WaitAsync(LinkedNode.Timeout);
        Assert.True(answering.Stamp() >= Future);
        answering.Adopt(2 * Future);
        await one.Reaches(other).WaitAsync(LinkedNode.Timeout);
        Assert.True(asking.Stamp() >= 2 * Future);
    }

    [Fact]
    public async Task The_ring_log_adopts_and_sends_the_stamp_without_a_link()
    {
        await using var node = new LinkedNode(1);
        var stranger = new NodeId(2, 2);
        var address = new LinkEnd.Mailbox();
        var sender = new RingLogSender(new NodeId(1, 1), ActorRefs.Nobody, node.System.DeadLetters, routes: null!, DiskOf(node));
        sender.OnReceived(stranger, Future, address);
        sender.Send(stranger, new RingLogMessage.OtherCluster(new ClusterId(1, 1)), current: null);
        Assert.True(Assert.IsType<NodeProtocol.RingLogEnvelope>(Assert.Single(address.Take()).Message).Stamp >= Future);
    }

    private static NodeDisk DiskOf(LinkedNode node)
    {
        new OpenDisk().CreateExtension((ExtendedActorSystem)node.System);
        return NodeDisk.Get(node.System);
    }
}
