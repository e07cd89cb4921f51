using System.Globalization;

namespace KvStore.Redis.Commands.Tests;

/// <summary>
/// Runs the same generated commands on a real redis-server and on our implementation. The replies and the resulting values must
/// be byte-identical.
/// </summary>
public sealed class SameAsRedisSpec
{
    /// <summary>The number of sequences; a hundred times as many in the long form.</summary>
    private static readonly int Sequences = TestLength.Of(3_000, 300_000);

    [Fact]
    [Trait("Run", "Release")]
    public async Task Generated_commands_give_the_same_replies_and_state_as_Redis()
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        for (var seed = 0; seed < Sequences; seed++)
        {
            var random = new Random(seed);
            var keys = new TestKeys();
            var before = new List<string>();
            var generated = new GeneratedCommands(random);
            string[][] commands = [.. Enumerable.Range(0, random.Next(2, 9)).Select(_ => generated.Next())];
            redis.Send("FLUSHDB");
            foreach (var command in commands) SendStep(redis, command);
            redis.Receive();
            foreach (var command in commands)
            {
                before.Add(string.Join(' ', command));
                keys = Follow(keys, command, ReceiveStep(redis), $"seed {seed}: {string.Join(" | ", before)}");
            }
        }
    }

    /// <summary>Sends a command between two reads of redis-server's clock, and then reads all keys.</summary>
    private static void SendStep(RawRedis redis, string[] command)
    {
        redis.Send("TIME");
        redis.Send(command);
        redis.Send("TIME");
        foreach (var key in GeneratedCommands.Keys)
        {
            redis.Send("GET", key);
            redis.Send("PEXPIRETIME", key);
        }
    }

    private static Step ReceiveStep(RawRedis redis)
    {
        var from = Time(redis);
        var answer = redis.Receive();
        var to = Time(redis);
        return new Step(
            from, to, answer, string.Concat(Enumerable.Range(0, 2 * GeneratedCommands.Keys.Length).Select(_ => redis.Receive())));
    }

    private static long Time(RawRedis redis)
    {
        var reply = redis.Receive().Split("\r\n");
        return long.Parse(reply[2], CultureInfo.InvariantCulture) * 1000
            + long.Parse(reply[4], CultureInfo.InvariantCulture) / 1000;
    }

    /// <summary>
    /// Returns the keys after the command. Redis ran it at some time between the two clock reads, so one of those times must give
    /// the same result here.
    /// </summary>
    private static TestKeys Follow(TestKeys keys, string[] command, Step step, string shown)
    {
        for (var now = step.From; ; now++)
        {
            var after = new TestKeys(keys);
            var answer = after.Ask(now, command);
            var left = string.Concat(
                GeneratedCommands.Keys.Select(key => after.Ask(now, "GET", key) + after.Ask(now, "PEXPIRETIME", key)));
            if (answer == step.Answer && left == step.Left) return after;
            if (now >= step.To) Assert.Fail($"{shown}\nredis-server: {step.Answer}{step.Left}\nhere:         {answer}{left}");
        }
    }

    private sealed record Step(long From, long To, string Answer, string Left);
}
