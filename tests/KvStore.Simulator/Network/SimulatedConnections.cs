using Akka.Actor;
using KvStore.Node.Links;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Network;

/// <summary>
/// All direct connections between links, and the actors registered to accept them. Some processes accept none, like an actor
/// system with another transport.
/// </summary>
internal sealed class SimulatedConnections(World world, SimulatedNetwork network)
{
    private readonly Dictionary<(SimulatedProcess Process, string Name), IActorRef> _names = [];
    private readonly HashSet<SimulatedProcess> _without = [];

    /// <summary>The endpoints whose link has not been notified of the close.</summary>
    private readonly List<ConnectionEndpoint> _ends = [];

    public void OnStarted(SimulatedProcess process)
    {
        if (network.RefusesDirectConnections()) _without.Add(process);
    }

    /// <summary>Makes a process accept no direct connections. Call it before the process starts.</summary>
    public void Refuse(SimulatedProcess process) => _without.Add(process);

    public bool Takes(SimulatedProcess process) => !_without.Contains(process);

    public void Answer(SimulatedProcess process, string name, IActorRef link) => _names[(process, name)] = link;

    public void Leave(SimulatedProcess process, string name) => _names.Remove((process, name));

    public IActorRef? Named(SimulatedProcess process, string name) => _names.GetValueOrDefault((process, name));

    /// <summary>Creates a connection between two processes that is established on both sides.</summary>
    public (ConnectionEndpoint Caller, ConnectionEndpoint Called) Open(
        SimulatedProcess from, IActorRef caller, SimulatedProcess to, IActorRef called)
    {
        var one = new ConnectionEndpoint(world, network, from, caller);
        var other = new ConnectionEndpoint(world, network, to, called);
        ConnectionEndpoint.Join(one, other);
        _ends.AddRange([one, other]);
        return (one, other);
    }

    /// <summary>Breaks every connection, as a middlebox does when it loses its state.</summary>
    public void BreakAll() => Each(end => end.Break());

    public void Break(SimulatedProcess one, SimulatedProcess other) => Each(end =>
    {
        if (end.Process != one || end.Other.Process != other) return;
        end.Break();
        end.Other.Break();
    });

    public void Forget(ConnectionEndpoint end) => _ends.Remove(end);

    public void OnConnectionChanged() => Each(end => end.PlanArrival());

    /// <summary>The kernel resets the connections of a dead process, unless the whole machine is gone.</summary>
    public void OnDied(SimulatedProcess dead, CrashKind kind)
    {
        if (kind != CrashKind.Silent) Each(end => end.Other.Break(), dead);
    }

    /// <summary>A restarted machine has no record of its earlier connections.</summary>
    public void OnRestarted(SimulatedMachine machine) => Each(end =>
    {
        if (end.Process.IsDead && end.Process.Machine == machine) end.Other.Break();
    });

    private void Each(Action<ConnectionEndpoint> tell, SimulatedProcess? of = null)
    {
        foreach (var end in _ends.ToArray())
            if (of is null || end.Process == of) tell(end);
    }
}
