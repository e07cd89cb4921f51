using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Simulator.Runtime;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Machines;

/// <summary>
/// A process on a simulated machine, from start to crash. It hosts one actor system.
/// Invariants: (1) no step runs after it dies; (2) while it is paused, its steps are queued in order.
/// </summary>
internal sealed class SimulatedProcess
{
    /// <summary>
    /// Akka.NET creates a scheduler from settings alone, so the scheduler looks up its process here by a number in the settings.
    /// </summary>
    private static readonly ConcurrentDictionary<int, SimulatedProcess> BeingStarted = new();
    private static int _starts;

    private readonly World _world;
    private readonly Queue<Step> _waiting = [];
    private readonly ulong _identity;

    internal SimulatedProcess(World world, SimulatedMachine machine, int life)
    {
        _world = world;
        Machine = machine;
        Random = world.Fork($"{machine.Name}/{life}");
        _identity = Random.NextUInt64();
    }

    public SimulatedMachine Machine { get; }

    /// <summary>The source of the process's own random choices.</summary>
    public SimulationRandom Random { get; }

    public bool IsDead { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>Time since the world's start, by the machine's own clock.</summary>
    public TimeSpan Monotonic => Machine.ToLocal(_world.Now);

    public DateTimeOffset UtcNow => World.Epoch + _world.Options.Start + Machine.ClockOffset + Monotonic;

    /// <summary>The process's actor system; null before <see cref="Start"/>.</summary>
    public ActorSystem? System { get; private set; }

    /// <summary>Sees each message before its actor handles it.</summary>
    public Action<object>? Observer { get; set; }

    /// <summary>Whether the process accepts connections, which it does only while its actor system runs.</summary>
    internal bool Listens => !IsDead && System is { WhenTerminated.IsCompleted: false };

    /// <summary>Starts an actor system whose scheduler, executors and mailboxes are the simulation's.</summary>
    public ActorSystem Start(string name, Config config)
    {
        var number = Interlocked.Increment(ref _starts);
        BeingStarted[number] = this;
        try
        {
            System = ActorSystem.Create(name, RuntimeSettings.For(number, _world.Options.Throughput).WithFallback(config));
            SeededWriterIds.Install(System, _world.Fork($"writers/{_identity}"));
            return System;
        }
        finally
        {
            BeingStarted.TryRemove(number, out _);
        }
    }

    /// <summary>Schedules a step of this process after a delay on the machine's clock.</summary>
    public void After(TimeSpan delay, Action action) => After(delay, action, isCancelled: null);

    internal static SimulatedProcess Starting(int number) => BeingStarted[number];

    internal void After(TimeSpan delay, Action action, Func<bool>? isCancelled) => _world.Add(
        new Step(StepKind.Timer, this, "timer", action) { IsCancelled = isCancelled },
        Machine.FromLocal(delay) + _world.DrawTimerJitter(), drawn: 0);

    /// <summary>
    /// Schedules a step as soon as possible. The random number determines its delay and its order among other steps.
    /// </summary>
    internal void Soon(string name, ulong drawn, Action run) =>
        _world.Add(new Step(StepKind.Mailbox, this, name, run), _world.DispatchDelay(drawn), drawn);

    /// <summary>Returns a number for an actor of this process that does not depend on earlier events.</summary>
    internal ulong Identify(string path) => _identity ^ SimulationTrace.HashOf(path);

    internal void OnHandling(string actor, object message)
    {
        if (IsDead) return;
        _world.TraceMessage(Machine.Index, actor, message.GetType());
        Observer?.Invoke(message);
    }

    internal void Park(Step waiting) => _waiting.Enqueue(waiting);

    internal void Pause() => IsPaused = true;

    internal void Resume()
    {
        IsPaused = false;
        var delay = TimeSpan.Zero;
        while (_waiting.TryDequeue(out var step)) _world.Add(step, delay += TimeSpan.FromTicks(1), drawn: 0);
    }

    internal void Die()
    {
        IsDead = true;
        _waiting.Clear();
    }
}
