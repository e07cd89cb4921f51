using Akka.Actor;
using KvStore.Core.Clocks;

namespace KvStore.Node.Clocks;

/// <summary>
/// The time that a node uses for expiry and timestamps: its wall clock, or the cluster's median while that is far off. One for
/// each actor system, like the scheduler that it reads. Updated by the gossip actor alone; read from any thread.
/// </summary>
internal sealed class NodeClock : IExtension
{
    private readonly ITimeProvider _machine;
    private volatile ClusterTime _cluster = ClusterTime.Alone;

    internal NodeClock(ITimeProvider machine) => _machine = machine;

    /// <summary>The current time, in milliseconds since 1970 (UTC).</summary>
    public long Now => _cluster.Correct(Wall, Monotonic);

    /// <summary>How many milliseconds <see cref="Now"/> is ahead of the machine's wall clock.</summary>
    public long Correction
    {
        get
        {
            var wall = Wall;
            return _cluster.Correct(wall, Monotonic) - wall;
        }
    }

    /// <summary>The last comparison with the other nodes' clocks.</summary>
    public ClusterTime Cluster
    {
        get => _cluster;
        internal set => _cluster = value;
    }

    /// <summary>The machine's own wall clock, in milliseconds since 1970 (UTC).</summary>
    internal long Wall => _machine.Now.ToUnixTimeMilliseconds();

    internal TimeSpan Elapsed => _machine.MonotonicClock;

    internal long Monotonic => Elapsed.Ticks / TimeSpan.TicksPerMillisecond;

    public static NodeClock Get(ActorSystem system) => system.WithExtension<NodeClock, NodeClockProvider>();

    public ClockReading Read()
    {
        var cluster = _cluster;
        var wall = Wall;
        var elapsed = Elapsed;
        return new ClockReading(cluster, elapsed, cluster.Correct(wall, elapsed.Ticks / TimeSpan.TicksPerMillisecond));
    }
}

/// <summary>The extension id of <see cref="NodeClock"/>.</summary>
internal sealed class NodeClockProvider : ExtensionIdProvider<NodeClock>
{
    public override NodeClock CreateExtension(ExtendedActorSystem system) => new(system.Scheduler);
}
