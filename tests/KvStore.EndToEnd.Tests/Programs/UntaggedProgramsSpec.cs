namespace KvStore.EndToEnd;

/// <summary>Programs whose scripts use keys without a common tag work on a new cluster, through all of its nodes.</summary>
[Trait("Part", "programs")]
public sealed class UntaggedProgramsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    private static readonly string[][] Commands =
    [
        ["node", Programs.NodeScript("bullmq-defaults.mjs")],
        ["/usr/bin/python3", "-B", QueueLibrary.Source("django_channels.py")],
        ["dotnet", Programs.RedisApplications, "rwlock"],
        ["/usr/bin/python3", "-B", QueueLibrary.Source("rspamd_limit.py")],
    ];

    [Fact]
    public Task BullMQ_Django_Channels_DistributedLock_and_Rspamd_work_with_their_own_key_names() => RunAll(Cluster);

    [Fact]
    [Trait("Run", "Long")]
    public async Task They_also_work_with_the_strong_policy()
    {
        await using var cluster =
            await new RealCluster(3, TestPorts.OffsetOf(nameof(RealClientsSpec))).Create("--policy", "strong");
        await RunAll(cluster);
    }

    private static async Task RunAll(RealCluster cluster)
    {
        string[] ports = [.. Enumerable.Range(1, 3).Select(node => $"{cluster.RespPort(node)}")];
        foreach (var command in Commands)
        {
            var ended = await Programs.Run(command[0], [.. command[1..], .. ports]);
            Assert.True(ended is { ExitCode: 0, Output: "ok" }, $"{command[^1]}: {ended.Output}\n{ended.Errors}");
        }
    }
}
