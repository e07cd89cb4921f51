using System.Globalization;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Network;
using KvStore.Transport.Loop;

namespace KvStore.Simulator.Worlds;

/// <summary>
/// Runs many actor systems deterministically on one thread, with virtual time, an in-memory network, and one queue of steps whose
/// order comes from a seed. The same options and program produce the same steps on any machine.
/// <para>Threading: owned by a test or the simulator. One run at a time per process.</para>
/// Invariants: (1) virtual time never goes back, and advances only between steps; (2) a step, and all work that it queues to the
/// thread pool, completes before the next step begins; (3) any access from another thread, and any exception that escapes a step,
/// fails the run; (4) all randomness comes from the seed.
/// </summary>
internal sealed class World : IDisposable
{
    /// <summary>The wall-clock time at virtual time zero, on a machine without clock offset.</summary>
    public static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly StepQueue _queue = new();
    private readonly SimulationTrace _trace;
    private readonly SimulationRandom _root;
    private readonly SimulationRandom _timing;
    private readonly List<SimulatedMachine> _machines = [];
    private string? _foreign;

    public World(SimulationOptions options)
    {
        Options = options;
        _root = new SimulationRandom(options.Seed);
        Random = Fork("scenario");
        _timing = Fork("timing");
        _trace = new SimulationTrace(options.Trace);
        Network = new SimulatedNetwork(this);
    }

    public SimulationOptions Options { get; }

    /// <summary>Virtual time since the start.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The generator for the scenario's own choices. Drawing from it affects no other generator.</summary>
    public SimulationRandom Random { get; }

    public SimulatedNetwork Network { get; }

    public IReadOnlyList<SimulatedMachine> Machines => _machines;

    /// <summary>A hash of all steps so far. Runs with equal hashes almost certainly took the same steps.</summary>
    public ulong TraceHash => _trace.Hash;

    public long Steps => _trace.Steps;

    /// <summary>Adds a machine with an address of its own, 10.0.0.1 and so on.</summary>
    public SimulatedMachine AddMachine(string name, string site = "")
    {
        var machine = new SimulatedMachine(this, name, _machines.Count) { Site = site };
        _machines.Add(machine);
        return machine;
    }

    /// <summary>Runs until the scenario's task is complete.</summary>
    /// <exception cref="SimulationException">The scenario failed, or waits for something that will never come.</exception>
    public void Run(Func<Task> scenario)
    {
        Task? task = null;
        try
        {
            SimulationThread.TakeSteps(() =>
            {
                if (task is null)
                {
                    AkkaRandomness.Seed(Options.Seed);
                    task = scenario();
                }
                if (task.IsCompleted) return false;
                return TakeStep()
                    ? true
                    : throw Failed("the scenario waits for something that will never come: no step is left to take");
            });
            task!.GetAwaiter().GetResult();
        }
        catch (Exception cause) when (cause is not SimulationException)
        {
            throw Failed($"{cause.GetType().Name}: {cause.Message}", cause);
        }
    }

    /// <summary>Completes after <paramref name="time"/> of virtual time, for scenarios.</summary>
    public Task Delay(TimeSpan time)
    {
        var done = new TaskCompletionSource();
        Add(new Step(StepKind.Scenario, null, "scenario", done.SetResult), time, _timing.NextUInt64());
        return done.Task;
    }

    /// <summary>Creates an exception with everything needed to replay the run.</summary>
    public SimulationException Failed(string what, Exception? cause = null) => new(
        string.Create(CultureInfo.InvariantCulture, $"{what}\n  at {Now} of virtual time, step {Steps}, trace {TraceHash:x16}\n")
        + $"  options: {Options}\n  replay:  {Options.Replay}", cause);

    /// <summary>Ends every process.</summary>
    public void Dispose()
    {
        foreach (var machine in _machines) machine.Process.Die();
    }

    /// <summary>Returns a generator for one purpose that is independent of earlier draws.</summary>
    internal SimulationRandom Fork(string purpose) => _root.Fork(purpose);

    internal void Add(Step step, TimeSpan delay, ulong drawn)
    {
        if (!SimulationThread.IsCurrent)
        {
            Interlocked.CompareExchange(ref _foreign,
                $"thread {Environment.CurrentManagedThreadId} is not the simulation's and has touched it:\n"
                + $"{Environment.StackTrace}",
                null);
            return;
        }
        step.Time = Now + delay;
        _queue.Add(step, drawn);
    }

    internal void TraceMessage(int machine, string actor, Type message) => _trace.Message(Now, machine, actor, message);

    internal void TraceWrite(int machine, string path, ReadOnlySpan<byte> bytes) => _trace.Write(Now, machine, path, bytes);

    /// <param name="machine">The machine's index; negative for a network fault.</param>
    /// <param name="what">The description of the fault.</param>
    internal void TraceFault(int machine, string what) => _trace.Step(Now, machine, StepKind.Fault, what);

    /// <summary>Always positive, so that time advances even if actors exchange messages forever.</summary>
    internal TimeSpan DispatchDelay(ulong drawn) =>
        TimeSpan.FromTicks(1 + (long)Math.BigMul(drawn, (ulong)Options.DispatchWindow.Ticks, out _));

    internal TimeSpan DrawTimerJitter() => _timing.Between(TimeSpan.Zero, Options.TimerJitter);

    private bool TakeStep()
    {
        if (Volatile.Read(ref _foreign) is { } foreign) throw Failed(foreign);
        if (_queue.Take() is not { } step) return false;
        if (step.Time > Now) Now = step.Time;
        if (step.Process is { IsDead: true }) return true;
        if (step.Process is { IsPaused: true } paused)
        {
            paused.Park(step);
            return true;
        }
        _trace.Step(Now, step.Process?.Machine.Index ?? -1, step.Kind, step.Name);
        if (Steps > Options.MaxSteps) throw Failed($"the run has no end: more than {Options.MaxSteps} steps");
        step.Run();
        StageMeter.Enter(Stage.Other);
        return true;
    }
}
