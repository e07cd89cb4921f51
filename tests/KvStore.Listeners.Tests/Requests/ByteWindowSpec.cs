using KvStore.Listeners.Requests;

namespace KvStore.Listeners.Tests.Requests;

public sealed class ByteWindowSpec
{
    private const int Bytes = 4_000_000, Requests = 200;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    /// <summary>The cluster serves one request at a time, and changes its speed halfway. Every tenth client has left.</summary>
    [Theory]
    [InlineData(4000, 4000, 1)]
    [InlineData(100, 800, 1)]
    [InlineData(4000, 10, 17)]
    public void No_request_times_out_behind_others_at_any_speed(int firstMilliseconds, int laterMilliseconds, int finalInFlight)
    {
        var clock = new Clock();
        var (window, running) = (new ByteWindow(clock), new Queue<(int Number, TimeSpan Since)>());
        var entries = Enumerable.Range(0, Requests).Select(number => new ByteWindow.Entry(Bytes, Budget, _ =>
        {
            if (number % 10 != 0) running.Enqueue((number, clock.Now));
            return number % 10 != 0;
        })).ToList();
        entries.ForEach(window.Add);
        while (running.TryDequeue(out var next))
        {
            clock.Now += TimeSpan.FromMilliseconds(next.Number < Requests / 2 ? firstMilliseconds : laterMilliseconds);
            Assert.InRange(clock.Now - next.Since, TimeSpan.Zero, Budget);
            window.End(entries[next.Number], isServed: true);
        }
        Assert.Equal(finalInFlight, (int)(entries[^1].InFlight / Bytes));
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
