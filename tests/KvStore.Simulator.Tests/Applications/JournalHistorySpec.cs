using KvStore.Simulator.Applications;

namespace KvStore.Simulator.Tests.Applications;

public sealed class JournalHistorySpec
{
    [Theory]
    [InlineData("a b", 2, null)]
    [InlineData("a b c d", 2, null)]
    [InlineData("a", 2, "lost or reordered event")]
    [InlineData("b a", 2, "lost or reordered event")]
    [InlineData("a b b", 2, "doubled event")]
    [InlineData("a b c", 2, "torn write")]
    [InlineData("a b x", 2, "invented event")]
    [InlineData("a b c d", 4, "stale state")]
    public void The_checker_names_what_is_wrong_with_a_journal(string stored, int confirmed, string? violation)
    {
        var history = new JournalHistory();
        history.Writes.AddRange([["a"], ["b"], ["c", "d"]]);
        history.States.Add((["a", "b"], confirmed));

        Assert.Equal(violation, history.Check(stored.Split(' ')).SingleOrDefault()?.Split(':')[0]);
    }
}
