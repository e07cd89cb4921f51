using KvStore.Core.Causality;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// The parameters of one run. They are drawn from its seed, so the seed determines the run. Printed when a run fails.
/// </summary>
internal sealed record SimOptions
{
    public required int Seed { get; init; }

    public required int Nodes { get; init; }

    public required int Keys { get; init; }

    public required int Clients { get; init; }

    public required int OperationsPerClient { get; init; }

    /// <summary>Whether quorums are strict rather than sloppy. Strict reads must reflect every acknowledged write.</summary>
    public required bool Strict { get; init; }

    public required bool Monotonic { get; init; }

    public required double Loss { get; init; }

    public required double Duplication { get; init; }

    /// <summary>The fraction of messages that are delayed by seconds.</summary>
    public required double Lateness { get; init; }

    public required bool Partitions { get; init; }

    public required bool Crashes { get; init; }

    public required bool Moves { get; init; }

    /// <summary>Whether the ring starts with one node, and its moves are joins and occasional leaves.</summary>
    public bool Grows { get; init; }

    /// <summary>The number of replies, out of three, that reads and writes need.</summary>
    public (int R, int W) Numbers { get; init; } = (2, 2);

    public required bool Damage { get; init; }

    public required double Deletes { get; init; }

    public required double BlindWrites { get; init; }

    /// <summary>The maximum duration of a sync, in milliseconds. A crash can lose records that are not yet synced.</summary>
    public required int SyncMilliseconds { get; init; }

    /// <summary>The maximum duration of a disk read, in milliseconds.</summary>
    public required int LoadMilliseconds { get; init; }

    /// <summary>The maximum time by which other nodes learn of a ring later than the primaries, in milliseconds.</summary>
    public required int RingLag { get; init; }

    /// <summary>Whether a primary can lose its copy of the partition, and detect the loss.</summary>
    public required bool Wipes { get; init; }

    /// <summary>Whether all clients use one key at once, to create contention in one replica.</summary>
    public required bool Hot { get; init; }

    public required ConflictPolicy Policy { get; init; }

    /// <summary>The share of writes that supersede whatever their coordinating replica holds.</summary>
    public required double Overwrites { get; init; }

    /// <summary>The share of writes that expire, some seconds later.</summary>
    public required double Expiries { get; init; }

    /// <summary>The maximum difference between the nodes' wall clocks, in milliseconds.</summary>
    public required int ClockSkew { get; init; }

    /// <summary>Whether writes run at elected leaders wherever their quorum allows it.</summary>
    public required bool Terms { get; init; }

    /// <summary>The share of proposals during which their leader fails or is suspected.</summary>
    public required double Failovers { get; init; }

    /// <summary>Whether every node runs a reap pass about once a second during the faults, and delivers hints often.</summary>
    public bool ReapsOften { get; init; }

    public static SimOptions Draw(int seed)
    {
        var random = new Random(seed);
        bool Chance(double p) => random.NextDouble() < p;
        return new SimOptions
        {
            Seed = seed,
            Nodes = random.Next(3, 10),
            Keys = random.Next(1, 4),
            Clients = random.Next(1, 5),
            OperationsPerClient = random.Next(4, 14),
            Strict = Chance(0.6),
            Monotonic = Chance(0.3),
            Loss = Chance(0.5) ? random.NextDouble() * 0.15 : 0,
            Duplication = Chance(0.5) ? random.NextDouble() * 0.2 : 0,
            Lateness = Chance(0.5) ? random.NextDouble() * 0.1 : 0,
            Partitions = Chance(0.5),
            Crashes = Chance(0.5),
            Moves = Chance(0.4),
            Damage = Chance(0.2),
            Deletes = Chance(0.6) ? random.NextDouble() * 0.5 : 0,
            BlindWrites = Chance(0.5) ? random.NextDouble() * 0.4 : 0,
            SyncMilliseconds = Chance(0.3) ? 400 : 10,
            Hot = Chance(0.3),
            LoadMilliseconds = Chance(0.3) ? 200 : Chance(0.15) ? 3_000 : 3,
            RingLag = Chance(0.4) ? 30_000 : 2_000,
            Wipes = Chance(0.2),
            Policy = Chance(0.15) ? ConflictPolicy.LastWriterWins : ConflictPolicy.Siblings,
            Overwrites = Chance(0.25) ? random.NextDouble() * 0.5 : 0,
            Expiries = Chance(0.25) ? random.NextDouble() * 0.5 : 0,
            ClockSkew = Chance(0.3) ? 3_000 : 0,
            // Without the first draw, the seeds that tests name would give other options.
            Terms = Chance(1) && Chance(0.7),
            Failovers = Chance(0.7) ? random.NextDouble() * 0.5 : 0,
        };
    }
}
