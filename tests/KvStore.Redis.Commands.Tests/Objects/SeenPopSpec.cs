using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Tests.Objects;

public sealed class SeenPopSpec
{
    private readonly TestKeys _keys = new();
    private ulong _random;

    [Theory]
    [InlineData("BLPOP high k 0", "RPUSH k a b c", "LPOP k|RPUSH k d", true)]
    [InlineData("BLPOP high k 0", "RPUSH k a", "LPOP k|RPUSH k a", false)]
    [InlineData("BRPOP high k 0", "RPUSH k a b", "RPUSH k c", false)]
    [InlineData("BLMPOP 0 2 high k right COUNT 2", "LPUSH k a b", "LPUSH k c", true)]
    [InlineData("BLMPOP 0 2 high k RIGHT COUNT 2", "LPUSH k a", "LPUSH k c", false)]
    [InlineData("BZPOPMIN high k 0", "ZADD k 1 z 2 y", "ZPOPMIN k|ZADD k 3 x", true)]
    [InlineData("BZMPOP 0 2 high k MAX", "ZADD k 1 z 2 y", "ZADD k 3 z", false)]
    public void It_pops_only_elements_that_its_read_has_seen(string command, string before, string meanwhile, bool pops)
    {
        var pop = new BlockingPop(TestKeys.Read(command.Split(' ')));
        Run(TestKeys.Read(before.Split(' ')));
        var seen = Assert.IsType<Reply.Bytes>(Run(SeenPop.ReadOf(pop, 1)));
        foreach (var other in meanwhile.Split('|')) Run(TestKeys.Read(other.Split(' ')));
        var length = Run(pop.LengthOf(1));

        var reply = Run(SeenPop.Of(pop, 1, seen.Value));

        Assert.Equal(pops, reply != Reply.None);
        Assert.Equal(pops, Run(pop.LengthOf(1)) != length);
    }

    private Reply Run(Invocation command) => _keys.Run(command, TestKeys.At(now: 1000, ++_random));
}
