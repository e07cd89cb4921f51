using System.Collections.Concurrent;
using System.Diagnostics;

namespace KvStore.Transfer.Following;

/// <summary>The failures that a long-running command is waiting out, at most one for each of its parts. Thread-safe.</summary>
/// <param name="remark">Shows the beginning of each.</param>
internal sealed class Outages(Action<string> remark)
{
    private readonly ConcurrentDictionary<object, (string Problem, long Began)> _current = [];

    public void Report(object part, string problem)
    {
        var isKnown = _current.Values.Any(outage => outage.Problem == problem);
        var isNew = _current.TryAdd(part, (problem, Stopwatch.GetTimestamp()));
        if (isNew && !isKnown) remark($"{problem.TrimEnd('.')}. kv keeps trying.");
    }

    public void End(object part) => _current.TryRemove(part, out _);

    public void EndAll() => _current.Clear();

    /// <summary>Reports a problem, or ends the outage if there is none.</summary>
    public void Set(object part, string? problem)
    {
        if (problem is null) End(part);
        else Report(part, problem);
    }

    /// <summary>Returns the problem of a part that has been failing for this long, or null.</summary>
    public string? LastingFor(TimeSpan time) =>
        _current.Values.FirstOrDefault(outage => Stopwatch.GetElapsedTime(outage.Began) >= time).Problem;
}
