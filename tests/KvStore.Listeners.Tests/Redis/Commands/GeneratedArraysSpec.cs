namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>The same generated commands on arrays to a real redis-server and to a node.</summary>
[Trait("Run", "Release")]
public sealed class GeneratedArraysSpec(RespNode node) : IClassFixture<RespNode>
{
    [Theory]
    [InlineData("default", "2", 0)]
    [InlineData(RespNode.Strong, "3", 1000)]
    public async Task Replies_match_and_each_side_restores_the_dumps_of_the_other(string bucket, string protocol, int firstSeed)
    {
        using var server = await RedisServer.Start();
        using RawRedis theirs = new(server.Port), ours = new(node.Port.Port);
        theirs.Ask("HELLO", protocol);
        ours.Ask("HELLO", protocol);
        ours.Ask("KV.USE", bucket);
        var differences = Enumerable.Range(firstSeed, TestLength.Of(40, 1000)).SelectMany(seed =>
            (from command in Sequence(seed)
             let expected = Ask(theirs, command)
             let found = Ask(ours, command)
             where expected != found
             select $"seed {seed}: {string.Join(' ', command)}\n  redis-server: {expected}\n  here:         {found}").Take(1))
            .Take(15).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        IEnumerable<string[]> Sequence(int seed)
        {
            var generated = new GeneratedArrayCommands(new Random(seed), $"{seed}");
            yield return generated.Fill(seed % 2 == 0 ? 400 : 12);
            for (var i = 0; i < 50; i++) yield return generated.Next();
            foreach (var key in generated.Keys.Where(one => theirs.Ask("EXISTS", one) == ":1\r\n"))
            {
                var mine = ReplyTree.Of(ours.Ask("DUMP", key)).Text;
                var other = ReplyTree.Of(theirs.Ask("DUMP", key)).Text;
                Assert.Equal("+OK\r\n", theirs.Ask("RESTORE", key, "0", mine, "REPLACE"));
                Assert.Equal("+OK\r\n", ours.Ask("RESTORE", key, "0", other, "REPLACE"));
                yield return ["ARSCAN", key, "0", "18446744073709551614"];
                yield return ["ARNEXT", key];
            }
        }
    }

    /// <summary>ARINFO ends with figures of Redis's memory.</summary>
    private static string Ask(RawRedis redis, string[] command) => redis.Ask(command).ReplaceLineEndings(" ").Split("slices")[0];
}
