using static KvStore.Wire.ReportProtocol;

namespace KvStore.Node;

/// <summary>
/// What a node has recently done, for the reports that the web UI of any member requests. The listeners supply both parts, so a
/// simulated node has neither. Thread-safe.
/// </summary>
internal sealed class NodeActivity
{
    public SampleHistory History { get; } = new();

    /// <summary>Returns the given number of the newest entries of the Redis port's slow log.</summary>
    public Func<int, SlowLogExcerpt> ReadSlowLog { get; set; } = static _ => new SlowLogExcerpt(SlowerThan: null, []);

    /// <summary>Measures the whole process, which for an embedded node includes the application.</summary>
    public static ProcessFigures MeasureProcess() =>
        new((long)Environment.CpuUsage.TotalTime.TotalMilliseconds, Environment.ProcessorCount, Environment.WorkingSet);
}
