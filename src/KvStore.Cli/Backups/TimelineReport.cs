using System.Globalization;
using KvStore.Backups.Continuous;
using KvStore.Cli.Output;

namespace KvStore.Cli.Backups;

/// <summary>Prints the times that a continuous backup can restore, and when data was flushed or dropped.</summary>
internal sealed class TimelineReport(Catalog catalog, ArchiveDamage damage)
{
    private readonly CheckedTimes _times = CheckedTimes.Of(catalog, damage);

    public IEnumerable<object> Intervals => _times.Intact.Select(JsonOf);

    public IEnumerable<object> Gaps => Between.Concat(_times.Damaged).OrderBy(one => one.From.Stamp).Select(JsonOf);

    public IEnumerable<object> Events =>
        catalog.Events.Select(one => new { time = Text(one.Time), kind = one.Kind, name = one.Name });

    private IEnumerable<RestorableInterval> Between => catalog.Intervals.Select(catalog.WithIdleTime)
        .Zip(catalog.Intervals.Skip(1), (before, after) => new RestorableInterval(before.To, after.From));

    public static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public void Write()
    {
        if (catalog.Intervals.Count == 0) return;
        var times = new TextTable("from", "to", "restorable");
        var periods = _times.Intact.Select(one => (Period: one, Verdict: "yes"))
            .Concat(_times.Damaged.Select(one => (Period: one, Verdict: "no (damaged)")))
            .Concat(Between.Select(one => (Period: one, Verdict: "no (gap)")));
        foreach (var (period, verdict) in periods.OrderBy(one => one.Period.From.Stamp))
            times.Add(Text(period.From.Time), Text(period.To.Time), verdict);
        times.Write(Console.Out);
        if (catalog.Events.Count == 0) return;
        var events = new TextTable("time", "event", "name");
        foreach (var one in catalog.Events) events.Add(Text(one.Time), one.Kind, one.Name);
        events.Write(Console.Out);
        Console.WriteLine($"{Installation.Kv} restore --at with an event's time restores the state just before it.");
    }

    private static object JsonOf(RestorableInterval period) => new { from = Text(period.From.Time), to = Text(period.To.Time) };
}
