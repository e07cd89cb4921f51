using Akka.Actor;
using Akka.Event;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Node.Embedding;

/// <summary>
/// Looks for other nodes through an <see cref="ISurvey"/>, and answers their queries. For a node without a cluster, it runs a
/// <see cref="Formation"/> or finds the members through which to join. For a member, it finds the peers that have moved. It is a
/// system actor, because it starts before the node's supervisor.
/// <para>Invariants: (1) it answers nothing until its node's data is open, so the others do not take it for an empty node; (2) a
/// node that knows of a cluster keeps the others from founding one; (3) nothing here depends on readiness or a quorum.</para>
/// </summary>
internal sealed class FormationActor : ReceiveActor, IWithTimers
{
    private const int RoundsPerReport = 20, RoundsPerPatrol = 3;

    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Discovery _host;
    private readonly ClusterSettings _settings;
    private readonly ISurvey _survey;
    private Begin? _node;
    private Opened? _running;
    private Formation? _formation;
    private string? _obstacle;
    private bool _knowsOfCluster;
    private bool _isStopped;
    private long _rounds;

    public FormationActor(Discovery host, ClusterSettings settings, ISurvey survey)
    {
        _host = host;
        _settings = settings;
        _survey = survey;
        Receive<Begin>(OnBegin);
        Receive<NextRound>(_ => Query());
        Receive<RoundEnded>(round => OnRound(round.Found));
        Receive<Opened>(opened => Context.Watch((_running = opened).Supervisor));
        Receive<Terminated>(_ => { _isStopped = true; });
        Receive<FormationProtocol.Query>(OnQuery);
        Receive<FormationProtocol.Admit>(request => Context.ActorSelection("/user/kv/ring").Tell(request));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Ring? OwnRing => _running?.Node.Ring.Value is { } ring && ring.Contains(_node!.Self.Id) ? ring : null;

    private bool IsMember => _node!.HasCluster || _host.First is not null || OwnRing is not null;

    public static Props Props(Discovery host, ClusterSettings settings, ISurvey survey) =>
        LocalProps.Of(() => new FormationActor(host, settings, survey));

    private void OnBegin(Begin node)
    {
        _node = node;
        _knowsOfCluster = node.HadCluster;
        if (node.RingOf is not null) _formation = new Formation(node.Self, _settings.InitialNodes, _survey.SettleRounds);
        Query();
    }

    private void OnQuery(FormationProtocol.Query query)
    {
        if (_node is null) return;
        // DNS also leads a node to itself, which must not change its grant.
        var state = _formation is null
            ? IsMember ? FormationState.Member : _knowsOfCluster ? FormationState.Silent : FormationState.NoNode
            : query.From == _node.Self.Address ? FormationState.Waiting : _formation.OnQuery(query.From, query.Claims);
        Sender.Tell(new FormationProtocol.Answer(_node.Self, state, _host.First));
    }

    private void Query()
    {
        if (_isStopped) return;
        _rounds++;
        if (Skipped() is not { } skips) Pause();
        else
            _survey.Query(new FormationProtocol.Query(_node!.Self.Address, _formation?.Claims ?? false), skips)
                .PipeTo(Self, success: found => new RoundEnded(found), failure: _ => new RoundEnded(null));
    }

    /// <summary>Returns which addresses this round leaves out, or null if there is no need for it.</summary>
    private Func<Address, bool>? Skipped()
    {
        if (OwnRing is not { } ring) return _ => false;
        var peers = _running!.Node.Peers;
        var own = _running.Node.Network.Self;
        var isSearching = ring.Members.Any(member => peers.Find(member.Id) is { IsSettled: false });
        // A seed that is no member may start empty, and must hear of this cluster before it founds another.
        if (!isSearching && (_settings is not { InitialNodes: > 0, Seeds.Count: > 0 } || _rounds % RoundsPerPatrol != 0))
            return null;
        // Members that are linked are asked in turn, for the addresses that they have heard of.
        var asked = isSearching ? ring.Members[(int)(_rounds % ring.Members.Length)].Id : peers.Self;
        return address => address == own || (peers.NodeAt(address) is { } node && node != asked && peers.IsLinked(node));
    }

    private void OnRound(Sighting[]? all)
    {
        if (all is not null)
        {
            var found = Array.FindAll(all, one => one.Reply?.Node.Id != _node!.Self.Id);
            var members = Array.FindAll(found, one => one.State == FormationState.Member);
            _knowsOfCluster |= members.Length > 0;
            // A node that was removed while it was down learns that from the members that it finds.
            if (OwnRing is null || members.Length > 0) Approach(members);
            if (OwnRing is not null) Redirect(found);
            if (_formation is not null) Decide(found, members);
        }
        Pause();
    }

    private void Pause() =>
        Timers.StartSingleTimer(nameof(NextRound), new NextRound(), _formation is null ? SearchInterval : _survey.Interval);

    private void Approach(Sighting[] members)
    {
        // An operator looks for the staged join on a seed.
        var hasSeed = members.Any(member => member.IsSeed);
        _host.Members = [.. members.Where(member => member.IsSeed == hasSeed).Select(member => member.Address)];
        if (_formation is null && !IsMember && _host.Members is [var first, ..] && _settings.InitialNodes > 0
            && (_settings.JoinsAutomatically || _settings.Replaces.Length > 0))
            _survey.RequestAdmission(first, new FormationProtocol.Admit(_node!.Self.Id, _settings.Replaces));
    }

    /// <summary>A node that still answers at its known address is not followed to another.</summary>
    private void Redirect(Sighting[] found)
    {
        foreach (var places in found.Where(one => one.Reply is not null).GroupBy(one => one.Reply!.Node.Id, one => one.Address))
        {
            if (_running!.Node.Peers.Find(places.Key) is { } peer && !places.Contains(peer.Address))
                _running.Supervisor.Tell(new Peers.Found(places.Key, places.First()));
        }
    }

    private void Decide(Sighting[] found, Sighting[] members)
    {
        var founders = _formation!.OnRound(
            Array.ConvertAll(found, one => new FormationAnswer(one.HostAndPort, one.State, one.Reply?.Node)));
        if (founders is null && members.Length == 0)
        {
            if (_rounds % RoundsPerReport == 0) Report(found);
            return;
        }
        var first = founders is not null
            ? TryFound(founders)
            : members.Select(member => member.Reply!.First).FirstOrDefault(ring => ring?.Contains(_node!.Self.Id) == true);
        if (founders is not null && first is null) return;
        _formation = null;
        if (founders is not null) _log.Info("This node founds a KvStore cluster of {Nodes} nodes", founders.Count);
        _host.Decide(first);
    }

    /// <summary>Returns the first ring, or null while these founders cannot have the configured sites.</summary>
    private Ring? TryFound(IReadOnlyList<RingMember> founders)
    {
        if (_settings.Sites.Except(founders.Select(founder => founder.Rack)).FirstOrDefault() is { } empty)
            return Wait($"Site '{empty}' of kv-store.cluster.sites has no node yet. Start one there.");
        try
        {
            return _node!.RingOf!(founders);
        }
        catch (SettingsException problem)
        {
            return Wait(problem.Message);
        }

        Ring? Wait(string why)
        {
            if (why != _obstacle)
                _log.Warning(
                    "This node waits to form a KvStore cluster with sites. {Why}", SettingNames.Reword(Context.System, why));
            _obstacle = why;
            return null;
        }
    }

    private void Report(Sighting[] found)
    {
        var empty = found.Where(one => one.State is FormationState.Waiting or FormationState.Granted).ToList();
        var silent = found.Where(one => one.State == FormationState.Silent).ToList();
        var setting = SettingNames.Reword(Context.System, "kv-store.cluster.initial-nodes");
        if (found.Length == 0)
            _log.Info(
                "This node waits, because its actor system has not joined an Akka.NET cluster. "
                + "That needs seed nodes or Akka.Management");
        else if (_settings.Seeds.Count == 0)
            _log.Info(
                "This node waits to form a KvStore cluster of {Initial} nodes ({Setting}). "
                + "The Akka.NET cluster has {Members} members: {Others} others have a node, and {Silent} do not answer",
                _settings.InitialNodes, setting, found.Length, empty.Count, silent.Count);
        else
            _log.Info(
                "This node waits to form a KvStore cluster of {Initial} nodes ({Setting}), each with its "
                + "own address. Other empty nodes: [{Others}]. These may belong to a cluster, and must answer first: [{Silent}]",
                _settings.InitialNodes, setting, Names(empty), Names(silent));

        static string Names(List<Sighting> some) =>
            string.Join(", ", some.Select(one => one.Address.Port == 0 ? $"{one.Address.Host} (not in DNS)" : one.HostAndPort));
    }

    /// <summary>The node's data is open.</summary>
    /// <param name="Self">The node.</param>
    /// <param name="HasCluster">Whether its data belongs to a cluster.</param>
    /// <param name="HadCluster">Whether it has set such data aside.</param>
    /// <param name="RingOf">Returns the first ring of some founders; null if the node may not be one.</param>
    public sealed record Begin(RingMember Self, bool HasCluster, bool HadCluster, Func<IReadOnlyList<RingMember>, Ring>? RingOf)
        : ILocalMessage;

    /// <summary>The node's actors are starting.</summary>
    public sealed record Opened(ClusterContext Node, IActorRef Supervisor) : ILocalMessage;

    /// <param name="Found">Null if the round has failed.</param>
    private sealed record RoundEnded(Sighting[]? Found) : ILocalMessage;

    private sealed class NextRound : ILocalMessage;
}
