using KvStore.Node;
using static KvStore.Node.SampleHistory;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Listeners.Tests.WebUi;

public sealed class SampleHistorySpec
{
    private const long Start = 1_700_000_000_000;

    private readonly SampleHistory _history = new();

    [Fact]
    public void A_sample_has_what_happened_since_the_last_interval_and_the_current_memory()
    {
        _history.Record(Start + 4000, monotonic: 0, new RequestFigures(1, [5, 7]), new ProcessFigures(100, 2, 1000));
        _history.Record(Start + 9000, monotonic: 5000, new RequestFigures(2, [6, 7]), new ProcessFigures(200, 2, 2000));
        Assert.Empty(_history.After(0));

        _history.Record(Start + 10_050, monotonic: 6050, new RequestFigures(4, [15, 8]), new ProcessFigures(400, 2, 3000));
        var sample = Assert.Single(_history.After(0));
        Assert.Equal((Start + 10_000, 6050, 3), (sample.At, sample.Milliseconds, sample.Requests.Failed));
        Assert.Equal<long>([10, 1], sample.Requests.Times);
        Assert.Equal(new ProcessFigures(300, 2, 3000), sample.Process);
        Assert.Empty(_history.After(sample.At));
    }

    [Fact]
    public void Only_the_last_hour_is_kept()
    {
        for (var interval = 0; interval <= 1000; interval++) RecordAt(interval);
        Assert.Equal(Enumerable.Range(641, MaxSamples).Select(TimeOf), _history.After(0).Select(sample => sample.At));
    }

    [Fact]
    public void Sampling_continues_in_order_after_the_clock_is_set_back()
    {
        foreach (var interval in (int[])[0, 1, 2, 500, 501, 3, 4]) RecordAt(interval);
        Assert.Equal([TimeOf(3), TimeOf(4)], _history.After(0).Select(sample => sample.At));
    }

    private static long TimeOf(int interval) => Start + (interval * IntervalMilliseconds);

    private void RecordAt(int interval) =>
        _history.Record(TimeOf(interval), monotonic: 0, new RequestFigures(0, []), new ProcessFigures(0, 1, 0));
}
