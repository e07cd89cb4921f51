using KvStore.Commands.Tests.Streams;
using KvStore.Commands.Transactions;

namespace KvStore.Commands.Tests.Objects;

public sealed class PinnedPopSpec
{
    [Theory]
    [InlineData("next")]
    [InlineData("job")]
    public void The_pop_of_a_committed_move_removes_one_element_however_often_it_runs(string next)
    {
        var (keys, at) = (new TestKeys(), TestKeys.At(now: 1) with { IsCommitted = true });
        keys.Run(TestKeys.Read("RPUSH", "k", next, "job"), at);
        var part = Transaction.Of([], [TestKeys.Read(ListMove.Condition, "k", "-1", "job"), TestKeys.Read("RPOP", "k")]);
        Assert.True(CommandTable.TryParse(part, out var parsed, out _));
        var pinned = ListMove.Pin((Transaction)parsed, keys["k"].Members!)!.Value;

        for (var run = 0; run < 2; run++)
        {
            Assert.IsType<Reply.List>(keys.Run(pinned, at));
            Assert.Equal([next], StreamReplica.Texts(keys.Run(TestKeys.Read("LRANGE", "k", "0", "-1"), at)));
        }
    }
}
