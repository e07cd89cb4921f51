using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Wire;
using ClusterSettings = KvStore.Node.Settings.ClusterSettings;

namespace KvStore.Node.Embedding;

/// <summary>
/// /system/kv-formation: finds or founds the cluster of a node that has neither a member list nor seeds, by running a
/// <see cref="Formation"/> among the members of the application's Akka.NET cluster. Once its node has started, it only
/// answers the others, and admits those that ask for it.
/// <para>Invariant: it answers nothing until its node's data is open, so the others do not take it for an empty node.</para>
/// </summary>
internal sealed class FormationActor : ReceiveActor, IWithTimers
{
    private const string Name = "kv-formation";
    private const int RoundsPerReport = 20;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(250), ReplyTimeout = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly HostFormation _host;
    private readonly ClusterSettings _settings;
    private Begin? _node;
    private Formation? _formation;
    private JoinAdmission? _admission;
    private int _rounds;

    public FormationActor(HostFormation host, ClusterSettings settings)
    {
        (_host, _settings) = (host, settings);
        Receive<Begin>(OnBegin);
        Receive<NextRound>(_ => Query());
        Receive<RoundEnded>(round => OnRound(round.Answers));
        Receive<NodeStarted>(started => _admission = new JoinAdmission(started.Node, _log));
        Receive<FormationProtocol.Query>(OnQuery);
        Receive<FormationProtocol.Admit>(request => _admission?.OnRequest(request, Context.System.Scheduler.MonotonicClock));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static IActorRef Start(ActorSystem system, HostFormation host, ClusterSettings settings) =>
        ((ExtendedActorSystem)system).SystemActorOf(LocalProps.Of(() => new FormationActor(host, settings)), Name);

    private static string NameOf(Address address) => $"{address.Host}:{address.Port}";

    private static ActorSelection At(Address address) => Context.ActorSelection(new RootActorPath(address) / "system" / Name);

    private void OnBegin(Begin node)
    {
        _node = node;
        if (node.HasCluster) _host.Decide(first: null);
        else _formation = new Formation(node.Self, _settings.InitialNodes);
        Query();
    }

    private void OnQuery(FormationProtocol.Query query)
    {
        if (_node is null) return;
        var state = _formation?.OnQuery(query.From, query.Claims)
            ?? (_node.HasCluster || _host.First is not null || _admission is not null
                ? FormationState.Member
                : FormationState.NoNode);
        Sender.Tell(new FormationProtocol.Answer(_node.Self, state, _host.First));
    }

    private void Query()
    {
        if (_admission is not null) return;
        var query = new FormationProtocol.Query(_node!.Self.Address, _formation?.Claims ?? false);
        var members = _cluster.State.Members
            .Where(member => member.Status is MemberStatus.Up or MemberStatus.WeaklyUp or MemberStatus.Leaving)
            .Order(Member.AgeOrdering);
        Task.WhenAll(members.Select(member => Ask(member.Address, At(member.Address), query)))
            .PipeTo(Self, success: answers => new RoundEnded(answers));
    }

    private async Task<Answered> Ask(Address address, ActorSelection actor, FormationProtocol.Query query)
    {
        try
        {
            // This node's own grant is not ended by a query.
            if (address == _cluster.SelfAddress
                || (await actor.Ask<ActorIdentity>(new Identify(Name), ReplyTimeout)).Subject is not { } found)
                return new Answered(address, FormationState.NoNode);
            var answer = await found.Ask<FormationProtocol.Answer>(query, ReplyTimeout);
            return new Answered(address, answer.State, answer);
        }
        catch (AskTimeoutException)
        {
            return new Answered(address, FormationState.Silent);
        }
    }

    private void OnRound(Answered[] answers)
    {
        var members = Array.FindAll(answers, answer => answer.State == FormationState.Member);
        _host.Members = Array.ConvertAll(members, member => member.Address);
        if (_formation is not null) Decide(answers, members);
        else if (members.Length > 0 && !_node!.HasCluster && (_settings.JoinsAutomatically || _settings.Replaces.Length > 0))
            At(members[0].Address).Tell(new FormationProtocol.Admit(_node.Self.Id, _settings.Replaces));
        Timers.StartSingleTimer(nameof(NextRound), new NextRound(), _formation is null ? 4 * RoundInterval : RoundInterval);
    }

    private void Decide(Answered[] answers, Answered[] members)
    {
        var founders = _formation!.OnRound(
            Array.ConvertAll(answers, answer => new FormationAnswer(NameOf(answer.Address), answer.State, answer.Reply?.Node)));
        if (founders is null && members.Length == 0)
        {
            if (++_rounds % RoundsPerReport != 0) return;
            if (answers.Length > 0) Report(answers);
            else
                _log.Info(
                    "This node waits, because its actor system has not joined an Akka.NET cluster. "
                    + "That needs seed nodes or Akka.Management");
            return;
        }
        _formation = null;
        if (founders is not null) _log.Info("This node founds a KvStore cluster of {Nodes} nodes", founders.Count);
        _host.Decide(founders is not null
            ? _node!.RingOf(founders)
            : members.Select(member => member.Reply!.First).FirstOrDefault(ring => ring?.Contains(_node!.Self.Id) == true));
    }

    private void Report(Answered[] answers) => _log.Info(
        "This node waits to form a KvStore cluster of {Initial} nodes (kv-store.cluster.initial-nodes). "
        + "The Akka.NET cluster has {Members} members: {Others} others have a node, and {Silent} do not answer",
        _settings.InitialNodes, answers.Length,
        answers.Count(answer => answer.State is FormationState.Waiting or FormationState.Granted),
        answers.Count(answer => answer.State == FormationState.Silent));

    /// <summary>The node's data is open.</summary>
    /// <param name="Self">The node.</param>
    /// <param name="HasCluster">Whether its data belongs to a cluster.</param>
    /// <param name="RingOf">Returns the first ring of some founders.</param>
    public sealed record Begin(RingMember Self, bool HasCluster, Func<IReadOnlyList<RingMember>, Ring> RingOf) : ILocalMessage;

    public sealed record NodeStarted(KvNode Node) : ILocalMessage;

    private sealed record Answered(Address Address, FormationState State, FormationProtocol.Answer? Reply = null);

    private sealed record RoundEnded(Answered[] Answers) : ILocalMessage;

    private sealed class NextRound : ILocalMessage;
}
