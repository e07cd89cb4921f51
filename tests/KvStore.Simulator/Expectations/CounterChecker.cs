using System.Globalization;

namespace KvStore.Simulator.Expectations;

/// <summary>
/// Checks one counter for <see cref="UserChecker"/>. Each increment adds another power of four, so the digits of a sum say how
/// often each was applied, and an increment with an unknown outcome cannot mask the loss of another. Pure.
/// </summary>
internal static class CounterChecker
{
    /// <summary>The number of increments that fit into a counter.</summary>
    public const int MaxIncrements = 31;

    public static long AmountOf(int increment) => 1L << (2 * increment);

    public static Violation? Check(IReadOnlyList<UserCall> calls, FaultLog faults)
    {
        var increments = calls.Where(call => call.Request.Amount != 0).ToDictionary(call => call, faults.CountsFrom);
        return calls.Where(call => call.IsAcknowledged)
            .Select(read => CheckSum(read, faults.HadMajority(read), increments))
            .FirstOrDefault(violation => violation is not null);
    }

    private static Violation? CheckSum(UserCall read, bool hadMajority, Dictionary<UserCall, TimeSpan> increments)
    {
        var sum = read.Reply.Values!.Sum(value => long.Parse(value, CultureInfo.InvariantCulture));
        var unexplained = sum;
        foreach (var (increment, countsFrom) in increments.Where(pair => pair.Key.Began <= read.Ended))
        {
            var amount = increment.Request.Amount;
            var times = sum / amount % 4;
            unexplained -= times * amount;
            if (times > 1)
                return new("repeated increment", $"is 0x{sum:x}, which has 0x{amount:x} {times} times", read, increment);
            if (times == 1 && increment.IsRefused)
                return new("refused write took effect", $"is 0x{sum:x}, which includes 0x{amount:x}", read, increment);
            var mustBeIncluded = increment == read || (hadMajority && countsFrom < read.Began);
            if (times == 0 && mustBeIncluded)
                return new("lost increment", $"is 0x{sum:x}, which lacks the acknowledged 0x{amount:x}", read, increment);
        }
        return unexplained == 0 ? null : new("unwritten value", $"is 0x{sum:x}, and nobody added 0x{unexplained:x}", read);
    }
}
