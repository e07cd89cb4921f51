using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Maintenance;

/// <summary>
/// Triggers a partition's periodic maintenance, spread over time. There is one per partition, on its first reachable primary.
/// Nothing depends on it: replicas also start exchanges, handoffs and reap rounds on their own timers, and a duplicate timer is
/// harmless.
/// <para>Invariants: (1) each tick triggers one task, in rotation: handoff, anti-entropy exchange, reaping; (2) timers that start
/// together do not tick together.</para>
/// </summary>
internal sealed class PartitionTimer : UntypedActor, IWithTimers
{
    private readonly PartitionId _partition;
    private readonly Action<PartitionId>[] _tasks;
    private readonly TimeSpan _interval;
    private readonly TimeSpan _first;
    private int _rotation;

    public PartitionTimer(PartitionId partition, int partitions, MaintenanceTasks tasks, TimeSpan interval)
    {
        _partition = partition;
        _tasks = [tasks.Handoff, tasks.Exchange, tasks.Reap];
        _interval = interval;
        _first = InitialDelay(partition, partitions, interval);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="interval">The time between two tasks. Each task repeats every three intervals.</param>
    public static Props Props(PartitionId partition, int partitions, MaintenanceTasks tasks, TimeSpan interval) =>
        LocalProps.Of(() => new PartitionTimer(partition, partitions, tasks, interval));

    internal static TimeSpan InitialDelay(PartitionId partition, int partitions, TimeSpan interval) =>
        interval * (partition.Value + 1) / partitions;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, _first, _interval);

    protected override void OnReceive(object message)
    {
        // Any other message serves only to create this timer.
        if (message is Tick) _tasks[_rotation++ % _tasks.Length](_partition);
    }

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}

/// <summary>
/// The tasks that a partition timer triggers on its own node. Each call returns immediately and is safe to repeat.
/// </summary>
internal sealed record MaintenanceTasks(Action<PartitionId> Handoff, Action<PartitionId> Exchange, Action<PartitionId> Reap);
