using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>
/// Checks the undocumented behavior of Akka.Remote on which links and clients rely, with two actor systems over loopback.
/// </summary>
public sealed class RemotingNetworkSpec : ActorSpec
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);
    private static readonly NodeProtocol.IdentityRequest Request = new(new ClusterId(1, 1), new NodeId(1, 1));

    private readonly Address _address;
    private readonly IActorRef _route;
    private ActorSystem _peer;

    public RemotingNetworkSpec()
        : base(SettingsOf(port: 0), "kv")
    {
        _peer = StartPeer(FreePorts.Next());
        _address = AddressOf(_peer);
        _route = new RemotingNetwork(Sys).At(_address, "/user/kv");
    }

    /// <summary>
    /// A reference received in a message names one incarnation of its actor, and silently stops working after it. A reference
    /// built from a path does not.
    /// </summary>
    [Fact]
    public async Task A_route_to_a_node_goes_on_working_when_that_has_started_again()
    {
        AwaitPassage();
        await _peer.Terminate().WaitAsync(Soon);

        _peer = StartPeer(_address.Port!.Value);

        AwaitPassage();
    }

    [Fact]
    public async Task A_lost_connection_and_a_failed_attempt_are_reported_with_the_target_address()
    {
        AwaitPassage();
        Sys.EventStream.Subscribe(TestActor, typeof(DisassociatedEvent));
        Sys.EventStream.Subscribe(TestActor, typeof(AssociationErrorEvent));

        await _peer.Terminate().WaitAsync(Soon);

        FishForMessage<DisassociatedEvent>(lost => lost.RemoteAddress.Equals(_address), Soon);
        AwaitAssert(() =>
        {
            _route.Tell(Request);
            FishForMessage<AssociationErrorEvent>(failed => failed.RemoteAddress.Equals(_address), TimeSpan.FromSeconds(1));
        }, Soon, Pace);
    }

    [Fact]
    public void A_quarantined_system_learns_of_its_quarantine_when_it_connects()
    {
        AwaitPassage();
        _peer.EventStream.Subscribe(TestActor, typeof(ThisActorSystemQuarantinedEvent));

        ((IRemoteActorRefProvider)((ExtendedActorSystem)Sys).Provider).Quarantine(_address, AddressUidExtension.Uid(_peer));

        AwaitAssert(() =>
        {
            new RemotingNetwork(_peer).At(AddressOf(Sys), "/user/kv").Tell(Request);
            Assert.Equal(AddressOf(Sys), ExpectMsg<ThisActorSystemQuarantinedEvent>(TimeSpan.FromSeconds(1)).RemoteAddress);
        }, Soon, Pace);
    }

    /// <summary>A node of a later release may send a message that this one cannot read.</summary>
    [Fact]
    public void A_message_that_cannot_be_read_is_lost_and_the_connection_is_not()
    {
        AwaitPassage();
        Sys.EventStream.Subscribe(TestActor, typeof(DisassociatedEvent));
        _route.Tell(new NodeProtocol.HintQuotaRequest(new NodeId(1, 1), Hints: 2, Bytes: 100, First: 101));
        _route.Tell(Request);
        Assert.Equal(Request, ExpectMsg<object>(Soon));
    }

    protected override void AfterAll()
    {
        Shutdown(_peer, Soon);
        base.AfterAll();
    }

    /// <summary>Resends until the message arrives, because messages are lost while there is no connection.</summary>
    private void AwaitPassage() => AwaitAssert(() =>
    {
        _route.Tell(Request);
        ExpectMsg(Request, TimeSpan.FromSeconds(1));
    }, Soon, Pace);

    /// <summary>Starts a peer in this process whose actor forwards every message to the test.</summary>
    private ActorSystem StartPeer(int port)
    {
        var peer = TestNodes.NewSystem("kv", SettingsOf(port));
        peer.ActorOf(Props.Create(() => new PassingOn(TestActor)), "kv");
        return peer;
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static Config SettingsOf(int port) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = remote
          remote { retry-gate-closed-for = 200ms, dot-netty.tcp.port = {{port}} }
        }
        """).WithFallback(ConfigurationFiles.Reference);

    private sealed class PassingOn : ReceiveActor
    {
        public PassingOn(IActorRef to) => ReceiveAny(message => to.Tell(message));
    }
}
