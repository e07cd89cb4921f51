using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>Redis commands through the .NET client, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class ExecuteSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Theory]
    [MemberData(nameof(TypedBucketSpec.Policies), MemberType = typeof(TypedBucketSpec))]
    public async Task Streams_scripts_and_moves_have_the_replies_of_Redis(BucketPolicy policy)
    {
        var bucket = (await BucketOf<string>(policy)).Name;

        Assert.Equal("1-1", await Run("xadd", "{run}log", "1-1", "item", "tea"));
        Assert.Equal("[[{run}log, [[1-1, [item, tea]]]]]", await Run("XREAD", "STREAMS", "{run}log", 0));
        Assert.Equal("7", await Run("EVAL", "return redis.call('INCRBY', KEYS[1], ARGV[1])", 1, "{run}count", 7));
        Assert.Equal("2", await Run("RPUSH", "{run}from", "a", "b"));
        Assert.Equal("a", await Run("LMOVE", "{run}from", "{run}to", "LEFT", "RIGHT"));
        Assert.Equal("[a]", await Run("LRANGE", "{run}to", 0, -1));
        Assert.Equal("1", await Run("ZADD", "{run}scores", 1.5, "anna"));
        Assert.Equal("[anna, 1.5]", await Run("ZRANGE", "{run}scores", 0, -1, "WITHSCORES"));
        Assert.Equal("null", await Run("GET", "{run}missing"));

        async Task<string> Run(string command, params KvValue[] arguments) =>
            $"{await Client.ExecuteAsync(bucket, command, arguments)}";
    }

    [Fact]
    public async Task A_command_that_treats_its_keys_separately_spans_partitions()
    {
        Assert.Equal("OK", (await Client.ExecuteAsync("default", "MSET", "apart:a", 1, "apart:b", 2)).AsText());

        Assert.Equal("[1, null, 2]", $"{await Client.ExecuteAsync("default", "MGET", "apart:a", "apart:x", "apart:b")}");
        Assert.Equal(2, (await Client.ExecuteAsync("default", "DEL", "apart:a", "apart:b")).AsInt64());
    }

    [Theory]
    [InlineData("RENAME", "mixed:a", "mixed:b")]
    [InlineData("EVAL", "return redis.call('DEL', KEYS[1])", "2", "mixed:a", "mixed:b")]
    [InlineData("EVAL", "redis.call('DEL', KEYS[1]) return redis.call('GET', 'mixed:b')", "1", "mixed:a")]
    public async Task A_command_that_combines_keys_without_a_common_tag_changes_nothing(string command, params string[] words)
    {
        await Client.Bucket<string>().SetAsync("mixed:a", "stays");

        var refused = await Assert.ThrowsAsync<KvException>(
            () => Client.ExecuteAsync("default", command, [.. words.Select(word => (KvValue)word)]));

        Assert.Equal(WriteStatus.NotDone, refused.Status);
        Assert.Contains("{tag}", refused.Message);
        Assert.Equal("stays", await Client.Bucket<string>().GetAsync("mixed:a"));
    }

    [Fact]
    public async Task A_script_that_fails_after_a_write_is_not_reported_as_not_done()
    {
        const string script = "redis.call('SET', KEYS[1], 'written') return redis.call('INCR', KEYS[1])";

        var failure = await Assert.ThrowsAsync<KvException>(() => Client.ExecuteAsync("default", "EVAL", script, 1, "halfway"));

        Assert.Equal(WriteStatus.Unknown, failure.Status);
        Assert.Equal("written", await Client.Bucket<string>().GetAsync("halfway"));
    }

    [Fact]
    public async Task A_key_of_another_type_is_reported_as_such()
    {
        await Client.Bucket<string>().SetAsync("run:text", "text");

        var failure = await Assert.ThrowsAsync<KvException>(() => Client.ExecuteAsync("default", "LPOP", "run:text"));

        Assert.Equal((WriteStatus.WrongType, "WRONGTYPE"), (failure.Status, failure.ErrorCode));
    }

    [Fact]
    public void Each_type_of_number_is_sent_exactly()
    {
        KvValue[] values = [ulong.MaxValue, long.MinValue, 7, 7u, 0.1f, 0.1, 2.50m, 'a'];

        Assert.Equal("18446744073709551615 -9223372036854775808 7 7 0.1 0.1 2.50 a", string.Join(' ', values));
    }

    [Theory]
    [InlineData("not a Redis command on keys", "FLUSHALL")]
    [InlineData("not a Redis command on keys", "KV.MARK", "k")]
    [InlineData("wrong number of arguments", "GET")]
    [InlineData("would block", "BLPOP", "k", "0")]
    [InlineData("would block", "XREAD", "BLOCK", "0", "STREAMS", "k", "$")]
    [InlineData("Redis port", "MOVE", "k", "1")]
    [InlineData("Redis port", "COPY", "k", "k", "DB", "1")]
    [InlineData("names no key", "EVAL", "return 1", "0")]
    [InlineData("Nothing was sent", "GET", "")]
    public async Task What_only_a_Redis_port_can_run_is_refused(string reason, string command, params string[] words)
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(
            () => Client.ExecuteAsync("default", command, [.. words.Select(word => (KvValue)word)]));

        Assert.Contains(reason, refused.Message);
    }

    [Fact]
    public void A_reply_is_converted_only_to_what_it_is()
    {
        var fields = new KvReply([new KvReply("price"), new KvReply(2.5)]);

        Assert.Equal(2.5, fields.AsDictionary()["price"].AsDouble());
        Assert.Empty(KvReply.Null.AsList());
        Assert.Throws<InvalidOperationException>(fields.AsText);
        Assert.Throws<InvalidOperationException>(new KvReply([new KvReply(new byte[] { 0xff }), KvReply.Null]).AsDictionary);
        Assert.Throws<InvalidOperationException>(() => KvReply.Null.AsInt64());
        Assert.Throws<InvalidOperationException>(() => new KvReply("text").AsList());
    }
}
