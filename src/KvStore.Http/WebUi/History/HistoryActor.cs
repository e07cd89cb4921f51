using Akka.Actor;
using KvStore.Node;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Wire;

namespace KvStore.Http.WebUi.History;

/// <summary>/user/kv-history: samples this node at the start of each interval, whether or not a web UI is open.</summary>
internal sealed class HistoryActor : ReceiveActor, IWithTimers
{
    public const string Name = "kv-history";

    /// <summary>Keeps a timer that is slightly early from firing in the interval that is about to end.</summary>
    private const long MarginMilliseconds = 50;

    private readonly NodeClock _clock = NodeClock.Get(Context.System);
    private readonly SampleHistory _history;
    private readonly Action? _afterSample;

    public HistoryActor(SampleHistory history, Action? afterSample)
    {
        _history = history;
        _afterSample = afterSample;
        Receive<Sample>(_ => OnSample());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="node">The node.</param>
    /// <param name="afterSample">Called after each sample.</param>
    public static Props Props(KvNode node, Action? afterSample = null) =>
        LocalProps.Of(() => new HistoryActor(node.Activity.History, afterSample));

    protected override void PreStart() => Self.Tell(Sample.Instance);

    private void OnSample()
    {
        var now = _clock.Now;
        _history.Record(now, _clock.Monotonic, RequestCounters.Times.Read(), NodeActivity.MeasureProcess());
        _afterSample?.Invoke();
        var untilNext = SampleHistory.IntervalMilliseconds - (now % SampleHistory.IntervalMilliseconds);
        Timers.StartSingleTimer(Sample.Instance, Sample.Instance, TimeSpan.FromMilliseconds(untilNext + MarginMilliseconds));
    }

    private sealed class Sample : ILocalMessage
    {
        public static readonly Sample Instance = new();
    }
}
