using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Membership;

/// <summary>
/// /user/kv/seat: joins this node to the Akka cluster, which is used for client discovery and the partition timers but not for
/// data placement. It joins through the ring's members, and forms a new cluster only if a majority of them are in none and grant
/// it their vote (<see cref="BootstrapVote"/>). It does nothing if the application configures seed nodes or joins by itself.
/// As a member, it watches for a second cluster, and makes room for restarted nodes (<see cref="RejoinWatch"/>). Parent: the node
/// supervisor. The vote survives a restart, because promises are binding.
/// </summary>
internal sealed class ClusterJoinActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CheckMembersEvery = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ClusterContext _node;
    private readonly Cluster _cluster;
    private readonly BootstrapVote _vote;
    private readonly RejoinWatch _rejoins = new(!ConfigurationFiles.IsStandalone(Context.System.Settings.Config));
    private readonly List<BootstrapEffect> _effects = [];
    private bool _hasPromised;

    public ClusterJoinActor(ClusterContext node, BootstrapVote vote)
    {
        _node = node;
        _vote = vote;
        _cluster = Cluster.Get(Context.System);
        Receive<Tick>(_ => OnTick());
        Receive<CurrentRing.RingChanged>(_ => Join());
        Receive<NodeProtocol.BootstrapRequest>(OnAsked);
        Receive<NodeProtocol.BootstrapResponse>(OnAnswered);
        Receive<CheckMembers>(_ =>
        {
            CheckSplit();
            AdmitRestartedNodes();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private Ring Ring => _node.Ring.Value!;

    private bool IsMember =>
        _cluster.SelfMember.Status is not (MemberStatus.Removed or MemberStatus.Down or MemberStatus.Exiting);

    private bool HasLeft => _cluster.IsTerminated || _cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Exiting;

    private bool HostFormsCluster => !_cluster.Settings.SeedNodes.IsEmpty || !_node.JoinsByItself;

    /// <param name="node">The node's shared state.</param>
    /// <param name="now">The monotonic time of the node's start.</param>
    public static Props Props(ClusterContext node, TimeSpan now)
    {
        var vote = new BootstrapVote(node.Self.Id, now, isFirstStart: node.Start.Number == 1);
        return LocalProps.Of(() => new ClusterJoinActor(node, vote));
    }

    protected override void PreStart()
    {
        if (HostFormsCluster) return;
        if (_cluster.DowningProvider is EmbeddedDowning { UsesSplitBrainResolver: true })
            _log.Warning(
                "This node forms the Akka cluster, and the split-brain resolver will terminate actor systems that are cut "
                + "off from the majority. To prevent that, pass the NodeStartup in a KvSetup when the actor system is created, "
                + "and start the node with Kv.Get");
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickEvery);
        Join();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>
    /// Joins through the other members. This node is omitted, because the first seed node forms a cluster if no other replies.
    /// </summary>
    private void Join()
    {
        if (IsMember || _cluster.IsTerminated) return;
        var seeds = Ring.Members.Where(member => member.Id != _node.Self.Id)
            .Select(member => _node.Peers.AddressOf(member).Address).ToList();
        if (seeds.Count > 0) _cluster.JoinSeedNodes(seeds);
    }

    private void OnTick()
    {
        if (IsMember)
        {
            _vote.OnMember();
            Timers.CancelAll();
            Timers.StartPeriodicTimer(CheckMembers.Instance, CheckMembers.Instance, CheckMembersEvery);
            return;
        }
        // If this node's promise completed the majority, the cluster now exists. Join without waiting for Akka.NET's own retry.
        if (_hasPromised) Join();
        _hasPromised = false;
        _vote.OnConnections(Now, _node.Peers.IsLinked);
        Do(() => _vote.OnTick(Now, Ring, IsReachable, _effects));
    }

    private void OnAsked(NodeProtocol.BootstrapRequest ask)
    {
        var isMember = IsMember;
        if (isMember) _vote.OnMember();
        // The answer IsMember blocks the sender's vote, so only a node through which others can join may give it.
        var abstains = !isMember && (HostFormsCluster || HasLeft);
        var answer = abstains ? BootstrapReply.Refused : _vote.OnAsked(ask.From, ask.Round, Now);
        _hasPromised |= answer == BootstrapReply.Granted;
        Sender.Tell(new NodeProtocol.BootstrapResponse(_node.Self.Id, ask.Round, answer));
    }

    private void OnAnswered(NodeProtocol.BootstrapResponse answered)
    {
        if (IsMember) _node.Split.OnAnswered(answered.From, answered.Answer, Now);
        else Do(() => _vote.OnAnswered(answered.From, answered.Round, answered.Answer, Now, Ring, _effects));
    }

    private void CheckSplit()
    {
        var present = _cluster.State.Members.Select(member => $"{member.Address.Host}:{member.Address.Port}")
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var absent = Ring.Members.Where(member => !present.Contains(member.Address)).Select(member => member.Id)
            .Where(IsReachable).ToList();
        var known = _node.Split.Outsiders;
        _node.Split.OnTick(Now, absent);
        if (_node.Split.Outsiders.Except(known).Any())
            _log.Warning(
                "The Akka.NET cluster is split: nodes {Nodes} are in another one. The data is not affected. "
                + "Stop the nodes of the smaller group, and start them",
                string.Join(", ", _node.Split.Outsiders));
        foreach (var peer in absent) Perform(new BootstrapEffect.RequestVote(peer, BootstrapVote.FirstInquiry));
    }

    private void AdmitRestartedNodes()
    {
        if (_cluster.DowningProvider is not (RingDowning or EmbeddedDowning { UsesSplitBrainResolver: false })) return;
        var state = _cluster.State;
        // Akka.NET downs the old member of a node when that asks to join again.
        var waiting = NodesOf(state.Members.Where(member => member.Status == MemberStatus.Down)).Count(IsReachable);
        var blockers = state.Members.Where(state.Unreachable.Contains)
            .Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting))
            .Where(member => _node.Peers.NodeAt(member.Address) is not null).ToList();
        if (!_rejoins.ShouldDown(Now, Ring, waiting, [.. NodesOf(blockers)], _node.Reachability.Absent)) return;
        foreach (var member in blockers)
        {
            _log.Warning(
                "{Address} does not answer, and keeps restarted nodes out of the Akka cluster. It was removed from that cluster, "
                + "and joins it again at its next start. The ring and the data are not affected", member.Address);
            _cluster.Down(member.Address);
        }
    }

    private IEnumerable<NodeId> NodesOf(IEnumerable<Member> members) =>
        members.Select(member => _node.Peers.NodeAt(member.Address)).OfType<NodeId>();

    private bool IsReachable(NodeId node) => _node.Peers.IsLinked(node) && _node.Reachability.IsUnsuspected(node);

    private void Do(Action step)
    {
        step();
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
    }

    private void Perform(BootstrapEffect effect)
    {
        switch (effect)
        {
            case BootstrapEffect.RequestVote ask:
                _node.Peers.Link(ask.To).Tell(new NodeProtocol.BootstrapRequest(_node.Self.Id, ask.Round), Self);
                break;
            case BootstrapEffect.FormCluster:
                _log.Info("Most nodes are in no Akka cluster yet. This node forms it, and the others join");
                _cluster.Join(_cluster.SelfAddress);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private sealed class CheckMembers : ILocalMessage
    {
        public static readonly CheckMembers Instance = new();
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
