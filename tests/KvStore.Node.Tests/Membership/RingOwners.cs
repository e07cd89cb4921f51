using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Node.Gossip;
using KvStore.Node.Membership;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

/// <summary>
/// The ring owners of several nodes, each in its own actor system, with direct routes between them. Replicas acknowledge every
/// request immediately. Used by one test.
/// </summary>
internal sealed class RingOwners : IDisposable
{
    public static readonly TimeSpan Soon = HangGuard.Timeout;

    private const string InMemory = """
        akka {
          loglevel = WARNING
          actor.provider = local
          persistence.journal.plugin = "akka.persistence.journal.inmem"
          persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
        }
        """;

    private readonly Dictionary<NodeId, Owner> _owners = [];
    private readonly HashSet<NodeId> _lost;
    private readonly TimeSpan _proposalTimeout;

    /// <summary>The initial ring.</summary>
    public Ring First { get; }

    /// <param name="members">The number of initial members.</param>
    /// <param name="proposalTimeout">For a test that waits until a proposal is abandoned; null outlasts any pause.</param>
    /// <param name="lost">The members that start with an empty disk although the cluster is not new.</param>
    public RingOwners(int members, TimeSpan? proposalTimeout = null, params int[] lost)
    {
        _proposalTimeout = proposalTimeout ?? Soon / 2;
        _lost = [.. lost.Select(Id)];
        var ids = Enumerable.Range(1, members).Select(Id);
        First = RingPlanner.Create(new ClusterId(7, 7), ids.Select(id => RingMember.Of(id, PlaceOf(id))), 64);
        foreach (var member in First.Members) Start(member, First);
    }

    public static NodeId Id(int number) => new((ulong)number << 56, 1);

    public Owner this[int number] => _owners[Id(number)];

    public static string PlaceOf(NodeId id) => $"host-{id.Short()}:4053";

    /// <summary>Starts a node without a ring, which sends a join request to node 1.</summary>
    public Owner Join(int number) => Start(RingMember.Of(Id(number), PlaceOf(Id(number))), first: null);

    /// <summary>Drops all later messages to and from the node.</summary>
    public void Cut(int number) => this[number].IsCut = true;

    public void Repair(int number) => this[number].IsCut = false;

    /// <summary>Makes the ring owner fail and restart with its journal.</summary>
    public void Restart(int number) => this[number].Restart();

    /// <summary>Completes when each of these nodes has published a matching ring.</summary>
    public Task When(Func<Ring, bool> isSo, params int[] nodes) => Task.WhenAll(nodes.Select(node => this[node].When(isSo)));

    /// <summary>Completes when node 1 has staged a join request.</summary>
    public async Task WhenStaged()
    {
        while ((await this[1].Status()).Staged.IsEmpty) await Task.Yield();
    }

    public void Dispose()
    {
        foreach (var owner in _owners.Values) owner.Dispose();
    }

    private Owner Start(RingMember self, Ring? first)
    {
        var owner = new Owner(this, self, first);
        _owners.Add(self.Id, owner);
        owner.Start();
        return owner;
    }

    private IActorRef RefOf(NodeId from, NodeId to) =>
        _owners.TryGetValue(to, out var owner) && !owner.IsCut && !_owners[from].IsCut ? owner.Ref : ActorRefs.Nobody;

    public sealed class Owner(RingOwners all, RingMember self, Ring? first) : IRingRoutes, IDisposable
    {
        private readonly ActorSystem _system = TestNodes.NewSystem("owner", ConfigurationFactory
            .ParseString(InMemory).WithFallback(ConfigurationFiles.Reference));
        private readonly TaskCompletionSource _excluded = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private IActorRef _listener = ActorRefs.Nobody;

        public volatile bool IsCut;

        public CurrentRing Ring { get; private set; } = new();

        public CurrentReachability Reachability { get; } = new();

        public IActorRef Ref { get; private set; } = ActorRefs.Nobody;

        /// <summary>Completes when the node is notified that it is out of the ring.</summary>
        public Task Excluded => _excluded.Task.WaitAsync(Soon);

        /// <summary>Completes when a matching ring has been published since the last start.</summary>
        public Task When(Func<Ring, bool> isSo) => _listener.Ask<Ring>(isSo, Soon);

