using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Benchmarks.Actors;

/// <summary>
/// Measures round trips on the link between two nodes. One sends a store request, and the other replies with a value of the same
/// length. Each end has a link actor and no storage.
/// </summary>
internal static class LinkTrips
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private static readonly RingEpoch Epoch = new(1, 1);

    internal static Measurement Measure(Plan plan, int outstanding)
    {
        var system = Start();
        try
        {
            using var peer = RoundTripPeer.Start("link", $"127.0.0.1:{RemoteSystem.AddressOf(system).Port}");
            var link = LinkTo(system, own: 1, other: 2, peer.Endpoint, replicas: null);
            var question = Request(plan.Payload);
            while (link.Ask<IWireMessage>(question, Timeout).GetAwaiter().GetResult() is ReplicaProtocol.ReplicaRefused)
                Thread.Yield();
            var counter = new Counter();
            var latencies = outstanding == 1 ? new Latencies() : null;
            system.ActorOf(Props.Create(() => new Driver(link, question, outstanding, counter, latencies)));
            return Measurement.Take(
                $"round trips on a link, {outstanding} outstanding", plan, () => counter.Value, latencies, peer);
        }
        finally
        {
            system.Terminate().Wait(Timeout);
        }
    }

    /// <summary>Runs the other end, in a separate process.</summary>
    internal static void Serve(string other)
    {
        var system = Start();
        LinkTo(system, own: 2, other: 1, other, system.ActorOf(Props.Create(() => new Answering())));
        Console.Out.WriteLine($"127.0.0.1:{RemoteSystem.AddressOf(system).Port}");
        Console.In.ReadToEnd();
        system.Terminate().Wait(Timeout);
    }

    private static ActorSystem Start() => ActorSystem.Create("kv", ConfigurationFactory.ParseString("""
        akka {
          loglevel = ERROR
          actor.provider = remote
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        }
        """).WithFallback(ConfigurationFiles.Reference));

    private static IActorRef LinkTo(ActorSystem system, ulong own, ulong other, string endpoint, IActorRef? replicas)
    {
        var address = RemoteSystem.AddressOf(system)
            .WithPort(int.Parse(endpoint.Split(':')[1], System.Globalization.CultureInfo.InvariantCulture));
        var self = new PeerIdentity(
            new ClusterId(1, 1), new NodeId(1, own), DataSet: own, Start: 1, Process: own, ClusterVersion.Highest, Features: 0);
        var peer = new PeerAddress(new NodeId(1, other), address);
        return system.ActorOf(PeerLinkActor.Props(
            self, peer, new LinkOptions(), new LinkDispatcher { Replicas = replicas }, new LinkCounters(),
            new RemotingNetwork(system), new CurrentRing()));
    }

    private static SiblingSet Value(int length) =>
        SiblingSet.Empty.Update(
            VersionVector.Empty, Sibling.OfValue(new Dot(Incarnation.Of(new NodeId(1, 1), 1, 1), 1), new byte[length]));

    private static ReplicaProtocol.StoreReplica Request(int length) =>
        new(
            Epoch, new PartitionId(7), new BucketKey(BucketName.Default, Key.Of("key")), Value(length), null,
            TimeSpan.FromSeconds(5));

    private sealed class Answering : ReceiveActor
    {
        public Answering() => Receive<ReplicaProtocol.StoreReplica>(asked =>
            Sender.Tell(new ReplicaProtocol.ReplicaRead(new NodeId(1, 2), ReadReply.Found(asked.Set, provisional: false))));
    }

    private sealed class Driver : ReceiveActor
    {
        public Driver(IActorRef link, IWireMessage question, int outstanding, Counter counter, Latencies? latencies)
        {
            var startedAt = Stopwatch.GetTimestamp();
            for (var i = 0; i < outstanding; i++)
                link.Tell(question, Self);
            Receive<ReplicaProtocol.ReplicaRead>(_ =>
            {
                counter.Value++;
                latencies?.Record(startedAt);
                startedAt = Stopwatch.GetTimestamp();
                link.Tell(question, Self);
            });
        }
    }
}
