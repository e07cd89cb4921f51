using System.Text;
using KvStore.Core.Placement;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>A script runs beside its connection's other commands only if it cannot use an undeclared key.</summary>
public sealed class PipelinedScriptsSpec
{
    /// <summary>This many transactions on one key finish well after a script that starts with them.</summary>
    private const int Slow = 6;

    private const int Commands = 8;

    private const string Proven = "return(redis.call('INCR',KEYS[1]))";

    /// <summary>It has the same effect, so that only its place in the pipeline can make it slower.</summary>
    private const string Unproven = "return(redis.call('INCR',KEYS[1]..''))";

    private static readonly TimeSpan Sync = Second / 50;

    [Theory]
    [InlineData("EVAL return{redis.call('GET',redis.call('LINDEX',KEYS[1],0))} 1 {own}names")]
    [InlineData("SORT {own}names BY nosort GET *")]
    public void A_command_that_leaves_its_tag_for_the_first_time_follows_the_earlier_ones(
        string readNamedKey) => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(0);
        await client.Ask("RPUSH {own}names {own}count");
        await client.Ask(readNamedKey);
        await client.Ask("LSET {own}names 0 count");
        var increments = Enumerable.Repeat<string[]>(["MULTI", "INCR count", "EXEC"], Slow).SelectMany(lines => lines);
        string[] pipeline = ["SET begun 1", .. increments, readNamedKey];

        client.Send(pipeline);

        var replies = await client.Receive(pipeline.Length);
        Assert.Equal($"{Slow}", Assert.Single(replies[^1].Texts));
    });

    [Fact]
    public void On_the_cluster_port_a_script_follows_the_commands_on_another_tag_of_its_slot() => Run(async (_, cluster) =>
    {
        var count = Enumerable.Range(0, int.MaxValue).Select(number => $"count{number}")
            .First(name => HashSlot.Of(Encoding.UTF8.GetBytes(name)) == HashSlot.Of("own"u8));
        var client = cluster.ConnectToClusterPort(0);
        var script = $"EVAL return(redis.call('GET','{count}')) 1 own";
        await client.Ask(script);
        var increments = Enumerable.Repeat<string[]>(["MULTI", $"INCR {count}", "EXEC"], Slow).SelectMany(lines => lines);
        string[] pipeline = ["SET begun 1", .. increments, script];

        client.Send(pipeline);

        Assert.Equal($"{Slow}", (await client.Receive(pipeline.Length))[^1].Text);
    });

    [Theory]
    [InlineData($"EVAL {Proven} 1 {{#}}")]
    [InlineData("EVALSHA DIGEST 1 {#}")]
    [InlineData("SORT {#}list ALPHA STORE {#}sorted")]
    public void Commands_that_use_only_declared_keys_run_concurrently(string command) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0);
        var digest = $"{await client.Ask($"SCRIPT LOAD {Proven}")}"[1..];
        for (var i = 0; i < Commands; i++) await client.Ask($"RPUSH {{{i}}}list element");

        var all = await TimePipeline(world, cluster, client, command.Replace("DIGEST", digest, StringComparison.Ordinal));

        Assert.InRange(all, Sync, Sync * Commands / 2);
    });

    [Fact]
    public void Unproven_scripts_on_one_tag_are_as_fast_as_proven_ones() =>
        Assert.InRange(TimeOnOneTag(Unproven), Sync, TimeOnOneTag(Proven) + Sync);

    /// <summary>Each measurement has a new cluster, so that it does not depend on the writes of an earlier one.</summary>
    private static TimeSpan TimeOnOneTag(string script)
    {
        var elapsed = TimeSpan.Zero;
        Run(async (world, cluster) =>
        {
            var client = await cluster.Connect(0);
            await client.Ask($"EVAL {script} 1 {{queue}}");
            elapsed = await TimePipeline(world, cluster, client, $"EVAL {script} 1 {{queue}}");
        });
        return elapsed;
    }

    /// <summary>Pipelines copies of a command, each with its number in place of "#", while disks are slow.</summary>
    private static async Task<TimeSpan> TimePipeline(World world, RedisCluster cluster, RedisConnection client, string command)
    {
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Sync;
        client.Send(Enumerable.Range(0, Commands).Select(i => command.Replace("#", $"{i}", StringComparison.Ordinal)));
        var replies = client.Receive(Commands);
        var elapsed = await world.Time(replies);
        Assert.All(await replies, reply => Assert.Equal(':', reply.Kind));
        return elapsed;
    }
}
