using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Remote;
using Akka.Util;
using KvStore.Client.Diagnostics;
using KvStore.Client.Requests;
using KvStore.Client.Routing;
using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Placement;
using KvStore.Transport;
using KvStore.Wire;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Connection;

/// <summary>
/// The mailbox of a client. It passes the application's questions, the nodes' replies and its timers to the components that it
/// owns, so that they need no locks. Owner: one <see cref="KvClient"/>.
/// </summary>
internal sealed class ClientActor : ReceiveActor, IWithTimers
{
    private readonly ILogger _logger;
    private readonly ClientRoutes _routes;
    private readonly WakeTimer _timer;
    private readonly ClusterClock _clock;
    private readonly RingFollower _follower;
    private readonly NodeWatch _nodes;
    private readonly CallRunner _runner;
    private readonly CallIntake _intake;
    private readonly StrongBox<string?> _whyNoMember;

    public ClientActor(
        KvClientOptions options, IReadOnlyList<Address> contacts, InProcessNode? local, StrongBox<Ring?> ring, ClientLogin? login,
        LatestChange changedIn, StrongBox<string?> whyNoMember, ClusterClock? clock)
    {
        var system = Context.System;
        var slow = new SlowNodes();
        login ??= new ClientLogin(options, SystemRuntime.Of(system).Timers);
        _logger = options.Logger;
        _whyNoMember = whyNoMember;
        _clock = clock ?? new ClusterClock(system.Scheduler, local);
        _routes = new ClientRoutes(Context, contacts, local, options.AttemptTimeout, login);
        _timer = new WakeTimer(Timers, system.Scheduler);
        _follower = new RingFollower(options, contacts[0], local, _routes, slow, Timers)
        {
            Published = ring,
            ChangedIn = changedIn,
            Clock = _clock,
            OnFollowed = () => _intake!.OnRing(),
        };
        _nodes = new NodeWatch(slow, _follower, Timers, system.Scheduler, _logger);
        _runner = NewRunner(system, options, slow);
        _intake = new CallIntake(
            options.MaxInFlight, _follower, _runner, _timer,
            () => _follower.WhyNoMember() ?? NotConnectedYet.Text(contacts, local));
        local?.Ready.PipeTo(Self, success: _ => RingFollower.LookForRing.Instance);

        Receive<IQuestion>(OnQuestion);
        Receive<NodeRoute.Replies>(OnReplies);
        Receive<NodeRoute.Gathered>(gathered => gathered.Route.Flush());
        Receive<NodeRoute.Changed>(OnRouteChanged);
        Receive<NodeRoute.NotLoggedIn>(OnNotLoggedIn);
        Receive<ContactConnector.Opened>(OnContactOpened);
        Receive<IWireMessage>(message => OnMessage(message, _routes.AddressOf(Sender)));
        Receive<WakeTimer.Wake>(_ => OnWake());
        Receive<NodeWatch.CheckNodes>(_ => _nodes.Check(_runner.OnSlow));
        Receive<RingFollower.LookForRing>(_ => OnLookForRing());
        Receive<End>(_ => OnEnd());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="options">The client's options.</param>
    /// <param name="contacts">The contact points.</param>
    /// <param name="local">The node in this actor system, if the client is for that node.</param>
    /// <param name="ring">Receives each new ring, for readers on other threads.</param>
    /// <param name="login">Logs in on each new connection.</param>
    /// <param name="changedIn">Shared by the actors of one client.</param>
    /// <param name="whyNoMember">Receives <see cref="RingFollower.WhyNoMember"/>, for readers on other threads.</param>
    /// <param name="clock">Receives the times in the nodes' replies.</param>
    public static Props Props(
        KvClientOptions options, IReadOnlyList<Address> contacts, InProcessNode? local = null, StrongBox<Ring?>? ring = null,
        ClientLogin? login = null, LatestChange? changedIn = null, StrongBox<string?>? whyNoMember = null,
        ClusterClock? clock = null) => Akka.Actor.Props
        .Create<ClientActor>(
            options, contacts, local, ring ?? new StrongBox<Ring?>(), login, changedIn ?? new LatestChange(),
            whyNoMember ?? new StrongBox<string?>(), clock)
        .WithDeploy(Deploy.Local);

    /// <summary>Creates a unique session id from the actor system's UID, the time and a random number.</summary>
    public static ulong NewSession(ActorSystem system)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int) + sizeof(long)];
        BitConverter.TryWriteBytes(bytes, AddressUidExtension.Uid(system));
        BitConverter.TryWriteBytes(bytes[sizeof(int)..], system.Scheduler.Now.UtcTicks ^ ThreadLocalRandom.Current.NextInt64());
        return StableHash.Of(bytes) | 1;
    }

    protected override void PreStart() => _follower.Start();

    /// <summary>Ends all pending calls, also on a restart, because this client will never receive their replies.</summary>
    protected override void PostStop()
    {
        _runner.Stop();
        _intake.Stop();
        _routes.End();
    }

    private CallRunner NewRunner(ActorSystem system, KvClientOptions options, SlowNodes slow)
    {
        var session = NewSession(system);
        var latencies = new LatencyWindow();
        var planner = new RunPlanner(options, _follower, slow, latencies, new Random((int)(session ^ session >> 32)));
        var outcomes = new CallOutcomes(_follower, latencies, _clock, system.Scheduler);
        return new CallRunner(_follower, planner, outcomes, _nodes, _timer)
        {
            Session = session,
            CommandSession = NewSession(system),
        };
    }

    private void OnQuestion(IQuestion question)
    {
        switch (question.Subject)
        {
            case ClientCall call: _intake.OnCall(call, question); break;
            case AwaitRing: _follower.OnAwaitRing(question); break;
            case AskRing: _follower.OnAskRing(question); break;
            default: Unhandled(question.Subject); break;
        }
        var waitsForRing = !_follower.HasRing || question.Subject is AskRing;
        if (waitsForRing) FailIfRefused();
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
        if (message is ClientProtocol.RingReply reply) _follower.OnRing(reply, sender, _timer.Now);
        else if (message is ClientConnectionProtocol.Pong pong) _nodes.OnPong(pong, sender);
        else if (ReplyVerdict.Of(message) is { } verdict) _runner.OnVerdict(verdict, sender);
    }

    /// <summary>Another node may accept the login, or may have accepted it before the password was changed.</summary>
    private void OnNotLoggedIn(NodeRoute.NotLoggedIn refused) => _runner.OnVerdict(
        new ReplyVerdict(new ClientProtocol.BadRequest(refused.Request, refused.Reason), IsFinal: false, MayBeApplied: false),
        refused.Route.Address);

    private void OnRouteChanged(NodeRoute.Changed changed)
    {
        changed.Route.On(changed);
        var isRefused = changed is NodeRoute.Changed.Answered { Refusal: not null } or NodeRoute.Changed.Refused;
        if (isRefused) _logger.LoginRefused(changed.Route.Refusal);
        FailIfRefused();

        var isUnreachable = changed is NodeRoute.Changed.Lost
            or NodeRoute.Changed.Answered { Answer: { DirectConnection: null, Unsupported: false }, Refusal: null };
        if (!isUnreachable) return;
        _follower.OnUnreachable(changed.Route);
        _runner.OnUnreachable(changed.Route);
    }

    private void OnLookForRing()
    {
        _follower.Look(_timer.Now);
        _whyNoMember.Value = _follower.WhyNoMember();
    }

    private void OnContactOpened(ContactConnector.Opened opened)
    {
        var wasInUse = _follower.UsesContactPoints;
        if (_routes.Fallback!.OnOpened(opened) is not { } route) return;
        if (!wasInUse) _logger.UsesContactPoint(route.Address, opened.Contact);
        if (!_follower.HasRing) return;

        // The requests that were started while no node was in reach need not wait for their timeouts.
        foreach (var member in _follower.Ring.Members.Where(member => _follower.IsOutOfReach(member.Id)))
            _runner.OnSlow(member.Id, _timer.Now);
    }

    /// <summary>Ends the waits for a ring that no node will send.</summary>
    private void FailIfRefused()
    {
        if (_routes.Refusal is not { } refusal) return;
        _intake.FailWaiting(refusal);
        _follower.FailWaiting(() => new KvException(refusal));
    }

    private void OnWake()
    {
        _timer.OnFired();
        var now = _timer.Now;
        _runner.OnWake(now);
        _intake.OnWake(now);
    }

    /// <summary>Stops the actor. All earlier calls get a result, and no new calls arrive.</summary>
    private void OnEnd()
    {
        _follower.FailWaiting(() => new ObjectDisposedException(nameof(KvClient)));
        Context.Stop(Self);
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
}
