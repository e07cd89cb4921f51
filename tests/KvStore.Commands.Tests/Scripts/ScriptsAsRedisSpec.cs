using KvStore.EndToEnd;

namespace KvStore.Commands.Tests.Scripts;

/// <summary>The same scripts to a real redis-server and here: the answers are the same bytes, errors too, and so is what the keys hold then.</summary>
public sealed class ScriptsAsRedisSpec
{
    private static readonly int Count = Environment.GetEnvironmentVariable("KV_TEST_LONG") is null ? 4_000 : 60_000;

    /// <summary>The file has a script a line; ¶ stands for a line break.</summary>
    [Fact]
    public Task Chosen_scripts_are_answered_alike() =>
        Compare(File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Scripts", "alike.txt")).Select(line => line.Replace('¶', '\n')));

    [Fact]
    public Task Generated_scripts_are_answered_alike() => Compare(Enumerable.Range(0, Count).Select(seed => new GeneratedScripts(new Random(seed)).Next()));

    private static async Task Compare(IEnumerable<string> scripts)
    {
        using var server = await RedisServer.Start();
        using var redis = new RawRedis(server.Port);
        var (now, different) = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new List<string>());
        foreach (var script in scripts)
        {
            var keys = new TestKeys();
            string[][] commands = [["EVAL", script, "3", "a", "b", "c", "5", "hello world"], ["MGET", "a", "b", "c"], ["DEL", "a", "b", "c"]];
            foreach (var command in commands) redis.Send(command);
            var (here, there) = (string.Concat(commands.Select(command => keys.Ask(now, command))), string.Concat(commands.Select(_ => redis.Receive())));
            if (here != there) different.Add($"{script.Replace('\n', '¶')}\n  redis-server: {Resp.Shown(there)}\n  here:         {Resp.Shown(here)}");
        }
        Assert.True(different.Count == 0, $"{different.Count} differ:\n{string.Join('\n', different.OrderBy(one => one.Length).Take(15))}".Replace('\0', '°'));
    }
}
