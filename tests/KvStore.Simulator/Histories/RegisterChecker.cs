using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;

namespace KvStore.Simulator.Histories;

/// <summary>
/// Checks that the history of strong keys is linearizable. Versions make this simple: they count the changes, and every reply
/// contains one.
/// </summary>
internal static class RegisterChecker
{
    public static IReadOnlyList<string> Check(IEnumerable<RegisterCall> history) =>
        [.. history.GroupBy(call => call.Key).SelectMany(calls => CheckKey(calls.Key, [.. calls]))];

    private static IEnumerable<string> CheckKey(BucketKey key, RegisterCall[] calls)
    {
        var answered = calls.Where(call => call.Value is not null).ToArray();
        foreach (var twice in answered.Where(call => call.HasChanged).GroupBy(call => call.Value!.Version)
            .Where(group => group.Count() > 1))
            yield return $"{key}: two changes made version {twice.Key}: {string.Join(" and ", twice)}";
        foreach (var call in answered)
        {
            var version = call.Value!.Version;
            if (call is
                {
                    HasChanged: true,
                    Command: StrongOperation.CompareAndSet { Expected: StrongExpectation.HasVersion expected },
                }
                && version != expected.Version + 1)
                yield return $"{key}: it was set though it was not what was expected: {call}";
            foreach (var later in answered.Where(later => later.Sent > call.Done))
            {
                if (later.Value!.Version < version || (later.HasChanged && later.Value.Version == version))
                    yield return $"{key}: went back: {call}, then {later}";
            }
        }
        foreach (var violation in CheckValues(key, calls, answered)) yield return violation;
    }

    /// <summary>Checks that each version has one value, and that a client wrote that value.</summary>
    private static IEnumerable<string> CheckValues(BucketKey key, RegisterCall[] calls, RegisterCall[] answered)
    {
        foreach (var version in answered.Where(call => call.Value!.Data is not null).GroupBy(call => call.Value!.Version))
        {
            var data = version.First().Value!.Data!.Value;
            if (version.Any(call => !call.Value!.Data!.Value.Span.SequenceEqual(data.Span)))
                yield return $"{key}: version {version.Key} has two values";
            var writer = Array.Find(calls, call => call.Writes is { } written && written.Span.SequenceEqual(data.Span));
            if (writer is null) yield return $"{key}: nobody has written what version {version.Key} holds";
            else if (writer.Outcome is StrongOutcome.Mismatch or StrongOutcome.NotDone)
                yield return $"{key}: version {version.Key} has a write that was reported as not done: {writer}";
        }
    }
}
