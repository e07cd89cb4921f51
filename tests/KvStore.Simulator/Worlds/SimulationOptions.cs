using System.Globalization;

namespace KvStore.Simulator.Worlds;

/// <summary>
/// The parameters of a simulated run. Together with the program they determine every step. They are printed in full on each
/// failure.
/// </summary>
internal sealed record SimulationOptions
{
    public ulong Seed { get; init; } = 1;

    /// <summary>The name of the run in failure messages.</summary>
    public string Scenario { get; init; } = "";

    /// <summary>The command that replays the run; <c>{seed}</c> (as 0x...) and <c>{scenario}</c> are filled in.</summary>
    public string ReplayLine { get; init; } = "SimulationOptions.Draw({seed}, \"{scenario}\")";

    /// <summary>The maximum delay before a non-empty mailbox runs. The seed orders the mailboxes within this window.</summary>
    public TimeSpan DispatchWindow { get; init; } = TimeSpan.FromMicroseconds(20);

    /// <summary>The number of messages that a mailbox handles in one step.</summary>
    public int Throughput { get; init; } = 5;

    /// <summary>A due timer fires up to this much late.</summary>
    public TimeSpan TimerJitter { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>What the wall clocks show at virtual time zero, as a time since <see cref="World.Epoch"/>.</summary>
    public TimeSpan Start { get; init; }

    /// <summary>The wall clock of each machine is off by up to this much, either way.</summary>
    public TimeSpan MaxClockOffset { get; init; }

    /// <summary>The clocks and timers of each machine run too fast or too slow by up to this many parts in a million.</summary>
    public int MaxClockDrift { get; init; }

    /// <summary>The minimum latency of a message.</summary>
    public TimeSpan MinDelay { get; init; } = TimeSpan.FromMicroseconds(50);

    /// <summary>The mean latency of a message. The part above the minimum is exponentially distributed.</summary>
    public TimeSpan MeanDelay { get; init; } = TimeSpan.FromMicroseconds(500);

    /// <summary>The probability that a connection reaches the other side late, so that a newer one overtakes it.</summary>
    public double OvertakeProbability { get; init; }

    /// <summary>The probability that the other side accepts a connection that the connecting side considers failed.</summary>
    public double HalfOpenProbability { get; init; }

    /// <summary>The probability that the last messages of a closed connection arrive after those of a newer one.</summary>
    public double LingerProbability { get; init; }

    /// <summary>The probability that a process accepts no direct connections, like one with another transport.</summary>
    public double NoDirectConnectionsProbability { get; init; }

    /// <summary>The maximum delay of overtaken connections and of last messages.</summary>
    public TimeSpan MaxLateness { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The number of steps after which a run is considered non-terminating.</summary>
    public long MaxSteps { get; init; } = 100_000_000;

    /// <summary>Writes each step of the run when set.</summary>
    public TextWriter? Trace { get; init; }

    internal string Replay => ReplayLine
        .Replace("{seed}", $"0x{Seed.ToString("x16", CultureInfo.InvariantCulture)}", StringComparison.Ordinal)
        .Replace("{scenario}", Scenario, StringComparison.Ordinal);

    /// <summary>Draws options from a seed, varying the quality of the network and of the clocks.</summary>
    public static SimulationOptions Draw(ulong seed, string scenario = "")
    {
        var random = new SimulationRandom(seed).Fork("options");
        double Sometimes(double most) => random.Chance(0.5) ? 0 : random.NextDouble() * most;
        return new SimulationOptions
        {
            Seed = seed,
            Scenario = scenario,
            DispatchWindow = random.Between(TimeSpan.FromMicroseconds(1), TimeSpan.FromMicroseconds(200)),
            Throughput = 1 + random.Next(10),
            TimerJitter = random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(20)),
            MaxClockOffset = random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)),
            MaxClockDrift = random.Next(500),
            MeanDelay = random.Between(TimeSpan.FromMicroseconds(60), TimeSpan.FromMilliseconds(20)),
            OvertakeProbability = Sometimes(0.2),
            HalfOpenProbability = Sometimes(0.1),
            LingerProbability = Sometimes(0.5),
            NoDirectConnectionsProbability = Sometimes(0.5),
        };
    }

    /// <summary>All options that shape the run, in one line.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture,
            $"seed=0x{Seed:x16} scenario={(Scenario.Length == 0 ? "-" : Scenario)} dispatch-window={Us(DispatchWindow)} "
            + $"throughput={Throughput} ")
        + string.Create(
            CultureInfo.InvariantCulture,
            $"timer-jitter={Us(TimerJitter)} clock-offset={Us(MaxClockOffset)} clock-drift={MaxClockDrift}ppm ")
        + string.Create(
            CultureInfo.InvariantCulture, $"delay={Us(MinDelay)}..~{Us(MeanDelay)} overtake={OvertakeProbability:0.###} ")
        + string.Create(CultureInfo.InvariantCulture, $"half-open={HalfOpenProbability:0.###} linger={LingerProbability:0.###} ")
        + string.Create(CultureInfo.InvariantCulture, $"no-lines={NoDirectConnectionsProbability:0.###} ")
        + string.Create(CultureInfo.InvariantCulture, $"max-lateness={Us(MaxLateness)} max-steps={MaxSteps}");

    private static string Us(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMicroseconds:0.#}us");
}
