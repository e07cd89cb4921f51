namespace KvStore.Listeners.Tests.Redis.PubSub;

/// <summary>PUBLISH in scripts.</summary>
public sealed class ScriptPublishingSpec(RespNode node) : IClassFixture<RespNode>
{
    private const string Publish = "redis.call('PUBLISH', 'news', ARGV[1])";

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default")]
    [InlineData(RespNode.Together)]
    [InlineData(RespNode.Strong)]
    public async Task Scripts_publish_once_and_in_order_as_in_Redis(string bucket)
    {
        using var server = await RedisServer.Start();
        Assert.Equal(Run(server.Port), Run(node.Port.Port));

        string Run(int port) => Exchange(
            port, bucket,
            ["EVAL", $"return {Publish}", "0", "without keys"],
            ["EVAL", $"redis.call('INCR', KEYS[1]) {Publish} return redis.call('SPUBLISH', 'news', 2)", "1", "{a}", "writes"],
            ["EVAL", $"return {Publish}", "1", "{a}", "changes nothing"],
            ["EVAL", $"{Publish} return redis.call('INCR', '{{a}}undeclared')", "1", "{a}", "runs twice"],
            ["EVAL", $"{Publish} return redis.error_reply('OWN failure')", "1", "{a}", "fails"],
            ["EVAL_RO", "return redis.pcall('PUBLISH', 'news', 'read-only')", "0"],
            ["EVAL", "return redis.pcall('PUBLISH', 'news')", "0"],
            ["EVAL", "return redis.pcall('SSUBSCRIBE', 'news')", "0"],
            ["MULTI"], ["EVAL", $"return {Publish}", "1", "{a}", "queued"], ["PUBLISH", "news", "last"], ["EXEC"]);
    }

    [Theory]
    [InlineData("default")]
    [InlineData(RespNode.Strong)]
    public void A_script_that_exceeds_a_limit_publishes_nothing(string bucket)
    {
        var found = Exchange(node.Port.Port, bucket, ["EVAL", $"while true do {Publish} end", "1", "k", new('x', 1 << 20)]);
        Assert.StartsWith("-", found, StringComparison.Ordinal);
        Assert.DoesNotContain("xxx", found, StringComparison.Ordinal);
    }

    /// <summary>Returns the replies to the commands, followed by what a subscriber has received.</summary>
    private static string Exchange(int port, string bucket, params string[][] commands)
    {
        using RawRedis client = new(port), subscriber = new(port);
        client.Ask("KV.USE", bucket);
        subscriber.Ask("SUBSCRIBE", "news");
        subscriber.Ask("SSUBSCRIBE", "news");
        var text = string.Concat(commands.Select(client.Ask));
        subscriber.Send("RESET");
        while (true)
        {
            var message = subscriber.Receive();
            if (message == "+RESET\r\n") break;
            text += message;
        }
        return text;
    }
}
