using Akka.Actor;
using KvStore.Node.Actors;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Network;

/// <summary>The network between all machines, and the faults that can be injected into it.</summary>
internal sealed class SimulatedNetwork
{
    /// <summary>Linux's minimum TCP retransmission timeout.</summary>
    private static readonly TimeSpan RetransmitAfter = TimeSpan.FromMilliseconds(200);

    private readonly World _world;
    private readonly SimulationRandom _random;
    private readonly HashSet<(SimulatedMachine From, SimulatedMachine To)> _cut = [];
    private readonly Dictionary<(string From, string To), (TimeSpan Delay, TimeSpan Jitter)> _distances = [];

    /// <summary>The open connections, in order of creation.</summary>
    private readonly List<Connection> _connections = [];

    internal SimulatedNetwork(World world)
    {
        _world = world;
        _random = world.Fork("network");
        Connections = new SimulatedConnections(world, this);
    }

    /// <summary>The extra latency of each later message, in each direction.</summary>
    public TimeSpan ExtraDelay { get; set; }

    /// <summary>Whether new connections can be late, as <see cref="SimulationOptions.OvertakeProbability"/> says.</summary>
    public bool DelaysConnections { get; set; } = true;

    internal SimulatedConnections Connections { get; }

    /// <summary>
    /// Sets the distance between two sites. Each later message takes half the round trip, and up to the jitter more.
    /// </summary>
    public void SetDistance(string site, string other, TimeSpan roundTrip, TimeSpan jitter = default) =>
        _distances[(site, other)] = _distances[(other, site)] = (roundTrip / 2, jitter);

    /// <summary>Cuts a machine off from all others.</summary>
    public void Isolate(SimulatedMachine machine) => Partition([machine], _world.Machines.Where(other => other != machine));

    /// <summary>Blocks all traffic between the two sides, in both directions.</summary>
    public void Partition(IEnumerable<SimulatedMachine> side, IEnumerable<SimulatedMachine> others)
    {
        _world.TraceFault(-1, "partition");
        foreach (var (one, other) in from one in side from other in others select (one, other))
        {
            _cut.Add((one, other));
            _cut.Add((other, one));
        }
        Each(connection => connection.OnConnectionChanged());
    }

    /// <summary>Blocks the traffic from one machine to others, but not the reverse.</summary>
    public void CutOneWay(SimulatedMachine from, IEnumerable<SimulatedMachine> others)
    {
        _world.TraceFault(from.Index, "one-way cut");
        _cut.UnionWith(others.Where(other => other != from).Select(other => (from, other)));
        Each(connection => connection.OnConnectionChanged());
    }

    /// <summary>Breaks all connections and loses the messages in flight. The machines can reconnect.</summary>
    public void BreakConnections()
    {
        _world.TraceFault(-1, "lines break");
        Connections.BreakAll();
    }

    /// <summary>Like <see cref="BreakConnections()"/>, between two machines only.</summary>
    public void BreakConnections(SimulatedMachine one, SimulatedMachine other)
    {
        _world.TraceFault(one.Index, "connections break");
        Connections.Break(one.Process, other.Process);
    }

    /// <summary>Heals every network partition.</summary>
    public void HealAll()
    {
        _world.TraceFault(-1, "heal");
        _cut.Clear();
        Each(connection => connection.OnConnectionChanged());
        Connections.OnConnectionChanged();
    }

    /// <summary>Returns the route from a process's actor system to the other actor systems.</summary>
    internal IPeerNetwork RouteOf(SimulatedProcess process, int port)
    {
        Connections.OnStarted(process);
        return new SimulatedPeers(this, process, port);
    }

    internal void OpenConnection(SimulatedProcess from, Address to, string name, IActorRef link) =>
        new ConnectAttempt(this, from, _world.Machines.FirstOrDefault(machine => machine.Host == to.Host), name, link).Start();

