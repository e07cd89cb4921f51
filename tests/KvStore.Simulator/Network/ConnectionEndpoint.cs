using Akka.Actor;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Simulator.Network;

/// <summary>
/// One end of a simulated direct connection, with the messages in flight to it. As in TCP, messages arrive in order and none
/// arrives after a lost one. A network partition delays them without notifying either side. A broken connection may lose the last
/// messages, including part of a batch.
/// Invariants: (1) at most one arrival is scheduled, that of the oldest message; (2) the link is notified of the close once, and
/// receives nothing after it.
/// </summary>
internal sealed class ConnectionEndpoint(World world, SimulatedNetwork network, SimulatedProcess process, IActorRef link)
    : PeerConnection
{
    /// <summary>A null frame marks the end of the stream.</summary>
    private readonly Queue<(byte[]? Frame, TimeSpan Ready)> _coming = [];
    private TimeSpan _notBefore;

    /// <summary>The time at which a connection of limited bandwidth has carried all its frames.</summary>
    private TimeSpan _busyUntil;

    private bool _isPlanned, _isShut, _isOver;

    public SimulatedProcess Process => process;

    public ConnectionEndpoint Other { get; private set; } = null!;

    private bool IsSilent => network.IsCut(Other.Process.Machine, process.Machine);

    public static void Join(ConnectionEndpoint one, ConnectionEndpoint other)
    {
        one.Other = other;
        other.Other = one;
    }

    /// <summary>Stops sending. The other side receives the remaining messages and the close, and then closes too.</summary>
    public override void End()
    {
        if (_isShut) return;
        _isShut = true;
        Other.HearEnd();
    }

    public override void Cut()
    {
        Other.LoseSome();
        End();
        network.After(TimeSpan.Zero, process, Finish);
    }

    /// <summary>Breaks the connection in the network, and notifies this side.</summary>
    public void Break()
    {
        LoseSome();
        HearEnd();
    }

    /// <summary>Schedules the next delivery, unless the network is partitioned.</summary>
    public void PlanArrival()
    {
        if (_isPlanned || _isOver || IsSilent || !_coming.TryPeek(out var next)) return;
        _isPlanned = true;
        var at = next.Ready > _notBefore ? next.Ready : _notBefore;
        network.After(at > world.Now ? at - world.Now : TimeSpan.Zero, process, Arrive);
    }

    public override void Send(IWireMessage message)
    {
        if (_isShut) return;
        var frame = WireCodec.EncodeTransient(message);
        using var unmetered = Unmetered.Begin();
        Other.Enqueue(frame.ToArray());
    }

    /// <summary>The last messages may be delayed and arrive after those of a newer connection.</summary>
    private void HearEnd()
    {
        _notBefore = world.Now + network.DrawLinger();
        Enqueue(frame: null);
    }

    private void LoseSome()
    {
        var kept = _coming.Take(network.DrawCount(_coming.Count)).ToList();
        _coming.Clear();
        kept.ForEach(_coming.Enqueue);
    }

    private void Enqueue(byte[]? frame)
    {
        if (_busyUntil < world.Now) _busyUntil = world.Now;
        var bandwidth = Math.Min(process.Machine.Bandwidth, Other.Process.Machine.Bandwidth);
        if (bandwidth > 0 && frame is not null) _busyUntil += TimeSpan.FromSeconds((double)frame.Length / bandwidth);
        _coming.Enqueue((frame, _busyUntil + network.DrawDelay(Other.Process.Machine, process.Machine)));
        PlanArrival();
    }

    /// <summary>Runs as a step of the receiving process, so a paused process receives nothing.</summary>
    private void Arrive()
    {
        _isPlanned = false;
        if (!IsSilent && !_isOver && _coming.TryDequeue(out var next))
        {
            StageMeter.Enter(Stage.Link);
            if (next.Frame is { } frame) link.Tell(ConnectionMessage.Decode(this, frame, pooled: null), ActorRefs.NoSender);
            else Finish();
            StageMeter.Enter(Stage.Other);
        }
        PlanArrival();
    }

    private void Finish()
    {
        if (_isOver) return;
        _isOver = true;
        End();
        network.Connections.Forget(this);
        link.Tell(new ConnectionEvent.Lost(this, "it has ended"), ActorRefs.NoSender);
    }
}
