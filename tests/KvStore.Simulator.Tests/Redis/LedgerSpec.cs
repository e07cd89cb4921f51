using KvStore.Core.Calls;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Tests.Redis;

public sealed class LedgerSpec
{
    [Theory]
    [InlineData("first second", null)]
    [InlineData("unknown first second", null)]
    [InlineData("first", "lost")]
    [InlineData("first", null, 1)]
    [InlineData("unknown", "lost", 1)]
    [InlineData("first first second", "doubled")]
    [InlineData("first second unknown unknown", "doubled")]
    [InlineData("first second refused", "refused but applied")]
    [InlineData("first second other", "invented")]
    [InlineData("second first", "reordered")]
    public void Only_elements_that_contradict_the_replies_are_a_violation(string elements, string? violation, int mayLose = 0)
    {
        var ledger = new Ledger("list");
        var found = elements.Split(' ');
        ledger.Add("first", RequestResult.Done, this);
        ledger.Add("refused", RequestResult.NotDone, this);
        ledger.Add("unknown", RequestResult.Unknown, this);
        ledger.Add("second", RequestResult.Done, this);
        Assert.Equal(violation, ledger.Check(found, mayLose).Concat(ledger.CheckOrder(found)).SingleOrDefault()?.Split(':')[0]);
    }
}
