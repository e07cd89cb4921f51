using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace KvStore.Transport.Loop;

/// <summary>
/// Charges the processor time, allocations, messages and system calls of the event loop's threads to the stages of a request,
/// and publishes them on the meter <c>KvStore.Stages</c>. A thread is in one stage until it enters the next. It is off by
/// default, because reading a thread's processor time is a system call. Thread-safe.
/// </summary>
internal static class StageMeter
{
    private static readonly Costs[] ByStage = [.. Enum.GetValues<Stage>().Select(stage => new Costs(stage))];
    private static Meter? _meter;

    [ThreadStatic]
    private static (Stage Stage, long Nanoseconds, long Bytes) _entered;

    /// <summary>The stage of the calling thread.</summary>
    public static Stage Current => _entered.Stage;

    /// <summary>Measures until the result is disposed. Call it before the loop has work.</summary>
    public static IDisposable Start()
    {
        var meter = new Meter("KvStore.Stages");
        Publish("kv.stage.time", "s", "Processor time of the event loop, by stage", costs => costs.Nanoseconds / 1e9);
        Publish("kv.stage.allocated", "By", "Bytes allocated on the event loop, by stage", costs => costs.Bytes);
        Publish("kv.stage.messages", "{message}", "Actor messages handled, by stage", costs => costs.Messages);
        Publish("kv.stage.system_calls", "{call}", "Polls, socket calls and log writes, by stage", costs => costs.SystemCalls);
        _meter = meter;
        return new Measuring();

        void Publish(string name, string unit, string description, Func<Costs, double> read) => meter.CreateObservableCounter(
            name, () => ByStage.Select(costs => new Measurement<double>(read(costs), costs.Label)), unit, description);
    }

    public static (long Messages, long Bytes) TotalsOf(Stage stage) => (ByStage[(int)stage].Messages, ByStage[(int)stage].Bytes);

    public static void Enter(Stage stage)
    {
        if (_meter is not null) Switch(stage);
    }

    /// <summary>Enters the stage of an actor that has received a message.</summary>
    public static void CountMessage(Stage stage)
    {
        if (_meter is null) return;
        Switch(stage);
        Interlocked.Increment(ref ByStage[(int)stage].Messages);
    }

    public static void CountSystemCall()
    {
        if (_meter is not null) Interlocked.Increment(ref ByStage[(int)_entered.Stage].SystemCalls);
    }

    /// <summary>The instruction counter of <c>kv bench cost</c> finds this method by name, and reads its argument.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Switch(Stage stage)
    {
        if (stage == _entered.Stage) return;
        var nanoseconds = ThreadClock.Nanoseconds;
        var bytes = GC.GetAllocatedBytesForCurrentThread();
        var left = ByStage[(int)_entered.Stage];
        Interlocked.Add(ref left.Nanoseconds, nanoseconds - _entered.Nanoseconds);
        Interlocked.Add(ref left.Bytes, bytes - _entered.Bytes);
        _entered = (stage, nanoseconds, bytes);
    }

    private sealed class Measuring : IDisposable
    {
        public void Dispose() => Interlocked.Exchange(ref _meter, null)?.Dispose();
    }

    private sealed class Costs(Stage stage)
    {
        public long Nanoseconds;
        public long Bytes;
        public long Messages;
        public long SystemCalls;

        public KeyValuePair<string, object?> Label { get; } = new("stage", stage.ToString().ToLowerInvariant());
    }
}
