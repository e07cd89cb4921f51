using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Network;

/// <summary>
/// Models an Akka.Remote association over TCP from one process to another machine. Messages arrive in order or not at all. A
/// network partition delays them until the connection is detected as dead. After a failed connect, messages are dropped for a
/// while.
/// Invariants: (1) at most one arrival is scheduled, that of the oldest message; (2) both sides, if alive, are notified of the
/// close.
/// </summary>
internal sealed class Connection(World world, SimulatedNetwork network, SimulatedPeers from, SimulatedMachine target)
{
    /// <summary>akka.remote.dot-netty.tcp.connection-timeout.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The kernel's retransmission interval.</summary>
    private static readonly TimeSpan ConnectAgain = TimeSpan.FromSeconds(1);

    /// <summary>akka.remote.transport-failure-detector.acceptable-heartbeat-pause.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    /// <summary>akka.remote.retry-gate-closed-for.</summary>
    private static readonly TimeSpan GateClosed = TimeSpan.FromSeconds(1);

    private readonly Queue<(Frame? Frame, TimeSpan Ready)> _inFlight = [];
    private TimeSpan _notBefore;
    private TimeSpan? _silentSince;
    private bool _isPlanned;
    private bool _isClosed;

    public SimulatedProcess From => from.Process;

    public SimulatedMachine Target => target;

    /// <summary>The process that accepted the connection; null before that and after the connection breaks.</summary>
    public SimulatedProcess? To { get; private set; }

    /// <summary>Whether one end is a dead process whose kernel has not closed the connection.</summary>
    private bool IsHalfDead => To is { IsDead: true } || (From.IsDead && !_isClosed);

    private bool IsSilent => IsHalfDead || network.IsCut(From.Machine, target);

    public void OpenConnection() => OpenConnection(world.Now + ConnectTimeout);

    public void Send(Frame frame)
    {
        if (!_isClosed) Enqueue(frame);
    }

    public void OnDied(SimulatedProcess dead, CrashKind kind)
    {
        if (dead != From && dead != To) return;
        if (kind == CrashKind.Silent) OnConnectionChanged();
        else if (dead == From) CloseLate();
        else network.After(network.DrawTransit(From.Machine, target), Break);
    }

    /// <summary>A restarted machine has no record of its earlier connections.</summary>
    public void OnRestarted(SimulatedMachine machine)
    {
        if (IsHalfDead && (machine == From.Machine || machine == target))
            network.After(network.DrawTransit(From.Machine, target), Break);
    }

    /// <summary>Handles the start or end of a network partition.</summary>
    public void OnConnectionChanged()
    {
        if (!IsSilent)
        {
            _silentSince = null;
            PlanArrival();
        }
        else if (_silentSince is null && To is not null)
        {
            var since = world.Now;
            _silentSince = since;
            network.After(SilenceTimeout, () =>
            {
                if (_silentSince == since) Break();
            });
        }
    }

    /// <summary>Ends a connection that was cut or detected as dead. Messages in flight are lost.</summary>
    public void Break()
    {
        network.Forget(this);
        if (To is null) return;
        Tell(From, new DisassociatedEvent(from.Self, from.AddressOf(target), inbound: false));
        TellPeer(To);
        To = null;
        _isClosed = true;
        _inFlight.Clear();
    }

    private void OpenConnection(TimeSpan until) => network.After(network.DrawRoundTrip(From.Machine, target), () =>
    {
        if (From.IsDead) network.Forget(this);
        else if (network.IsCut(From.Machine, target) || target.IsGone) ConnectLater(until);
        else if (!target.Process.Listens) FailConnect("the connection was refused");
        else if (network.IsHalfOpen())
        {
            // The handshake reply is lost: this side gives up, and the other side finds out later.
            var answering = target.Process;
            network.After(network.DrawLateness(), () => TellPeer(answering));
            network.After(until - world.Now, () => FailConnect("no answer"));
        }
        else Open(target.Process);
    });

    private void ConnectLater(TimeSpan until)
    {
        if (world.Now + ConnectAgain < until) network.After(ConnectAgain, () => OpenConnection(until));
        else network.After(until - world.Now, () => FailConnect("no answer"));
    }

    private void Open(SimulatedProcess answering)
    {
        To = answering;
        _notBefore = world.Now + network.DrawOvertaking();
        PlanArrival();
    }

    private void FailConnect(string why)
    {
        Tell(
            From,
            new AssociationErrorEvent(
                new TimeoutException(why), from.Self, from.AddressOf(target), inbound: false, LogLevel.WarningLevel));
        _isClosed = true;
        _inFlight.Clear();
        network.After(GateClosed, () => network.Forget(this));
    }

    /// <summary>
    /// The sender died and its kernel closes the connection. Messages already sent still arrive, some of them late.
    /// </summary>
    private void CloseLate()
    {
        _notBefore = world.Now + network.DrawLinger();
        // A dead sender's connection is silent until it is closed, and a silent one schedules no arrival.
        _isClosed = true;
        Enqueue(frame: null);
    }

    /// <param name="frame">The frame, or null for the end of the stream.</param>
    private void Enqueue(Frame? frame)
    {
        _inFlight.Enqueue((frame, world.Now + network.DrawDelay(From.Machine, target)));
        PlanArrival();
    }

    private void PlanArrival()
    {
        if (_isPlanned || To is null || IsSilent || !_inFlight.TryPeek(out var next)) return;
        _isPlanned = true;
        var at = next.Ready > _notBefore ? next.Ready : _notBefore;
        network.After(at > world.Now ? at - world.Now : TimeSpan.Zero, To, Arrive);
    }

    /// <summary>Runs as a step of the receiving process, so a paused process receives nothing.</summary>
    private void Arrive()
    {
        _isPlanned = false;
        if (To is not { } to || IsSilent) return;
        if (world.Now >= _notBefore && _inFlight.TryDequeue(out var next))
        {
            if (next.Frame is { } frame) frame.Deliver(to, path => from.Of(to).At(from.Self, path));
            else
            {
                TellPeer(to);
                network.Forget(this);
            }
        }
        PlanArrival();
    }

    private void TellPeer(SimulatedProcess peer) =>
        Tell(peer, new DisassociatedEvent(from.AddressOf(target), from.Self, inbound: true));

    private void Tell(SimulatedProcess process, AssociationEvent news) =>
        network.After(TimeSpan.Zero, process, () => process.System!.EventStream.Publish(news));
}
