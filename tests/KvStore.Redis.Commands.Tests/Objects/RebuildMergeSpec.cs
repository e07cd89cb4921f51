using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Tests.Streams;

namespace KvStore.Redis.Commands.Tests.Objects;

/// <summary>A command that builds an object anew must not undo concurrent changes to the members that it keeps.</summary>
public sealed class RebuildMergeSpec
{
    private const string Stream = "XADD k # f v; XGROUP CREATE k g 4998; XREADGROUP GROUP g c STREAMS k >";

    private ulong _writes;

    [Theory]
    [InlineData(Stream, "XACK k g 4999", "XTRIM k MAXLEN 2", "XPENDING k g", "1 5000-0 5000-0 c 1")]
    [InlineData(Stream, "XDEL k 4999", "XTRIM k MINID 4999", "XRANGE k - +", "5000-0 f v")]
    [InlineData(Stream, "XDEL k 5000", "XADD k MAXLEN 2 6000 f w", "XRANGE k - +", "6000-0 f w")]
    [InlineData("RPUSH k #", "LPOP k; LSET k 0 x", "LTRIM k 0 2", "LRANGE k 0 -1", "x 3")]
    [InlineData("RPUSH k #", "LPOP k", "LPUSH k a; RPOP k 4998; RPUSH k b", "LRANGE k 0 -1", "a 2 b")]
    [InlineData("RPUSH k #", "PEXPIREAT k 9000", "LTRIM k 0 2", "PEXPIRETIME k", "9000")]
    [InlineData("ZADD k # #", "ZREM k 1; ZADD k 9 2", "ZREMRANGEBYSCORE k 4 inf", "ZRANGE k 0 -1", "3 2")]
    [InlineData("ZADD k # #", "ZREM k 1", "ZPOPMAX k 4998", "ZRANGE k 0 -1", "2")]
    [InlineData("ZADD k 1 a 2 b 3 c", "ZREM k a", "ZADD o 5 b 4 d; ZUNIONSTORE k 2 k o", "ZRANGE k 0 -1", "c d b")]
    [InlineData("SADD k a b c", "SREM k a", "SADD o b; SDIFFSTORE k k o", "SMEMBERS k", "c")]
    public void The_other_side_keeps_its_change(string setup, string concurrent, string rebuild, string read, string expected)
    {
        var common = Batch(SiblingSet.Empty, node: 1, setup);
        var merged = SiblingSet.Sync(Batch(common, node: 1, concurrent), Batch(common, node: 2, rebuild));

        Assert.Equal(expected, string.Join(' ', StreamReplica.Texts(Run(KeysOf(merged), read))));
    }

    private static TestKeys KeysOf(SiblingSet state) => ObjectView.HeadOf(state) is { } head
        ? new TestKeys { ["k"] = KeyValue.Of(Members.Of(head.Type, state.Cells), head.ExpiresAt) }
        : new TestKeys();

    private static Reply Run(TestKeys keys, string command) => keys.Run(TestKeys.Read(command.Split(' ')), TestKeys.At(now: 1));

    /// <summary>Runs commands as one write. One with <c>#</c> runs for each number from 1 to 5,000.</summary>
    private SiblingSet Batch(SiblingSet state, uint node, string commands)
    {
        var keys = KeysOf(state);
        foreach (var command in commands.Split("; "))
        {
            for (var i = 1; i <= (command.Contains('#', StringComparison.Ordinal) ? 5000 : 1); i++)
                Assert.IsNotType<Reply.Error>(Run(keys, command.Replace("#", $"{i}", StringComparison.Ordinal)));
        }
        var write = new CellWrite(new Dot(new Incarnation(new NodeId(node, node), 1), ++_writes), new HybridTimestamp(_writes));
        return ObjectWrites.Write(state, keys["k"].Members!, keys["k"].ExpiresAt, write);
    }
}
