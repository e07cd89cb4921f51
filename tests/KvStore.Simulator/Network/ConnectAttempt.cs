using Akka.Actor;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Network;

/// <summary>
/// One attempt to open a direct connection, from the first packet to the outcome, which the link receives once. The other side
/// may accept a connection that this side has abandoned; it is then notified of the close, possibly late.
/// </summary>
internal sealed class ConnectAttempt(
    SimulatedNetwork network, SimulatedProcess from, SimulatedMachine? target, string name, IActorRef link)
{
    /// <summary>akka.remote.dot-netty.tcp.connection-timeout.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    /// <summary>The kernel's retransmission interval.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(1);

    private ConnectionEndpoint? _caller;
    private bool _isDone;

    public void Start()
    {
        network.After(MaxWait, from, () => Say(new ConnectionEvent.Unreachable("no answer")));
        Try(network.DrawOvertaking());
    }

    private void Try(TimeSpan late) => network.After(late + network.DrawRoundTrip(from.Machine, target), () =>
    {
        if (target is null || network.IsCut(from.Machine, target) || target.IsGone)
        {
            if (!_isDone && !from.IsDead) network.After(Again, () => Try(TimeSpan.Zero));
        }
        else if (!target.Process.Listens) Tell(new ConnectionEvent.Unreachable("the connection was refused"));
        else network.After(TimeSpan.Zero, target.Process, () => Answer(target.Process));
    });

    /// <summary>Runs as a step of the target process, so a paused process does not respond.</summary>
    private void Answer(SimulatedProcess called)
    {
        if (!network.Connections.Takes(called)) Tell(ConnectionEvent.Unsupported.Instance);
        else
        {
            var answering = network.Connections.Named(called, name);
            (_caller, var end) = network.Connections.Open(from, link, called, answering ?? ActorRefs.Nobody);
            if (answering is null) end.End();
            else answering.Tell(new ConnectionEvent.Accepted(end), ActorRefs.NoSender);
            if (_isDone || from.IsDead) _caller.End();
            else if (!network.IsHalfOpen()) Tell(new ConnectionEvent.Connected(_caller));
        }
    }

    private void Tell(ConnectionEvent outcome) =>
        network.After(network.DrawTransit(from.Machine, target), from, () => Say(outcome));

    private void Say(ConnectionEvent outcome)
    {
        if (_isDone) return;
        _isDone = true;
        link.Tell(outcome, ActorRefs.NoSender);
        if (outcome is not ConnectionEvent.Connected) _caller?.End();
    }
}
