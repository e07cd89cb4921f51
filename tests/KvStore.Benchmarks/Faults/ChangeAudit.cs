using System.Diagnostics;
using System.Net;

namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Compares the stored values with the replies that the load received. A failed write may or may not have happened.
/// </summary>
/// <param name="Lost">Acknowledged changes that are missing.</param>
/// <param name="Doubled">Steps of counters that no request accounts for.</param>
/// <param name="Repeated">Increments that returned the same value as another.</param>
/// <param name="Unreadable">Keys that could not be checked.</param>
internal readonly record struct ChangeAudit(long Lost = 0, long Doubled = 0, long Repeated = 0, long Unreadable = 0)
{
    private static readonly TimeSpan ConvergesWithin = TimeSpan.FromSeconds(15);

    public bool IsClean => this == default;

    /// <summary>
    /// Reads back every changed key. One that is behind is read again, because hints may still be on their way.
    /// </summary>
    public static ChangeAudit Of(IReadOnlyList<Request> requests, IReadOnlyList<IPEndPoint> endpoints)
    {
        var keys = requests.Where(request => request.Kind != RequestKind.Get)
            .GroupBy(request => (request.Kind, request.Key, request.Field)).Select(writes => writes.ToArray()).ToArray();
        var audits = new ChangeAudit[keys.Length];
        var waited = Stopwatch.StartNew();
        var open = Enumerable.Range(0, keys.Length).ToArray();
        while (true)
        {
            ClosedLoad.ForEach(endpoints, open.Length, (index, plain, strong) =>
            {
                var writes = keys[open[index]];
                audits[open[index]] = OfKey(writes, writes[0].ReadBack(writes[0].IsStrong ? strong : plain));
            });
            open = [.. open.Where(key => audits[key].Lost + audits[key].Unreadable > 0)];
            if (open.Length == 0 || waited.Elapsed > ConvergesWithin) break;
            Thread.Sleep(1000);
        }
        return new ChangeAudit(
            audits.Sum(key => key.Lost), audits.Sum(key => key.Doubled), audits.Sum(key => key.Repeated),
            audits.Sum(key => key.Unreadable));
    }

    public override string ToString() => IsClean
        ? "none"
        : string.Join(", ", new[] { (Lost, "lost"), (Doubled, "doubled"), (Repeated, "repeated"), (Unreadable, "unreadable") }
            .Where(part => part.Item1 > 0).Select(part => $"{part.Item1} {part.Item2}"));

    private static ChangeAudit OfKey(Request[] writes, RespAnswer stored)
    {
        if (stored.Error is not null) return new ChangeAudit(Unreadable: 1);
        var value = Request.NumberIn(stored);
        var acknowledged = writes.Where(write => write.Error is null).ToArray();
        if (writes[0].Kind is RequestKind.Increment or RequestKind.StrongIncrement)
        {
            return new ChangeAudit(
                Math.Max(0, acknowledged.Length - (value ?? 0)), Math.Max(0, (value ?? 0) - writes.Length),
                acknowledged.Length - acknowledged.DistinctBy(write => write.Result).Count());
        }
        // Overlapping writes may take effect in either order, and a failed write at any later time.
        var winner = writes.FirstOrDefault(write => write.Number == value);
        return new ChangeAudit(
            Lost: acknowledged.Count(write => winner is null || (winner.Error is null && write.Due > winner.Ended)));
    }
}