        public void Start()
        {
            _listener = _system.ActorOf(Props.Create(() => new Listener(_excluded)));
            _system.EventStream.Subscribe(_listener, typeof(CurrentRing.Excluded));
            _system.EventStream.Subscribe(_listener, typeof(CurrentRing.RingChanged));
            Restart();
        }

        /// <summary>No node has hints, so a leaving one may go at once.</summary>
        private CurrentDescriptions Drained()
        {
            var descriptions = new CurrentDescriptions();
            descriptions.Publish(
                all.First.Members.ToImmutableDictionary(member => member.Id, _ => new NodeDescription { IsDrained = true }));
            return descriptions;
        }

        public void Restart()
        {
            if (!Ref.IsNobody()) Ref.GracefulStop(Soon).Wait(Soon);
            Ring = new CurrentRing();
            Ref = _system.ActorOf(RingOwnerActor.Props(new RingOwnerContext(self, 1, this, Ring, Reachability)
            {
                First = first,
                Descriptions = Drained(),
                IsFounder = !all._lost.Contains(self.Id),
                Seeds = () => first is null ? [PlaceOf(Id(1))] : [],
                TickInterval = TimeSpan.FromMilliseconds(30),
                ProposalTimeout = all._proposalTimeout,
                LongestPause = TimeSpan.FromMilliseconds(300),
                Rounds = new PaxosOptions { RoundTimeout = TimeSpan.FromMilliseconds(100) },
            }));
        }

        public Task<RingCommands.Answered> Ask(object command) => Ref.Ask<RingCommands.Answered>(command, Soon);

        public Task<RingCommands.Planned> Plan() => Ref.Ask<RingCommands.Planned>(RingCommands.Plan.Instance, Soon);

        public Task<RingCommands.RingStatus> Status() => Ref.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Soon);

        public IActorRef RingOf(NodeId node) => all.RefOf(self.Id, node);

        public IActorRef RingAt(string place) =>
            all.RefOf(self.Id, all._owners.Keys.Single(id => PlaceOf(id) == place));

        public IActorRef ReplicasOf(NodeId node) => _system.ActorOf(Props.Create(() => new WillingReplicas(node)));

        public IActorRef HintsOf(NodeId node) => ActorRefs.Nobody;

        public IActorRef HandoffOf(NodeId node) => ReplicasOf(node);

        public void Dispose() => _system.Terminate().Wait(Soon);
    }

    private sealed class Listener : ReceiveActor
    {
        private readonly List<(Func<Ring, bool> IsSo, IActorRef Requester)> _waiting = [];
        private Ring? _last;

        public Listener(TaskCompletionSource excluded)
        {
            Receive<CurrentRing.Excluded>(_ => excluded.TrySetResult());
            Receive<CurrentRing.RingChanged>(changed =>
            {
                _last = changed.Ring;
                Answer();
            });
            Receive<Func<Ring, bool>>(isSo =>
            {
                _waiting.Add((isSo, Sender));
                Answer();
            });
        }

        private void Answer()
        {
            foreach (var (_, requester) in _waiting.Where(waiting => _last is not null && waiting.IsSo(_last)).ToArray())
                requester.Tell(_last!);
            _waiting.RemoveAll(waiting => _last is not null && waiting.IsSo(_last));
        }
    }

    private sealed class WillingReplicas : ReceiveActor
    {
        public WillingReplicas(NodeId node)
        {
            Receive<ReplicaProtocol.FenceReplica>(m => Reply(new ReplicaProtocol.ReplicaFenced(node, m.Partition, m.Epoch)));
            Receive<ReplicaProtocol.PrepareImage>(m => Reply(new ReplicaProtocol.ImagePrepared(node, m.Partition, m.Epoch)));
            Receive<ReplicaProtocol.FillReplica>(m => Reply(new ReplicaProtocol.ReplicaFilled(node, m.Partition, m.Epoch)));
            Receive<ReplicaProtocol.MoveStrongData>(m => Reply(new ReplicaProtocol.StrongDataMoved(node, m.Partition, m.Epoch)));
        }

        private void Reply(object answer)
        {
            Sender.Tell(answer);
            Context.Stop(Self);
        }
    }
}
