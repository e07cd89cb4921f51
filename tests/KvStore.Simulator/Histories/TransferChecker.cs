using KvStore.Core.Calls;

namespace KvStore.Simulator.Histories;

/// <summary>One transaction on a bank as its client saw it.</summary>
/// <param name="Bank">The bank.</param>
/// <param name="Sent">The virtual time at which it was first sent.</param>
/// <param name="Done">The time at which the reply arrived or the client gave up.</param>
/// <param name="Amounts">What it adds to each account; null for a read.</param>
/// <param name="Result">Its outcome.</param>
/// <param name="Serial">The number of transfers up to and including it, if it was done.</param>
/// <param name="Balances">The accounts after it, if it was done.</param>
internal sealed record TransferCall(
    int Bank, TimeSpan Sent, TimeSpan Done, long[]? Amounts, RequestResult Result, long Serial, long[]? Balances)
{
    public override string ToString() =>
        $"{(Amounts is null ? "read" : "transfer")} in {Sent}..{Done}: {Serial} [{string.Join(' ', Balances ?? [])}]";
}

/// <summary>
/// Checks that the transactions on each bank are linearizable. The serial numbers give the only possible order, so no search is
/// needed: that order must agree with time, and each state must follow from the previous one.
/// </summary>
internal static class TransferChecker
{
    public static IEnumerable<string> Check(IEnumerable<TransferCall> history) =>
        history.GroupBy(call => call.Bank).SelectMany(calls => CheckBank([.. calls]).Select(text => $"bank {calls.Key}: {text}"));

    private static IEnumerable<string> CheckBank(TransferCall[] calls)
    {
        var answered = calls.Where(call => call.Balances is not null).OrderBy(call => (call.Serial, call.Amounts is null))
            .ToList();
        var unknown = calls.Where(call => call is { Result: RequestResult.Unknown, Amounts: not null }).ToList();
        var serial = 0L;
        var balances = new long[3];
        var unexplained = 0L;
        foreach (var call in answered)
        {
            var gap = call.Serial - serial - (call.Amounts is null ? 0 : 1);
            var expected = balances.Zip(call.Amounts ?? new long[3], static (a, b) => a + b);
            if (call.Balances!.Sum() != 0) yield return $"a transfer is torn: {call}";
            if (gap < 0) yield return $"two transfers have one serial number: {call}";
            if (gap == 0 && !expected.SequenceEqual(call.Balances!))
                yield return $"it does not follow from the state before: {call}";
            if ((unexplained += Math.Max(gap, 0)) > unknown.Count(other => other.Sent <= call.Done))
                yield return $"a transfer was applied twice, or although it was not done: {call}";
            if (answered.Find(earlier => earlier.Done < call.Sent
                && earlier.Serial + (call.Amounts is null ? 0 : 1) > call.Serial)
                is { } newer)
                yield return $"went back: {newer}, then {call}";
            serial = call.Serial;
            balances = call.Balances!;
        }
    }
}
