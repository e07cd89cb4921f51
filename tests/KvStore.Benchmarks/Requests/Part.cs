namespace KvStore.Benchmarks.Requests;

/// <summary>One part of the benchmark, which `--parts` can select.</summary>
internal sealed record Part(string Name, Action<Testbed> Print, bool UsesSharedCluster = false, bool UsesLastRelease = false)
{
    /// <summary>In the order in which they run. The parts that add keys to the shared cluster use it last.</summary>
    public static IReadOnlyList<Part> All { get; } =
    [
        new("release", ReleasePart.Print, UsesSharedCluster: true, UsesLastRelease: true),
        new("peers", PeersPart.Print, UsesSharedCluster: true),
        new("accounts", AccountsPart.Print, UsesSharedCluster: true),
        new("commands", CommandsPart.Print, UsesSharedCluster: true),
        new("wake-up", WakeUpPart.Print, UsesSharedCluster: true),
        new("pubsub", PubSubPart.Print, UsesSharedCluster: true),
        new("multi", TransactionsPart.Print, UsesSharedCluster: true),
        new("redis-benchmark", RedisBenchmarkPart.Print, UsesSharedCluster: true, UsesLastRelease: true),
        new("values", ValuesPart.Print, UsesSharedCluster: true),
        new("collections", CollectionsPart.Print, UsesSharedCluster: true),
        new("pipelines", PipelinesPart.Print, UsesLastRelease: true),
        new("blocked", BlockedClientsPart.Print),
        new("bullmq", BullMqPart.Print),
        new("kvrocks", KvrocksPart.Print),
        new("strong", StrongPart.Print),
        new("strong-release", StrongPart.PrintBesideRelease, UsesLastRelease: true),
        new("summary", SummaryPart.Print, UsesLastRelease: true),
        new("events", Journals.EventsPart.Print),
        new("dynamodb", DynamoDbPart.Print),
        new("transactions", DynamoDbPart.PrintTransactions),
        new("dotnet", TypedClientPart.Print),
        new("follower", FollowerPart.Print, UsesLastRelease: true),
        new("feed", FeedPart.Print),
        new("archive", ArchivePart.Print),
        new("idle", IdlePart.Print),
    ];
}
