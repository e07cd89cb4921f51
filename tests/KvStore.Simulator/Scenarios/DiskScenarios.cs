using KvStore.Simulator.Disks;

namespace KvStore.Simulator.Scenarios;

/// <summary>Scenarios with <see cref="DiskFaults"/>, for each kind of data.</summary>
internal static class DiskScenarios
{
    private static readonly Scenario Base = new("", "", 3, (world, cluster) => new DiskFaults(world, cluster).Run())
    {
        HasDiskFaults = true, HasStrictQuorums = true,
    };

    public static IReadOnlyList<Scenario> All { get; } =
    [
        Named("disks", "keys and strong keys") with { HasDeletes = true, HasStrongKeys = true },
        Named("disks-commands", "counters") with { HasCommands = true },
        Named("disks-objects", "objects") with { HasObjects = true },
        Named("disks-tables", "tables") with { HasTables = true },
    ];

    private static Scenario Named(string name, string data) => Base with
    {
        Name = name, Description = $"{data} are changed while files are damaged, nodes crash and the network is partitioned",
    };
}
