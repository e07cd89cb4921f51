using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Overload;

/// <summary>Requests arrive that together need more memory than a node's budget gives them.</summary>
[Trait("Run", "Release")]
public sealed class BurstMemorySpec
{
    /// <summary>The share of each stage of requests, with budgets of 512 and 384 MiB.</summary>
    private const int ShareMiB = 20, SmallShareMiB = 12;

    [Fact]
    public void One_connection_holds_at_most_128_MiB()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 1_000_000,
            RequestsPerClient = 48,
            SyncMilliseconds = 200,
            BudgetMiB = 8192,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, 128);
    }

    /// <summary>Admission does not count stalled commands. Each holds 4 KiB.</summary>
    [Fact]
    public void One_connection_has_at_most_1024_unfinished_commands()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# 1",
            RequestsPerClient = 3000,
            SyncMilliseconds = 4000,
            BudgetMiB = 4096,
        });

        Assert.InRange(result.PeakMiB, 1, 4);
    }

    [Fact]
    public void Large_writes_of_many_connections_stay_within_the_share()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 500_000,
            Clients = 40,
            SyncMilliseconds = 50,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, ShareMiB);
    }

    [Fact]
    public void Large_Redis_reads_wait_for_memory_instead_of_failing()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "GET k#",
            Preparation = "SETRANGE k# 1000000 x",
            Keys = 4,
            Clients = 100,
            Bandwidth = 8_000_000,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, ShareMiB);
    }

    [Fact]
    public void Large_dotnet_reads_wait_for_memory_instead_of_failing()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "GET k#",
            Preparation = "SETRANGE k# 2000000 x",
            Keys = 6,
            IsDotnet = true,
            RequestsPerClient = 60,
            Bandwidth = 20_000_000,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, ShareMiB);
    }

    /// <summary>A leader looks up only the first key. The scripts use the stages of ports, reads and commands.</summary>
    [Fact]
    public void The_values_that_commands_read_stay_within_their_share()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "EVAL_RO return(redis.call('STRLEN',KEYS[2])) 2 {#}a {#}b",
            Preparation = "SETRANGE {#}b 2000000 x",
            Clients = 36,
            Ports = 3,
            Bandwidth = 8_000_000,
            BudgetMiB = 384,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, 3 * SmallShareMiB);
    }

    /// <summary>They use the stages of ports and commands.</summary>
    [Fact]
    public void The_values_that_commands_create_stay_within_their_share()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SETRANGE k# 250000 x",
            Clients = 150,
            Ports = 3,
            SyncMilliseconds = 300,
            BudgetMiB = 384,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakMiB, 1, 2 * SmallShareMiB);
    }

    [Fact]
    public void Large_strong_commands_do_not_pile_up_in_the_logs()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SETRANGE k# 300000 x",
            Bucket = RedisCluster.Strong,
            Clients = 20,
            RequestsPerClient = 6,
            Ports = 3,
            SyncMilliseconds = 200,
            BudgetMiB = 384,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakLogBacklogMiB, 1, SmallShareMiB);
    }
}
