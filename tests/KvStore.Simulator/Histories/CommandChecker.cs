using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Histories;

/// <summary>
/// Checks that no acknowledged increment is lost or applied twice. Two increments with the same reply would have started from the
/// same value. The final value is at least the number of acknowledged increments, and at most the number that may have run.
/// </summary>
internal static class CommandChecker
{
    /// <param name="calls">Every call.</param>
    /// <param name="ends">The value of each counter after all faults are healed; null if it cannot be read.</param>
    public static IReadOnlyList<string> Check(IReadOnlyList<CommandCall> calls, IReadOnlyDictionary<BucketKey, long?> ends)
    {
        var violations = new List<string>();
        foreach (var ofKey in calls.GroupBy(call => call.Key))
        {
            foreach (var twice in ofKey.Where(call => call.Answer is not null).GroupBy(call => call.Answer)
                .Where(same => same.Count() > 1))
                violations.Add($"lost increment: {ofKey.Key} was {twice.Key} after {string.Join(" and after ", twice)}");
            var done = ofKey.Count(call => call.Result == RequestResult.Done);
            var most = ofKey.Count(call => call.Result != RequestResult.NotDone);
            if (!ends.TryGetValue(ofKey.Key, out var end) || end is null) violations.Add($"{ofKey.Key} can't be read in the end");
            else if (end < done) violations.Add($"lost increment: {ofKey.Key} ends at {end}, and {done} were acknowledged");
            else if (end > most)
                violations.Add($"increment made twice: {ofKey.Key} ends at {end}, and {most} were sent that may have been done");
        }
        return violations;
    }
}
