using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Remote;
using Akka.Util;
using KvStore.Client.Diagnostics;
using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Client.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Transport;
using KvStore.Wire;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Connection;

/// <summary>
/// The actor that runs a client's requests. It fetches the ring, first from a contact point and then from the members, and drives
/// each call through its <see cref="RequestRun"/>. Owner: one <see cref="KvClient"/>.
/// <para>Invariants:
/// 1. Each call gets exactly one result, by its deadline.
/// 2. No two calls share a request id, because each incarnation of the actor has its own session id.</para>
/// </summary>
internal sealed class ClientActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause between runs of a call while the client's ring and the nodes' disagree on its bucket.</summary>
    private static readonly TimeSpan RingSpreadPause = TimeSpan.FromMilliseconds(100);

    /// <summary>One ring refresh in this many goes to the contact points, because all known members may be gone.</summary>
    private const ulong OfContacts = 3;

    /// <summary>The number of members queried in parallel when a caller waits for the ring, because one may be gone.</summary>
    private const int AskedForRing = 2;

    private readonly LocalNode _localNode = LocalNode.Of(Context.System);
    private readonly KvClientOptions _options;
    private readonly string _clusterName;
    private readonly string _protocol;
    private readonly ClientRoutes _nodeRoutes;
    private readonly Func<string> _notConnected;
    private readonly StrongBox<Ring?> _published;
    private readonly ILogger _logger;
    private readonly ClusterBinding _binding;

    /// <summary>The calls that arrived before the first ring.</summary>
    private readonly List<(ClientCall Call, IQuestion Requester, TimeSpan Deadline)> _early = [];
    private readonly SlowNodes _slow = new();
    private readonly SiteOrder _sites;
    private readonly LocalNode? _local;
    private readonly Func<NodeId, bool> _isSlow;
    private readonly List<NodeId> _probes = [];
    private readonly LatencyWindow _latencies = new();
    private readonly RetryBudget _budget;
    private readonly Dictionary<RequestId, PendingCall> _calls = [];
    private readonly PriorityQueue<RequestId, TimeSpan> _due = new();
    private readonly List<IQuestion> _awaitRing = [], _askRing = [];
    private readonly List<RunEffect> _effects = [];
    private readonly Random _random;
    private readonly ulong _session = NewSession(Context.System);

    /// <summary>
    /// The session id for commands. They have their own sequence, so that nodes can be told up to which number they may discard
    /// remembered replies.
    /// </summary>
    private readonly ulong _commandSession = NewSession(Context.System);
    private ulong _commands, _settled;
    private CoordinatorRefs? _routes;

    /// <summary>The node that last sent a ring. It gets bucket changes, because other members may not be running.</summary>
    private NodeId _ringSource;

    /// <summary>The epoch of the client's latest bucket change. An older ring does not show that change.</summary>
    private readonly LatestChange _changedIn;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private ulong _sequence, _round;
    private bool _isWatching;

    public ClientActor(
        KvClientOptions options, IReadOnlyList<Address> contacts, LocalNode? local, StrongBox<Ring?> ring, ClientLogin? login,
        LatestChange changedIn)
    {
        (_published, _logger, _notConnected) = (ring, options.Logger, () => NotConnectedYet.Text(contacts, local));
        (_options, _clusterName, _protocol) = (options, contacts[0].System, contacts[0].Protocol);
        _binding = new ClusterBinding(_logger);
        _random = new Random((int)(_session ^ _session >> 32));
        (_isSlow, _budget, _changedIn) = (_slow.Contains, new RetryBudget(options.RetryShare), changedIn);
        (_sites, _local) = (new SiteOrder(_slow), local);
        login ??= new ClientLogin(options, SystemRuntime.Of(Context.System).Timers);
        _nodeRoutes = new ClientRoutes(Context, contacts, local, options.AttemptTimeout, login);
        local?.Ready.PipeTo(Self, success: _ => LookForRing.Instance);
        Receive<IQuestion>(OnQuestion);
        Receive<NodeRoute.Replies>(OnReplies);
        Receive<NodeRoute.Gathered>(gathered => gathered.Route.Flush());
        Receive<NodeRoute.Changed>(OnRouteChanged);
        Receive<NodeRoute.NotLoggedIn>(OnNotLoggedIn);
        Receive<IWireMessage>(message => OnMessage(message, _nodeRoutes.AddressOf(Sender)));
        Receive<Wake>(_ => OnWake());
        Receive<CheckNodes>(_ => OnCheckNodes());
        Receive<LookForRing>(_ => Look());
        Receive<End>(_ => OnEnd());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    /// <param name="options">The client's options.</param>
    /// <param name="contacts">The contact points.</param>
    /// <param name="local">The node in this actor system, if the client is for that node.</param>
    /// <param name="ring">Receives each new ring, for readers on other threads.</param>
    /// <param name="login">Logs in on each new connection.</param>
    /// <param name="changedIn">Shared by the actors of one client.</param>
    public static Props Props(
        KvClientOptions options, IReadOnlyList<Address> contacts, LocalNode? local = null, StrongBox<Ring?>? ring = null,
        ClientLogin? login = null, LatestChange? changedIn = null) => Akka.Actor.Props
        .Create<ClientActor>(options, contacts, local, ring ?? new StrongBox<Ring?>(), login, changedIn ?? new LatestChange())
        .WithDeploy(Deploy.Local);

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(LookForRing.Instance, LookForRing.Instance, TimeSpan.Zero, LookEvery);

    /// <summary>Ends all pending calls, also on a restart, because this client will never receive their replies.</summary>
    protected override void PostStop()
    {
        foreach (var pending in _calls.Values) pending.Requester.Answer(pending.ResultIfLost());
        FailEarly(TimeSpan.MaxValue);
        _nodeRoutes.End();
    }

    /// <summary>Stops the actor. All earlier calls get a result, and no new calls arrive.</summary>
    private void OnEnd()
    {
        var disposed = new ObjectDisposedException(nameof(KvClient));
        foreach (var waiting in _awaitRing.Concat(_askRing)) waiting.Fail(disposed);
        Context.Stop(Self);
    }

    private void OnQuestion(IQuestion question)
    {
        switch (question.Subject)
        {
            case ClientCall call: OnCall(call, question); break;
            case AwaitRing: OnAwaitRing(question); break;
            case AskRing: OnAskRing(question); break;
            default: Unhandled(question.Subject); break;
        }
    }

    private void OnCall(ClientCall call, IQuestion requester)
    {
        if (_calls.Count + _early.Count >= _options.MaxInFlight)
        {
            requester.Answer(BusyResultOf(call));
            return;
        }
        if (_routes is null)
        {
            _early.Add((call, requester, Now + call.Timeout));
            WakeBy(_early[^1].Deadline);
            FailIfRefused();
            return;
        }
        // Nodes of earlier releases serve at lower cluster versions, where they would ignore a command or an expiry.
        if (call is CommandCall or StrongCall { Command.ExpiresAt: not 0 } && _routes.Ring.Level < ClusterVersion.Objects)
        {
            requester.Answer(call is CommandCall
                ? CommandOutcome.NotYet
                : new StrongResult { Status = StrongStatus.NotDone, Problem = CommandOutcome.NotYet.Problem });
            return;
        }
        if (call is WatchCall && _routes.Ring.Level < ClusterVersion.V4)
        {
            requester.Answer(new WatchResult(Refusal: AnnouncementProtocol.Watch.NotYet));
            return;
        }
        var now = Now;
        var id = call is CommandCall
            ? new RequestId(_commandSession, ++_commands)
            : (call as WriteCall)?.Id ?? new RequestId(_session, ++_sequence);
        var deadline = now + call.Timeout;
        var pending = new PendingCall(call, id, requester, now, deadline, NewRun(call, deadline));
        _calls.Add(id, pending);
        pending.Run.Start(now, _effects);
        Perform(pending);
    }

    private void FailEarly(TimeSpan now)
    {
        foreach (var (call, requester, deadline) in _early)
        {
            if (deadline <= now) requester.Answer(NotConnectedYet.ResultOf(call, _notConnected()));
        }
        _early.RemoveAll(early => early.Deadline <= now);
    }

    /// <summary>Ends the waits for a ring that no node will send.</summary>
    private void FailIfRefused()
    {
        if (_nodeRoutes.Refusal is not { } refusal) return;
        foreach (var (call, requester, _) in _early) requester.Answer(NotConnectedYet.ResultOf(call, refusal));
        foreach (var waiting in _awaitRing.Concat(_askRing)) waiting.Fail(new KvException(refusal));
        _early.Clear();
        _awaitRing.Clear();
        _askRing.Clear();
    }

    private static object BusyResultOf(ClientCall call) => call switch
    {
        ReadCall => ReadResults.Busy(),
        WriteCall => WriteResults.Busy(),
        StrongCall => StrongResults.Busy(),
        CommandCall => CommandOutcome.Busy,
        ListCall => ListResult.Of(last: null),
        WatchCall => new WatchResult(),
        _ => BucketResults.Busy(),
    };

    private RequestRun NewRun(ClientCall call, TimeSpan deadline)
    {
        var limits = new RunLimits(deadline, call.Timeout, MaxAttempts: 1, HedgeAfter: null)
        {
            IsRead = call is ReadCall or ListCall or WatchCall or CommandCall { IsRead: true }
                or StrongCall { Command: RegisterCommand.Get },
            HasDeadlines = _routes!.HasDeadlines,
            IsUnrepeatable = call is CommandCall { Invocation.Span: [InvocationFormat.Spanning, ..] },
            RepeatsAreLookups =
                call is CommandCall command && _routes.Ring.Buckets.Find(command.Key.Bucket) is { IsStrong: false },
        };
        if (call is not KeyCall key)
        {
            // A bucket change is not safe to repeat and may take long, so it gets one attempt on one node. A listing may also
            // take long.
            var all = _routes.Ring.Members.Select(member => member.Id).ToArray();
            var first = call is ListCall list ? list.Rotation % all.Length : Math.Max(0, Array.IndexOf(all, _ringSource));
            List<NodeId> members = call is WatchCall watch
                ? [watch.NodeAmong(all, _sites.OwnOr(_ringSource, _routes.Ring), _isSlow)]
                : [.. all[first..].Concat(all[..first]).OrderBy(_isSlow)];
            return new RequestRun(members, limits, _budget, _isSlow, _random.NextDouble());
        }
        var isRead = call is ReadCall;
        var order = CoordinatorOrder.Of(_routes.Ring, key.Key, isRead, _sequence, _isSlow);
        var hedge = isRead && _options.HedgeReads ? (TimeSpan?)_latencies.Slow : null;
        if (_routes.Ring.HasSites)
        {
            var needsOne = call is ReadCall read && (read.Options.Quorum ?? QuorumOf(key.Key)).R == 1;
            _sites.Sort(order, _routes.Ring, key.Key, isRead, needsOtherSite: !needsOne);
            if (order.Count > 1) hedge += _slow.Distances.AllowanceFor(order[1]);
        }
        limits = limits with { AttemptTimeout = _options.AttemptTimeout, MaxAttempts = _options.MaxAttempts, HedgeAfter = hedge };
        return new RequestRun(order, limits, _budget, _isSlow, _random.NextDouble());
    }

    private void OnReplies(NodeRoute.Replies replies)
    {
        foreach (var message in replies.All)
        {
            // The route counts a pong itself, and only if it came on the present connection.
            if (message is not ClientConnectionProtocol.Pong) replies.Route.OnHeard();
            OnMessage(message, replies.Route.Address);
        }
    }

    private void OnMessage(IWireMessage message, Address sender)
    {
        if (message is ClientProtocol.RingReply reply) OnRing(reply.Ring, sender);
        else if (message is ClientConnectionProtocol.Pong pong) OnPong(pong, sender);
        else if (ReplyVerdict.Of(message) is { } verdict) OnVerdict(verdict, sender);
    }

    /// <summary>Another node may accept the login, or may have accepted it before the password was changed.</summary>
    private void OnNotLoggedIn(NodeRoute.NotLoggedIn refused) => OnVerdict(
        new ReplyVerdict(new ClientProtocol.BadRequest(refused.Request, refused.Reason), IsFinal: false, MayBeApplied: false),
        refused.Route.Address);

    private void OnVerdict(ReplyVerdict verdict, Address sender)
    {
        var (answer, from, now) = (verdict.Answer, _routes?.NodeAt(sender), Now);
        if (from is { } node && answer is not AnnouncementProtocol.Watched) _slow.OnReply(node, now);
        if (from is { } failed && !verdict.IsFinal && _routes!.Ring.HasSites) _slow.OnFailed(failed);
        if (!_calls.TryGetValue(verdict.Request, out var pending)) return;
        if (pending.DisagreesOnBucket(verdict, _routes!.Ring, _changedIn.Value))
        {
            verdict = verdict with { IsFinal = false };
            AskAnyForRing(_routes.Ring.Epoch);
        }
        pending.Run.OnReply(verdict, from, now, _effects);
        Perform(pending);
    }

    private void Perform(PendingCall pending)
    {
        for (var i = 0; i < _effects.Count; i++)
        {
            if (_effects[i] is RunEffect.Send send) Send(pending, send);
            else if (_effects[i] is RunEffect.Finish finish) Finish(pending, finish.Last);
        }
        _effects.Clear();
        if (pending.Run.IsFinished) return;
        var due = pending.Run.DueAt;
        // Dropping the entries of finished calls keeps the heap small.
        while (_due.TryPeek(out var first, out _) && !_calls.ContainsKey(first)) _due.Dequeue();
        _due.Enqueue(pending.Id, due);
        WakeBy(due);
    }

    private void Send(PendingCall pending, RunEffect.Send send)
    {
        var request = pending.Call.RequestOf(pending.Id, send.Budget, pending.Run.MayBeApplied);
        if (request is ClientProtocol.RunCommand command)
        {
            while (!_calls.ContainsKey(new RequestId(_commandSession, _settled + 1))) _settled++;
            request = command with { Settled = _settled };
        }
        else if (request is ClientProtocol.Put put && pending.Run.MayBeApplied)
        {
            request = put with { SinceFirstAttempt = send.StartBy - pending.Run.FirstSentAt };
        }
        var revocable = new RevocableRequest(request, _routes!.HasDeadlines ? send.StartBy : null);
        if (_routes.HasDeadlines || request is ClientProtocol.RunCommand) pending.Run.SetWithdraw(revocable.TryWithdraw);
        _routes.Coordinator(send.Node)?.Send(revocable);
        // A watch's wait for a change does not mean that the node is slow.
        if (pending.Call is WatchCall)
        {
            pending.WatchRoute = _routes.Coordinator(send.Node);
            return;
        }
        _slow.OnRequest(send.Node, Now);
        WatchNodes();
    }

    private void Finish(PendingCall pending, ReplyVerdict? last)
    {
        if (pending.DisagreesOnBucket(last, _routes!.Ring, _changedIn.Value) && !pending.Run.MayBeApplied
            && GoOn(pending, pending.Call, RingSpreadPause))
            return;
        object? result = pending.Call switch
        {
            ReadCall read => ReadResultOf(pending, read, last),
            WriteCall write => WriteResultOf(pending, write, last),
            StrongCall strong =>
                StrongResults.Of(last, strong.Command is RegisterCommand.Get, pending.Run.MayBeApplied, pending.Attempts),
            CommandCall command =>
                CommandOutcome.Of(last, pending.Run.MayBeApplied && !command.IsRead, pending.Attempts, command.IsRaw),
            ListCall => ListResult.Of(last),
            WatchCall => WatchResult.Of(last),
            _ => BucketResults.Of(last),
        };
        if (result is null) return; // The read continues with another run.
        _calls.Remove(pending.Id);
        if (last?.Answer is ClientProtocol.BucketChanged changed) _changedIn.Raise(changed.Epoch);
        pending.Requester.Answer(result);
        if (pending.Call is BucketCall) AskAnyForRing(_routes!.Ring.Epoch);
    }

    private static WriteResult WriteResultOf(PendingCall pending, WriteCall call, ReplyVerdict? last)
    {
        if (last?.Answer is ClientProtocol.PutDone { Dot: { } dot, Result: RequestResult.Done })
            call.Session?.Memory.OnWritten(call.Key, dot);
        return WriteResults.Of(last, pending.Run.MayBeApplied, call.IsRepeatable, pending.Attempts);
    }

    /// <summary>Returns the read's result, or null if the read continues because the reply is older than the session.</summary>
    private ReadResult? ReadResultOf(PendingCall pending, ReadCall call, ReplyVerdict? last)
    {
        var policy = _routes!.Ring.Buckets.Find(call.Key.Bucket)?.Conflicts ?? ConflictPolicy.Siblings;
        var wall = _localNode.Clock();
        var result = ReadResults.Of(last, pending.Attempts, policy, wall);
        if (last?.Answer is not ClientProtocol.GetDone { Result: GetResult.Done } done)
            return !pending.IsBehind ? result : BeginAgain(pending) ? null : ReadResults.BehindSession(result);
        _latencies.Add(Now - pending.Began);
        if (call.WantsState) result = result with { State = done.State };
        if (call.Session is not { } session) return result;
        if (!session.Memory.IsMetBy(call.Key, done.State.Context))
        {
            pending.IsBehind = true;
            if (SessionReadEscalation.Next(call.Options.Quorum ?? QuorumOf(call.Key), CopiesOf(call.Key)) is { } more)
                return GoOn(pending, call with { Options = call.Options with { Quorum = more } }, TimeSpan.Zero)
                    ? null
                    : ReadResults.BehindSession(result);
            if (done.Tally.Primaries < CopiesOf(call.Key)) return BeginAgain(pending) ? null : ReadResults.BehindSession(result);
            session.Memory.Forget(call.Key);
        }
        session.Memory.OnRead(call.Key, done.State.Context);
        return result;
    }

    private bool BeginAgain(PendingCall pending) => pending.Rounds < SessionReadEscalation.MaxRounds
        && GoOn(pending, pending.FirstCall, SessionReadEscalation.Pause(pending.Rounds++));

    /// <summary>Starts another run of the call. Returns false if no time is left for it.</summary>
    private bool GoOn(PendingCall pending, ClientCall call, TimeSpan pause)
    {
        var now = Now;
        if (now + pause >= pending.Deadline) return false;
        pending.AttemptsBefore = pending.Attempts;
        pending.Call = call;
        pending.Run = NewRun(call, pending.Deadline);
        if (pause == TimeSpan.Zero) pending.Run.Start(now, _effects);
        else pending.Run.StartLater(now, pause);
        return true;
    }

    private Quorum QuorumOf(BucketKey key)
    {
        var ring = _routes!.Ring;
        return ring.Buckets.Find(key.Bucket)?.Quorum ?? Quorum.OfMajorities(Math.Min(3, ring.Replicas));
    }

    private int CopiesOf(BucketKey key)
    {
        var ring = _routes!.Ring;
        return ring.PreferenceList(key, QuorumOf(key).N).Primaries.Length;
    }

    private void OnWake()
    {
        _wakeAt = TimeSpan.MaxValue;
        var now = Now;
        // A call that has finished needs no timer.
        while (_due.TryPeek(out var id, out var at) && (at <= now || !_calls.ContainsKey(id)))
        {
            _due.Dequeue();
            if (!_calls.TryGetValue(id, out var pending)) continue;
            pending.Run.OnDue(now, _effects);
            Perform(pending);
        }
        if (_due.TryPeek(out _, out var next)) WakeBy(next);
        FailEarly(now);
        if (_early.Count > 0) WakeBy(_early.Min(early => early.Deadline));
    }

    private void WakeBy(TimeSpan at)
    {
        if (at >= _wakeAt) return;
        _wakeAt = at;
        var wait = at - Now;
        Timers.StartSingleTimer(Wake.Instance, Wake.Instance, wait > TimeSpan.Zero ? wait : TimeSpan.FromTicks(1));
    }

    private void WatchNodes()
    {
        if (!_isWatching) Timers.StartSingleTimer(CheckNodes.Instance, CheckNodes.Instance, _slow.TickInterval);
        _isWatching = true;
    }

    private void OnCheckNodes()
    {
        var now = Now;
        _probes.Clear();
        foreach (var node in _slow.OnTick(now, _probes))
        {
            _logger.NodeSlow(node);
            foreach (var pending in _calls.Values.ToList())
            {
                pending.Run.OnSlow(node, now, _effects);
                Perform(pending);
            }
        }
        foreach (var node in _probes) _routes!.Coordinator(node)?.Probe(hasPings: _routes.HasDeadlines);
        _isWatching = false;
        if (!_slow.IsIdle) WatchNodes();
    }

    /// <summary>A watch does not wait for its timeout if its reply cannot arrive.</summary>
    private void OnRouteChanged(NodeRoute.Changed changed)
    {
        changed.Route.On(changed);
        if (changed is NodeRoute.Changed.Answered { Refusal: not null } or NodeRoute.Changed.Refused)
            _logger.LoginRefused(changed.Route.Refusal);
        FailIfRefused();
        if (changed is not (NodeRoute.Changed.Lost
            or NodeRoute.Changed.Answered { Answer: { DirectConnection: null, Unsupported: false }, Refusal: null }))
            return;
        if (_routes is { } routes) _nodeRoutes.OnUnreachable(changed.Route, routes.Ring.Epoch);
        foreach (var pending in _calls.Values.Where(call => call.WatchRoute == changed.Route).ToList())
            Finish(pending, last: null);
    }

    private void OnPong(ClientConnectionProtocol.Pong pong, Address sender)
    {
        if (_routes?.NodeAt(sender) is { } node) _slow.OnPong(node, pong.SentAt, pong.Storage, Now);
    }

    private void FollowSites(Ring ring)
    {
        var site = _options.Site ?? _local?.SiteIn(ring);
        if (_sites.Follow(ring, site)) _logger.UnknownSite(site!, ring.Sites);
    }

    private void Look()
    {
        if (_local is not null && _routes is { Ring.HasSites: true }) FollowSites(_routes.Ring); // its node may have started
        if (_askRing.Count == 0) Timers.Cancel(AskRing.Instance);
        var ask = new ClientProtocol.GetRing(_routes is null || _askRing.Count > 0 ? RingEpoch.None : _routes.Ring.Epoch);
        var round = _round++;
        if (_routes?.Any(round) is { } member && round % OfContacts != 0) member.Send(ask);
        else _nodeRoutes.AskContacts(ask);
    }

    private void OnRing(Ring ring, Address sender)
    {
        if (!_binding.Admits(ring.Cluster)) return;
        if (_routes?.NodeAt(sender) is { } node) _slow.OnRing(node, Now);
        if (_routes is null || ring.Epoch > _routes.Ring.Epoch) Follow(ring);
        _ringSource = _routes?.NodeAt(sender) ?? _ringSource;
        if (_changedIn.Value > _routes!.Ring.Epoch) return;
        foreach (var waiting in _askRing) waiting.Answer(new RingKnown(_routes.Ring));
        _askRing.Clear();
    }

    private void Follow(Ring ring)
    {
        if (_routes is not null) _logger.RingChanged(ring.Epoch, ring.Members.Length);
        else
        {
            _logger.Connected(ring.Cluster, ring.Members.Length);
            Timers.StartPeriodicTimer(LookForRing.Instance, LookForRing.Instance, _options.RingRefresh);
        }
        _published.Value = ring;
        _routes = new CoordinatorRefs(ring, _nodeRoutes.Follow(
            ring,
            member => ContactPoint.TryParse(member.Address, _clusterName, _protocol, out var address, out _) ? address : null));
        FollowSites(ring);
        foreach (var waiting in _awaitRing) waiting.Answer(new RingKnown(ring));
        _awaitRing.Clear();
        var now = Now;
        FailEarly(now);
        var early = _early.ToArray();
        _early.Clear();
        foreach (var (call, requester, deadline) in early) OnCall(call with { Timeout = deadline - now }, requester);
    }

    /// <summary>Replies with a ring freshly fetched from a node, even if it has not changed.</summary>
    private void OnAskRing(IQuestion requester)
    {
        // The members that are asked first may all be down or starting.
        if (_askRing.Count == 0) Timers.StartPeriodicTimer(AskRing.Instance, LookForRing.Instance, LookEvery);
        Await(requester, _askRing);
        for (var i = 0; i < AskedForRing; i++) AskAnyForRing(RingEpoch.None);
        FailIfRefused();
    }

    private void AskAnyForRing(RingEpoch known) => _routes?.Any(_round++)?.Send(new ClientProtocol.GetRing(known));

    private void OnAwaitRing(IQuestion requester)
    {
        if (_routes is { } routes) requester.Answer(new RingKnown(routes.Ring));
        else
        {
            Await(requester, _awaitRing);
            FailIfRefused();
        }
    }

    /// <summary>While no node answers, the oldest requesters have long timed out.</summary>
    private void Await(IQuestion requester, List<IQuestion> requesters)
    {
        if (requesters.Count > 2 * _options.MaxInFlight) requesters.RemoveRange(0, _options.MaxInFlight);
        requesters.Add(requester);
    }

    /// <summary>Creates a unique session id from the actor system's UID, the time and a random number.</summary>
    public static ulong NewSession(ActorSystem system)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int) + sizeof(long)];
        BitConverter.TryWriteBytes(bytes, AddressUidExtension.Uid(system));
        BitConverter.TryWriteBytes(bytes[sizeof(int)..], system.Scheduler.Now.UtcTicks ^ ThreadLocalRandom.Current.NextInt64());
        return StableHash.Of(bytes) | 1;
    }

    /// <summary>Requests the known ring. The reply, <see cref="RingKnown"/>, is sent as soon as there is one.</summary>
    public sealed class AwaitRing : ILocalMessage
    {
        public static readonly AwaitRing Instance = new();
    }

    /// <summary>Fetches the ring from a node. The reply is <see cref="RingKnown"/>.</summary>
    public sealed class AskRing : ILocalMessage
    {
        public static readonly AskRing Instance = new();
    }

    public sealed record RingKnown(Ring Ring);

    /// <summary>Signals that the client has been disposed.</summary>
    public sealed class End : ILocalMessage
    {
        public static readonly End Instance = new();
    }

    private sealed class Wake : ILocalMessage
    {
        public static readonly Wake Instance = new();
    }

    private sealed class CheckNodes : ILocalMessage
    {
        public static readonly CheckNodes Instance = new();
    }

    private sealed class LookForRing : ILocalMessage
    {
        public static readonly LookForRing Instance = new();
    }
}
