using KvStore.Core.Calls;
using KvStore.Simulator.Histories;

namespace KvStore.Simulator.Tests;

public sealed class TransferCheckerSpec
{
    private static readonly TransferCall First = Call(at: 0, [1, 2, -3], serial: 1, [1, 2, -3]);
    private static readonly TransferCall Unknown = Call(at: 1, [5, 1, -6], 0, null) with { Result = RequestResult.Unknown };

    [Fact]
    public void A_transfer_with_an_unknown_outcome_explains_one_gap() => Assert.Empty(TransferChecker.Check(
        [First, Call(1, [5, 0, -5], 0, null) with { Result = RequestResult.Unknown }, Call(2, null, 2, [6, 2, -8])]));

    [Fact]
    public void No_part_of_an_unknown_transfer_may_be_repeated() =>
        Assert.NotEmpty(TransferChecker.Check([First, Unknown, Call(2, null, 2, [6, 3, -9]), Call(3, null, 2, [11, 3, -9])]));

    [Fact]
    public void No_part_of_an_unknown_transfer_may_be_missing()
    {
        Assert.NotEmpty(TransferChecker.Check([First, Unknown, Call(2, null, 2, [1, 3, -9])]));
        Assert.NotEmpty(TransferChecker.Check([First, Unknown, Call(2, null, 1, [6, 3, -9])]));
    }

    [Fact]
    public void No_part_of_an_acknowledged_transfer_may_be_repeated() =>
        Assert.NotEmpty(TransferChecker.Check([First, Call(1, null, 1, [2, 2, -3])]));

    [Fact]
    public void Each_kind_of_violation_is_found()
    {
        AssertFinds("torn", Call(1, null, serial: 1, [1, 2, 0]));
        AssertFinds("one serial number", Call(1, [1, 0, -1], serial: 1, [1, 0, -1]));
        AssertFinds("does not follow", Call(1, [1, 0, -1], serial: 2, [1, 0, -1]));
        AssertFinds("applied twice", Call(1, null, serial: 2, [2, 4, -6]));
        AssertFinds("went back", Call(1, null, serial: 0, [0, 0, 0]));
    }

    private static void AssertFinds(string text, TransferCall second) =>
        Assert.Contains(TransferChecker.Check([First, second]), violation => violation.Contains(text, StringComparison.Ordinal));

    private static TransferCall Call(int at, long[]? amounts, long serial, long[]? balances) => new(
        Bank: 0, TimeSpan.FromSeconds(at), TimeSpan.FromSeconds(at + 0.5), amounts, RequestResult.Done, serial, balances);
}
