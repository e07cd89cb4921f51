using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Overload;

/// <summary>More large writes arrive than the links or disks can carry at once.</summary>
[Trait("Run", "Release")]
public sealed class LargeValueBurstSpec
{
    [Fact]
    public void Large_writes_wait_at_their_port_instead_of_timing_out()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 500_000,
            Clients = 24,
            Bandwidth = 1_000_000,
            BudgetMiB = 4096,
        });

        Assert.Empty(result.Failures);
        Assert.Equal(0, result.BystanderFailures);
    }

    /// <summary>Each node receives about 20 writes, and does not start them all at once.</summary>
    [Fact]
    public void A_short_burst_of_large_writes_is_paced()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 500_000,
            Clients = 60,
            Ports = 3,
            Bandwidth = 20_000_000,
            BudgetMiB = 4096,
        });

        Assert.Empty(result.Failures);
        Assert.InRange(result.PeakLoad, 1, 17);
    }

    /// <summary>Their partitions need elections first, and any wait at the port would leave them too little time.</summary>
    [Fact]
    public void Large_dotnet_writes_do_not_spend_their_deadlines_at_the_port()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SET k# VALUE",
            ValueBytes = 500_000,
            IsDotnet = true,
            RequestsPerClient = 36,
            Bandwidth = 2_000_000,
            BudgetMiB = 4096,
        });

        Assert.Empty(result.Failures);
    }

    /// <summary>The first seven start before any has queued, so they have the ordinary timeout.</summary>
    [Fact]
    public void Large_writes_that_have_queued_may_take_longer_than_the_timeout()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "APPEND k# VALUE",
            ValueBytes = 300_000,
            Clients = 16,
            SyncMilliseconds = 3000,
        });

        Assert.InRange(result.CountOf(BurstResult.Done), 16 - 7, 16);
    }

    /// <summary>In some of these runs, an attempt that has timed out fails while its repetition runs.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(9)]
    [InlineData(10)]
    [InlineData(14)]
    public void Large_commands_that_time_out_in_a_burst_still_succeed(ulong seed)
    {
        var result = BurstRun.Simulate(new Burst
        {
            Seed = seed,
            Command = "APPEND k# VALUE",
            ValueBytes = 300_000,
            Bucket = RedisCluster.Strong,
            Clients = 12,
            SyncMilliseconds = 2000,
        });

        Assert.Empty(result.Failures);
    }

    [Fact]
    public void Most_large_commands_that_a_full_node_refuses_succeed_later()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "APPEND k# VALUE",
            ValueBytes = 100_000,
            Clients = 40,
            SyncMilliseconds = 50,
            Settings = "kv-store.limits.requests-in-flight = 16",
        });

        Assert.InRange(result.CountOf(BurstResult.Done), 30, 40);
    }

    [Fact]
    public void Small_commands_on_large_values_do_not_time_out()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "APPEND k# x",
            Preparation = "SETRANGE k# 900000 x",
            Clients = 48,
            Ports = 3,
            Bandwidth = 2_000_000,
        });

        Assert.Empty(result.Failures);
    }

    [Fact]
    public void Small_commands_that_create_large_values_do_not_time_out()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "SETRANGE k# 1100000 x",
            Clients = 18,
            Bandwidth = 1_000_000,
            BudgetMiB = 4096,
        });

        Assert.Empty(result.Failures);
    }

    /// <summary>The log's second batch begins after one sync, and would end after the timeout.</summary>
    [Fact]
    public void A_large_write_that_starts_late_gets_a_new_timeout()
    {
        var result = BurstRun.Simulate(new Burst
        {
            Command = "APPEND {a}# x",
            Preparation = "SETRANGE {a}# 300000 x",
            Bucket = RedisCluster.Strong,
            Clients = 12,
            SyncMilliseconds = 2600,
        });

        Assert.Empty(result.Failures);
    }
}
