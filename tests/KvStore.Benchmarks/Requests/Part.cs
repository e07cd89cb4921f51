namespace KvStore.Benchmarks.Requests;

/// <summary>One part of the benchmark, which `--parts` can select.</summary>
internal sealed record Part(string Name, Action<Testbed> Print, bool UsesSharedCluster = false)
{
    public static Part Release { get; } = new("release", ReleasePart.Print, UsesSharedCluster: true);

    public static Part Strong { get; } = new("strong", StrongPart.Print);

    public static Part Clients { get; } = new("clients", ClientsPart.Print);

    /// <summary>In the order in which they run. The parts that add keys to the shared cluster use it last.</summary>
    public static IReadOnlyList<Part> All { get; } =
    [
        Release,
        new("valkey", ValkeyPart.Print, UsesSharedCluster: true),
        new("accounts", AccountsPart.Print, UsesSharedCluster: true),
        new("commands", CommandsPart.Print, UsesSharedCluster: true),
        new("wake-up", WakeUpPart.Print, UsesSharedCluster: true),
        new("pubsub", PubSubPart.Print, UsesSharedCluster: true),
        new("multi", TransactionsPart.Print, UsesSharedCluster: true),
        new("blocked", BlockedClientsPart.Print),
        new("kvrocks", KvrocksPart.Print),
        Strong,
        Clients,
        new("dynamodb", DynamoDbPart.Print),
        new("transactions", DynamoDbPart.PrintTransactions),
        new("idle", IdlePart.Print),
    ];
}
