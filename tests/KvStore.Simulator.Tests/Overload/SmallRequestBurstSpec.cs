using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Overload;

/// <summary>More small requests arrive than the cluster can finish in time.</summary>
[Trait("Run", "Release")]
public sealed class SmallRequestBurstSpec
{
    private const int Limit = 32;

    private static readonly string LowLimit = $"kv-store.limits.requests-in-flight = {Limit}";

    [Fact]
    public void Deep_pipelines_neither_time_out_nor_starve_another_client()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 1000,
            Clients = 40,
            RequestsPerClient = 128,
            Bandwidth = 500_000,
            BudgetMiB = 4096,
        });

        Assert.Empty(result.Failures);
        Assert.Equal(0, result.BystanderFailures);
        Assert.InRange(result.BystanderDelay.TotalSeconds, 0, 2);
    }

    /// <summary>Most of the flood is refused. A write whose attempt times out can still have an unknown outcome.</summary>
    [Fact]
    public void A_flood_of_dotnet_writes_does_not_starve_another_client()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 1000,
            IsDotnet = true,
            Clients = 2,
            RequestsPerClient = 3000,
            Bandwidth = 500_000,
        });

        Assert.InRange(result.CountOf(BurstResult.Done), 1000, 6000);
        Assert.Equal(0, result.BystanderFailures);
        Assert.InRange(result.BystanderDelay.TotalSeconds, 0, 3);
    }

    [Fact]
    public void Reads_beyond_the_configured_limit_are_refused()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "GET k#",
            RequestsPerClient = 200,
            PauseMilliseconds = 500,
            Settings = LowLimit,
        });

        Assert.InRange(result.CountOf(BurstResult.Done), 1, Limit);
        Assert.Equal(["BUSY"], result.Failures);
    }

    [Fact]
    public void Commands_beyond_the_configured_limit_are_refused()
    {
        var result = BurstRun.Simulate(new Burst
        {
            // The port knows this key's leader. With another key, the limit on writes that await elections would apply first.
            Command = "INCR bystander0",
            Clients = 200,
            SyncMilliseconds = 300,
            Settings = LowLimit,
        });

        Assert.InRange(result.CountOf(BurstResult.Done), 1, Limit);
        Assert.Equal(["BUSY"], result.Failures);
    }

    [Fact]
    public void Writes_that_await_elections_leave_room_for_other_partitions()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# 1",
            RequestsPerClient = 200,
            SyncMilliseconds = 300,
            Settings = LowLimit,
        });

        Assert.Equal(["BUSY"], result.Failures);
        Assert.Equal(0, result.BystanderFailures);
    }

    [Fact]
    public void A_stalled_partition_refuses_most_writes_with_a_known_outcome()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET {a}# 1",
            Bucket = RedisCluster.Strong,
            Clients = 4096,
            SyncMilliseconds = 4000,
        });

        Assert.InRange(result.CountOf("BUSY"), 2048, 4096);
    }

    /// <summary>Their runs take turns, so they stay below the partition's limit, and the later ones find no leader.</summary>
    [Fact]
    public void A_stalled_partition_refuses_most_pipelined_writes_with_a_known_outcome()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET {a}# 1",
            Bucket = RedisCluster.Strong,
            Clients = 8,
            RequestsPerClient = 512,
            SyncMilliseconds = 4000,
        });

        Assert.InRange(result.CountOf("BUSY") + result.CountOf("TRYAGAIN"), 2048, 4096);
    }
}
