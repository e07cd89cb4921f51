using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Machines;

/// <summary>A simulated machine. It has an address, its own clocks, and one process while it is up.</summary>
internal sealed class SimulatedMachine
{
    private readonly World _world;
    private readonly double _clockRate;
    private int _lives;

    internal SimulatedMachine(World world, string name, int index)
    {
        _world = world;
        Name = name;
        Index = index;
        Host = $"10.0.{(index + 1) >> 8}.{(index + 1) & 255}";
        var random = world.Fork("clock of " + name);
        ClockOffset = random.Between(-world.Options.MaxClockOffset, world.Options.MaxClockOffset);
        _clockRate = 1 + (random.NextDouble() * 2 - 1) * world.Options.MaxClockDrift / 1e6;
        Process = new SimulatedProcess(world, this, ++_lives);
    }

    public string Name { get; }

    public string Host { get; }

    /// <summary>The machine's site, which determines its distance to others; empty if it has none.</summary>
    public string Site { get; init; } = "";

    /// <summary>The offset of the wall clock, excluding drift. Setting it makes the clock jump.</summary>
    public TimeSpan ClockOffset { get; set; }

    /// <summary>The extra time that each later sync of the commit log takes.</summary>
    public TimeSpan SyncDelay { get; set; }

    /// <summary>The extra time that each later run of a disk reader takes.</summary>
    public TimeSpan ReadDelay { get; set; }

    /// <summary>The share of the packets to and from this machine that are lost, and sent again later.</summary>
    public double PacketLoss { get; set; }

    /// <summary>The bytes per second of each direct connection to a machine that has a limit too; 0 for no limit.</summary>
    public long Bandwidth { get; set; }

    public bool IsUp => !Process.IsDead;

    /// <summary>The current or most recent process.</summary>
    public SimulatedProcess Process { get; private set; }

    internal int Index { get; }

    /// <summary>Whether the machine itself is down, so that nothing responds at its address.</summary>
    internal bool IsGone { get; private set; }

    /// <summary>Kills the process. None of its pending steps will run.</summary>
    public void Crash(CrashKind kind)
    {
        if (!IsUp) return;
        _world.TraceFault(Index, kind == CrashKind.Reset ? "crash" : "silent crash");
        Process.Die();
        IsGone = kind == CrashKind.Silent;
        _world.Network.OnDied(Process, kind);
    }

    /// <summary>Suspends the process, as SIGSTOP does.</summary>
    public void Pause()
    {
        if (!IsUp || Process.IsPaused) return;
        _world.TraceFault(Index, "pause");
        Process.Pause();
    }

    /// <summary>Resumes the process. Steps that became due during the pause run now, in order.</summary>
    public void Resume()
    {
        if (!Process.IsPaused) return;
        _world.TraceFault(Index, "resume");
        Process.Resume();
    }

    /// <summary>Starts a new, empty process at the same address.</summary>
    public void Restart()
    {
        if (IsUp) throw new InvalidOperationException($"{Name} is up. Crash it first.");
        _world.TraceFault(Index, "restart");
        IsGone = false;
        Process = new SimulatedProcess(_world, this, ++_lives);
        _world.Network.OnRestarted(this);
    }

    public override string ToString() => Name;

    /// <summary>Converts the world's time to the machine's clock.</summary>
    internal TimeSpan ToLocal(TimeSpan time) => TimeSpan.FromTicks((long)(time.Ticks * _clockRate));

    /// <summary>
    /// Converts a duration on the machine's clock to the world's time. A delay that is out of range never expires.
    /// </summary>
    internal TimeSpan FromLocal(TimeSpan span)
    {
        var ticks = (long)Math.Min(span.Ticks / _clockRate, TimeSpan.MaxValue.Ticks / 4.0);

        // If one tick were rounded down, a timer that is set again for its last tick would keep time from advancing.
        return TimeSpan.FromTicks(span > TimeSpan.Zero ? Math.Max(ticks, 1) : ticks);
    }
}
