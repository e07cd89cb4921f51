using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi.History;

/// <summary>
/// The members' samples of one interval, added up. Its size does not depend on their number. Owned by a
/// <see cref="ClusterHistory"/>; not thread-safe.
/// </summary>
internal sealed class ChartPoint(long at)
{
    /// <summary>Requests per second, in the buckets of <see cref="RequestFigures.Times"/>.</summary>
    private double[] _rates = [];
    private double _failed;
    private double _cpuSum;
    private double _highestCpu;
    private double _memorySum;
    private long _highestMemory;
    private int _nodes;

    /// <summary>The revision of the history in which the point last changed.</summary>
    public long Revision { get; private set; }

    public void Add(HistorySample sample, long revision)
    {
        var milliseconds = (double)Math.Max(1, sample.Milliseconds);
        var times = sample.Requests.Times;
        if (_rates.Length < times.Length) Array.Resize(ref _rates, times.Length);
        for (var step = 0; step < times.Length; step++) _rates[step] += times[step] / milliseconds * 1000;
        _failed += sample.Requests.Failed / milliseconds * 1000;

        // The operating system counts processor time in ticks, so a short period can appear to exceed the whole.
        var cpu = Math.Min(1, sample.Process.CpuMilliseconds / milliseconds / Math.Max(1, sample.Process.Processors));
        _cpuSum += cpu;
        _highestCpu = Math.Max(_highestCpu, cpu);
        _memorySum += sample.Process.MemoryBytes;
        _highestMemory = Math.Max(_highestMemory, sample.Process.MemoryBytes);
        _nodes++;
        Revision = revision;
    }

    public Figures Read() => new(
        at, _nodes, Math.Round(_rates.Sum(), 2), Math.Round(_failed, 2), Percentile(0.5), Percentile(0.99),
        Math.Round(_cpuSum / _nodes, 4), Math.Round(_highestCpu, 4), (long)(_memorySum / _nodes), _highestMemory);

    /// <summary>Returns microseconds, or 0 without requests. history.js computes the live figures in the same way.</summary>
    private double Percentile(double part)
    {
        var left = part * _rates.Sum();
        for (var step = 0; step < _rates.Length; step++)
        {
            var rate = _rates[step];
            if (rate > 0 && left <= rate) return Math.Round(Math.Pow(2, (step + (left / rate)) / 2));
            left -= rate;
        }
        return 0;
    }

    /// <param name="At">The end of the interval, in milliseconds since 1970.</param>
    /// <param name="Nodes">The number of members that have contributed.</param>
    /// <param name="Rate">Their answered requests per second.</param>
    /// <param name="Failed">Their failed requests per second.</param>
    /// <param name="Median">The median latency in microseconds.</param>
    /// <param name="Slow">The 99th percentile of the latency.</param>
    /// <param name="Cpu">The average share of its processors that a member has used, from 0 to 1.</param>
    /// <param name="HighestCpu">The highest such share.</param>
    /// <param name="Memory">The average resident memory of a member, in bytes.</param>
    /// <param name="HighestMemory">The highest resident memory.</param>
    public sealed record Figures(
        long At, int Nodes, double Rate, double Failed, double Median, double Slow, double Cpu, double HighestCpu, long Memory,
        long HighestMemory);
}