    internal void Send(SimulatedPeers from, Address to, Frame frame)
    {
        if (from.Process.IsDead || _world.Machines.FirstOrDefault(machine => machine.Host == to.Host) is not { } target) return;
        var connection = _connections.Find(open => open.From == from.Process && open.Target == target);
        if (connection is null)
        {
            connection = new Connection(_world, this, from, target);
            _connections.Add(connection);
            connection.OpenConnection();
        }
        connection.Send(frame);
    }

    /// <summary>Returns the open connections between a process and an address, whichever side opened them.</summary>
    internal IEnumerable<Connection> With(SimulatedProcess process, Address other) =>
        _connections
            .Where(open =>
                (open.From == process && open.Target.Host == other.Host)
                || (open.To == process && open.From.Machine.Host == other.Host))
            .Where(open => open.To is not null);

    internal void OnDied(SimulatedProcess dead, CrashKind kind)
    {
        Each(connection => connection.OnDied(dead, kind));
        Connections.OnDied(dead, kind);
    }

    internal void OnRestarted(SimulatedMachine machine)
    {
        Each(connection => connection.OnRestarted(machine));
        Connections.OnRestarted(machine);
    }

    internal bool IsCut(SimulatedMachine from, SimulatedMachine to) => _cut.Contains((from, to));

    internal void Forget(Connection connection) => _connections.Remove(connection);

    /// <summary>Draws the delay of a packet that is not lost.</summary>
    internal TimeSpan DrawTransit(SimulatedMachine from, SimulatedMachine? to) =>
        ExtraDelay + _world.Options.MinDelay + DrawDistance(from.Site, to?.Site ?? "")
        + (_world.Options.MeanDelay > _world.Options.MinDelay
            ? _random.Exponential(_world.Options.MeanDelay - _world.Options.MinDelay)
            : TimeSpan.Zero);

    internal TimeSpan DrawRoundTrip(SimulatedMachine from, SimulatedMachine? to) => DrawTransit(from, to) + DrawTransit(from, to);

    /// <summary>Draws the delay of a message, including its retransmissions if either machine loses packets.</summary>
    internal TimeSpan DrawDelay(SimulatedMachine from, SimulatedMachine to)
    {
        var delay = DrawTransit(from, to);
        var loss = Math.Max(from.PacketLoss, to.PacketLoss);
        for (var timeout = RetransmitAfter; loss > 0 && _random.Chance(loss); timeout *= 2) delay += timeout;
        return delay;
    }

    /// <summary>Draws the length of a prefix, from zero up to and including the given count.</summary>
    internal int DrawCount(int of) => _random.Next(of + 1);

    internal bool RefusesDirectConnections() => _random.Chance(_world.Options.NoDirectConnectionsProbability);

    internal bool IsHalfOpen() => _random.Chance(_world.Options.HalfOpenProbability);

    internal TimeSpan DrawOvertaking() =>
        DelaysConnections && _random.Chance(_world.Options.OvertakeProbability) ? DrawLateness() : TimeSpan.Zero;

    internal TimeSpan DrawLateness() => _random.Between(TimeSpan.Zero, _world.Options.MaxLateness);

    internal TimeSpan DrawLinger() => _random.Chance(_world.Options.LingerProbability) ? DrawLateness() : TimeSpan.Zero;

    /// <summary>Schedules a step of the network, or of the process at one end of a connection.</summary>
    internal void After(TimeSpan delay, Action action) => After(delay, process: null, action);

    internal void After(TimeSpan delay, SimulatedProcess? process, Action action) =>
        _world.Add(new Step(StepKind.Wire, process, "wire", action), delay, _random.NextUInt64());

    private TimeSpan DrawDistance(string from, string to) => _distances.TryGetValue((from, to), out var distance)
        ? _random.Between(distance.Delay, distance.Delay + distance.Jitter)
        : TimeSpan.Zero;

    private void Each(Action<Connection> tell)
    {
        foreach (var connection in _connections.ToArray()) tell(connection);
    }
}
