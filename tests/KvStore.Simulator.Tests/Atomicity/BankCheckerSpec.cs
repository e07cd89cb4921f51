using KvStore.Core.Calls;
using KvStore.Simulator.Atomicity;
using static KvStore.Simulator.Atomicity.BankCall;

namespace KvStore.Simulator.Tests.Atomicity;

public sealed class BankCheckerSpec
{
    private static readonly BankCall Transfer = Call("t", at: 1, new("a", -5, (-5, 1)), new("b", 5, (5, 1)));

    [Theory]
    [InlineData(RequestResult.Unknown, "", "", null)]
    [InlineData(RequestResult.Unknown, "t", "t", null)]
    [InlineData(RequestResult.Unknown, "t", "", "torn")]
    [InlineData(RequestResult.Unknown, "t", "tt", "doubled")]
    [InlineData(RequestResult.Unknown, "tt", "tt", "doubled")]
    [InlineData(RequestResult.Unknown, "t", "tu", "invented")]
    [InlineData(RequestResult.NotDone, "t", "t", "refused but applied")]
    [InlineData(RequestResult.Done, "", "", "lost")]
    public void A_transfer_is_in_all_its_journals_once_or_in_none(object result, string a, string b, string? violation) =>
        Assert.Equal(violation, Check(a, b, Call("t", at: 1, new("a", -5), new("b", 5)) with { Result = (RequestResult)result }));

    [Theory]
    [InlineData(1, 0, 0, null)]
    [InlineData(1, 1, 1, null)]
    [InlineData(1, 1, 0, "not serializable")]
    [InlineData(2, 0, 0, "not serializable")]
    [InlineData(0, 1, 1, "not serializable")]
    [InlineData(2, 2, 2, "wrong version")]
    public void A_read_is_neither_fractured_nor_stale_nor_early(int at, int a, int b, string? violation) =>
        Assert.Equal(
            violation, Check("t", "t", Transfer, Call("r", at, new("a", null, (-5 * a, a)), new("b", null, (5 * b, b)))));

    [Fact]
    public void A_repeated_increment_is_found() =>
        Assert.Equal("wrong balance", Check("t", "t", Transfer, Call("r", at: 2, new Access("b", null, (10, 1)))));

    [Fact]
    public void Two_changes_of_one_version_are_found() =>
        Assert.Equal("wrong version", Check("tu", "tu", Transfer, Transfer with { Id = "u" }));

    [Fact]
    public void Write_skew_is_found() => Assert.Equal("not serializable", Check(
        "t", "u", Call("t", at: 1, new("a", 1, (1, 1)), new("b", null, (0, 0))),
        Call("u", at: 1, new("b", 1, (1, 1)), new("a", null, (0, 0)))));

    [Fact]
    public void Transfers_with_unknown_outcomes_may_be_late_but_have_one_order()
    {
        var first = Call("t", at: 1, new("a", -5), new("b", 5)) with { Result = RequestResult.Unknown };
        var second = Call("u", at: 2, first.Accesses) with { Result = RequestResult.Unknown };
        Assert.Null(Check("ut", "ut", first, second));
        Assert.Equal("not serializable", Check("tu", "ut", first, second));
    }

    private static BankCall Call(string id, int at, params Access[] accesses) =>
        new(id, TimeSpan.FromSeconds(at), TimeSpan.FromSeconds(at + 0.5), RequestResult.Done, accesses);

    /// <summary>Returns the kind of the first violation. Each letter of a journal is an entry.</summary>
    private static string? Check(string a, string b, params BankCall[] history)
    {
        Dictionary<string, string[]> journals =
            new() { ["a"] = [.. a.Select(id => $"{id}")], ["b"] = [.. b.Select(id => $"{id}")] };
        return new BankChecker(history, journals).Check() is [var first, ..] ? first.Split(':')[0] : null;
    }
}
