using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>
/// Which writes get a bucket's default time to live. Each case runs as single commands, as a transaction, and as a script that
/// also uses keys of other partitions. It has its own keys, for which # stands.
/// </summary>
public sealed class DefaultTimeToLiveSpec(DefaultTimeToLiveSpec.ExpiringNode node)
    : IClassFixture<DefaultTimeToLiveSpec.ExpiringNode>
{
    private const string Bucket = "expiring";

    private static int _keys;

    [Theory]
    [InlineData("SET # 1 EX 1000", "PERSIST #")]
    [InlineData("SET # 1 EX 1000", "GETEX # PERSIST")]
    [InlineData("SET # 1 EX 1000", "INCREX # PERSIST")]
    [InlineData("HSET # f 1", "PERSIST #")]
    [InlineData("DEL #", "SET # 1; PERSIST #")]
    [InlineData("DEL #", "SET # 1; GETEX # PERSIST")]
    [InlineData("DEL #", "HSET # f 1; PERSIST #; HSET # g 1")]
    [InlineData("SET # 1; PERSIST #", "INCR #; INCREX #; INCRBYFLOAT # 1")]
    [InlineData("SET # 1; PERSIST #", "SET # 2 KEEPTTL")]
    [InlineData("SET # 1; PERSIST #", "APPEND # 2; SETRANGE # 0 3; SETBIT # 1 1; BITFIELD # SET u8 0 1")]
    [InlineData("PFADD # a; PERSIST #", "PFADD # b; PFMERGE # #other")]
    [InlineData("RPUSH # a; PERSIST #", "RPUSH # b; LPOP #")]
    [InlineData("XADD # 1 f v; PERSIST #", "XADD # 2 f v")]
    [InlineData("SET #old 1; PERSIST #old", "RENAME #old #")]
    [InlineData("SADD #old a; PERSIST #old", "COPY #old #")]
    public void These_leave_the_key_permanent(string before, string commands) =>
        Assert.All(ExpiriesAfter(before, commands), reply => Assert.Equal(":-1\r\n", reply));

    [Theory]
    [InlineData("DEL #", "INCR #; INCR #")]
    [InlineData("DEL #", "HSET # f 1; HSET # g 1")]
    [InlineData("DEL #", "SET # 1 KEEPTTL")]
    [InlineData("DEL #", "SET #old 1; RENAME #old #")]
    [InlineData("SET # 1; PERSIST #", "SET # 2; APPEND # 3")]
    [InlineData("SET # 1; PERSIST #", "DEL #; INCR #")]
    [InlineData("RPUSH # a; PERSIST #", "LPOP #; RPUSH # b")]
    [InlineData("SADD # a; PERSIST #; SADD #other b", "SUNIONSTORE # # #other")]
    public void These_create_or_replace_the_key_and_give_it_the_default(string before, string commands) =>
        Assert.All(ExpiriesAfter(before, commands), reply => Assert.Matches(@"^:3\d\d\d\r\n$", reply));

    [Theory]
    [InlineData("{one}renamed")]
    [InlineData("{two}renamed")]
    public async Task A_renamed_sibling_keeps_its_expiry_beside_a_permanent_one(string to)
    {
        var bucket = BucketName.Create($"later-{to[1..4]}");
        var alone = Quorum.OfMajorities(1, sloppy: false);
        await node.ChangeBuckets(new BucketChange.Create(bucket, BucketPolicy.Siblings, alone));
        using var redis = new RawRedis(node.RedisPort);
        redis.Ask("KV.USE", bucket.Value);
        redis.Ask("KV.PUT", "{one}cart", "tea", "PXAT", "8000000000000");
        redis.Ask("KV.PUT", "{one}cart", "milk");
        await node.ChangeBuckets(new BucketChange.Alter(bucket, alone, TimeSpan.FromHours(1)));

        Assert.Equal("+OK\r\n", redis.Ask("RENAME", "{one}cart", to));

        var get = new ClientProtocol.Get(new RequestId(1, 1), new BucketKey(bucket, Key.Of(to)), HangGuard.Timeout);
        var read = await node.Node.Coordinator.Ask<ClientProtocol.GetDone>(get, HangGuard.Timeout);
        Assert.Equal([0, 8000000000000], read.State.Siblings.ToArray().Select(sibling => sibling.ExpiresAt).Order());
    }

    private static string[] Script(string[][] commands) =>
    [
        "EVAL",
        string.Concat(commands.Select(words => $"redis.call('{string.Join("', '", words)}') "))
        + "redis.call('MGET', 'a', 'b', 'c')",
        "0",
    ];

    private string[] ExpiriesAfter(string before, string commands) =>
    [
        ExpiryAfter(before, commands, all => all),
        ExpiryAfter(before, commands, all => [["MULTI"], .. all, ["EXEC"]]),
        ExpiryAfter(before, commands, all => [Script(all)]),
    ];

    private string ExpiryAfter(string before, string commands, Func<string[][], string[][]> form)
    {
        using var redis = new RawRedis(node.RedisPort);
        var key = $"{{{Interlocked.Increment(ref _keys)}}}";
        redis.Ask("KV.USE", Bucket);
        foreach (var words in Split(before).Concat(form(Split(commands))))
            Assert.DoesNotMatch("(?m)^-[A-Z]", redis.Ask(words));
        return redis.Ask("TTL", key);

        string[][] Split(string text) =>
            [.. text.Replace("#", key, StringComparison.Ordinal).Split("; ").Select(command => command.Split(' '))];
    }

    public sealed class ExpiringNode : NodeFixture
    {
        public override async Task InitializeAsync()
        {
            await base.InitializeAsync();
            await ChangeBuckets(new BucketChange.Create(
                BucketName.Create(Bucket), BucketPolicy.Siblings, Quorum.OfMajorities(1, sloppy: false), TimeSpan.FromHours(1)));
        }
    }
}
