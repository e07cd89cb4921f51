using KvStore.Simulator.Scenarios;

namespace KvStore.Simulator.Applications;

/// <summary>The faults of other scenarios, while applications use the .NET client, the journal and leases.</summary>
internal static class ApplicationScenarios
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        With("strong", "apps", "during crashes and network partitions"),
        With("strong-pause", "apps-pause", "while nodes pause and resume"),
        With("commands-sick", "apps-sick", "while nodes stall and leaders fail over"),
        With("lines", "apps-connections", "while connections break repeatedly"),
        With("restart", "apps-restart", "while nodes stop gracefully and restart"),
        With("strong-outage", "apps-outage", "while all nodes lose power at once"),
        With("strong-split", "apps-split", "while network partitions repeatedly divide five nodes"),
        With("strong-change", "apps-change", "while a node joins, others crash, and one leaves"),
    ];

    private static Scenario With(string faults, string name, string when)
    {
        var source = Scenario.All.First(one => one.Name == faults);
        return new(name, $"failing .NET applications use keys, the journal and leases {when}", source.Nodes, source.Faults)
        {
            HasApplications = true,
        };
    }
}
