using System.Net.Sockets;
using System.Text;
using KvStore.Node.Memory;
using KvStore.Redis.Server;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Tests large replies while other clients hold the node's memory.</summary>
public sealed class ReservedRepliesSpec(LargeValueNode node) : IClassFixture<LargeValueNode>
{
    private static readonly string Value = new('v', 1_100_000);

    [Theory]
    [InlineData("default", "GET a;GET b;SET a x", 2, 0)]
    [InlineData("default", "MGET a b a", 3, 0)]
    [InlineData("default", "GETDEL a;GET a", 1, 0)]
    [InlineData("default", "BLPOP list 0", 1, 0)]
    [InlineData("default", "EVAL return(('v'):rep(1100000)) 0", 1, 0)]
    [InlineData("default", "MULTI;INCR {a}n;GETDEL a;GETDEL b;EXEC", 2, 1)]
    [InlineData("default", "MULTI;INCR {a}n;GETDEL a;EXEC", 1, 1)]
    [InlineData(RespNode.Strong, "MULTI;INCR {a}n;GETDEL a;EXEC", 1, 1)]
    [InlineData(RespNode.Strong, "KV.GET a", 1, 0)]
    public async Task A_command_waits_for_the_memory_of_its_reply_and_then_takes_effect_once(
        string bucket, string pipeline, int values, int increments)
    {
        using RespConnection client = new(node.Port), observer = new(node.Port);
        client.Require("KV.USE", bucket);
        observer.Require("KV.USE", bucket);
        client.Require("MSET", "a", Value, "b", Value, "{a}n", "0");
        if (pipeline.Contains("list", StringComparison.Ordinal)) client.Require("RPUSH", "list", Value);
        var memory = node.Node.RequestMemory;
        var commands = pipeline.Split(';');
        var replies = "";
        using (RequestMemory.Share full = memory.Open(), overdrawn = memory.Open())
        {
            full.Change(memory.Limit / 4 * 3);
            Assert.True(overdrawn.TryTake(memory.Limit));
            foreach (var command in commands) client.Write(command.Split(' '));
            client.Flush();
            Assert.True(SpinWait.SpinUntil(() => memory.Waiting == 1, HangGuard.Timeout));
            AssertCounter(observer, 0);
        }

        foreach (var _ in commands) replies += Encoding.ASCII.GetString((await client.ReadAsync()).Span);
        Assert.Equal(values, replies.Length / Value.Length);
        AssertCounter(observer, increments);
        Assert.True(SpinWait.SpinUntil(() => memory.Held == 0, HangGuard.Timeout));
    }

    [Fact]
    public void A_write_that_waits_for_memory_takes_effect_after_its_client_has_left_if_a_later_one_may_have()
    {
        using var observer = new RespConnection(node.Port);
        observer.Require("SET", "left", Value);
        LeaveWhileMemoryIsFull("GETDEL left\r\nSET behind 1\r\n", later: null);

        Assert.False(Exists(observer, "left"));
    }

    [Fact]
    public void A_write_that_gives_up_with_its_client_drops_the_commands_that_arrived_while_it_waited()
    {
        using var observer = new RespConnection(node.Port);
        observer.Require("SET", "kept", Value);

        // The connection reads nothing behind SELECT, so the write is usually the first to notice the reset.
        LeaveWhileMemoryIsFull("GETDEL kept\r\n", later: "SET dropped 1\r\nSELECT 0\r\n");

        var hasGap = Exists(observer, "kept") && Exists(observer, "dropped");
        Assert.False(hasGap, "SET has taken effect without the GETDEL before it.");
    }

    [Fact]
    public async Task A_command_across_partitions_waits_for_the_memory_of_its_copies_and_reserves_no_key_meanwhile()
    {
        using RespConnection client = new(node.Port), observer = new(node.Port);
        client.Require("SET", "a", Value);
        var copies = node.Node.RequestMemory.Copies!;
        using (RequestMemory.Share full = copies.Open(), overdrawn = copies.Open())
        {
            full.Change(copies.Limit);
            Assert.True(overdrawn.TryTake(copies.Limit));
            string[] script = ["EVAL", "redis.call('SET', KEYS[2], 1) return #redis.call('GET', KEYS[1])", "2", "a", "b"];
            client.Write(script);
            client.Flush();
            Assert.True(SpinWait.SpinUntil(() => copies.Waiting == 1, HangGuard.Timeout));
            observer.Require("APPEND", "a", "x");
        }

        Assert.Equal($":{Value.Length + 1}\r\n", Encoding.ASCII.GetString((await client.ReadAsync()).Span));
        Assert.True(SpinWait.SpinUntil(() => copies.Held == 0, HangGuard.Timeout));
    }

    [Theory]
    [InlineData(1_000_000, 1)]
    [InlineData(1_100_000, 2)]
    public void An_idle_node_sends_a_second_request_only_for_a_reply_over_one_MiB(int bytes, int requests)
    {
        using var client = new RespConnection(node.Port);
        var gateway = node.Services.GetRequiredService<RespListener>().Spaces.Gateway;
        var sent = 0;
        client.Require("SET", "a", Value[..bytes]);
        gateway.WriteObserver = (_, _) => sent++;
        client.Require("GETDEL", "a");
        gateway.WriteObserver = null;
        Assert.Equal(requests, sent);
    }

    /// <summary>Sends commands, and further ones once a reply waits for memory. Then it resets the connection.</summary>
    private void LeaveWhileMemoryIsFull(string first, string? later)
    {
        var memory = node.Node.RequestMemory;
        var connections = node.Services.GetRequiredService<RespConnections>();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        client.Connect(node.Port);
        Assert.True(SpinWait.SpinUntil(() => memory.Held == 0, HangGuard.Timeout));
        using (RequestMemory.Share full = memory.Open(), overdrawn = memory.Open())
        {
            full.Change(memory.Limit / 4 * 3);
            Assert.True(overdrawn.TryTake(memory.Limit));
            client.Send(Encoding.ASCII.GetBytes(first));
            Assert.True(SpinWait.SpinUntil(() => memory.Waiting == 1, HangGuard.Timeout));
            if (later is not null)
            {
                var held = memory.Held;
                client.Send(Encoding.ASCII.GetBytes(later));
                Assert.True(SpinWait.SpinUntil(() => memory.Held > held, HangGuard.Timeout));
            }

            client.Close(timeout: 0);
            if (later is null) Assert.True(SpinWait.SpinUntil(() => connections.Count == 1, HangGuard.Timeout));
        }

        Assert.True(SpinWait.SpinUntil(() => connections.Count == 1 && memory.Held == 0, HangGuard.Timeout));
    }

    private static bool Exists(RespConnection client, string key)
    {
        client.Send(RespConnection.Encode("EXISTS", key));
        return client.Read().Span.SequenceEqual(":1\r\n"u8);
    }

    private static void AssertCounter(RespConnection client, int expected)
    {
        client.Send(RespConnection.Encode("GET", "{a}n"));
        Assert.Equal($"$1\r\n{expected}\r\n", Encoding.ASCII.GetString(client.Read().Span));
    }
}
