using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;

namespace KvStore.Persistence.Projections;

/// <summary>Runs a projection's steps one after another, with a backoff after failures, and publishes its progress.</summary>
internal sealed class ProjectionActor : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200), LongestPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ConflictPause = TimeSpan.FromSeconds(1), MeasureInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Meter _meter = new(KvProjection.TelemetryName);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly KvProjection _projection;
    private readonly Instrument[] _gauges;
    private volatile ProjectionStatus? _status;
    private TimeSpan _pause = FirstPause;

    public ProjectionActor(KvProjection projection)
    {
        _projection = projection;
        _gauges =
        [
            AddGauge("kvstore.projection.lag", "Stored events that the projection has yet to handle", status => status.Lag),
            AddGauge("kvstore.projection.offset", "The offset of the last handled event", status => status.Offset),
        ];
        var runner = projection.NewRunner();
        Receive<Step>(_ =>
        {
            runner.Step(_stopping.Token).PipeTo(Self, success: isDone => new Stepped(isDone), failure: e => new Failed(e));
        });
        Receive<Stepped>(OnStepped);
        Receive<Failed>(OnFailed);
        Receive<Measure>(_ => OnMeasure());
        Receive<Measured>(OnMeasured);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Akka.NET calls this after <see cref="PostStop"/>.</summary>
    public void Dispose()
    {
        _stopping.Dispose();
        _meter.Dispose();
    }

    protected override void PreStart()
    {
        _log.Info("Projection {0} runs in this process.", _projection.Name);
        Self.Tell(new Step());
        Self.Tell(new Measure());
    }

    protected override void PostStop() => _stopping.Cancel();

    private void OnStepped(Stepped stepped)
    {
        _pause = FirstPause;
        if (stepped.IsDone) Self.Tell(new Step());
        else Timers.StartSingleTimer(nameof(Step), new Step(), ConflictPause);
    }

    private void OnFailed(Failed failed)
    {
        _log.Warning(failed.Cause, "Projection {0} will try again. {1}", _projection.Name, failed.Cause.Message);
        Timers.StartSingleTimer(nameof(Step), new Step(), _pause);
        _pause = _pause * 2 < LongestPause ? _pause * 2 : LongestPause;
    }

    /// <summary>Runs apart from the steps, so that the lag of a blocked handler is reported too.</summary>
    private void OnMeasure()
    {
        if (!Array.Exists(_gauges, gauge => gauge.Enabled)) OnMeasured(new Measured(Progress: null));
        else
            _projection.GetStatusAsync(_stopping.Token)
                .PipeTo(Self, success: status => new Measured(status), failure: _ => new Measured(Progress: null));
    }

    private void OnMeasured(Measured measured)
    {
        _status = measured.Progress;
        Timers.StartSingleTimer(nameof(Measure), new Measure(), MeasureInterval);
    }

    private ObservableGauge<long> AddGauge(string name, string description, Func<ProjectionStatus, long> value)
    {
        return _meter.CreateObservableGauge<long>(name, Observe, unit: null, description);

        IEnumerable<Measurement<long>> Observe()
        {
            if (_status is { } status)
                yield return new Measurement<long>(value(status), new KeyValuePair<string, object?>("name", _projection.Name));
        }
    }

    private abstract record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Step : Signal;

    private sealed record Stepped(bool IsDone) : Signal;

    private sealed record Failed(Exception Cause) : Signal;

    private sealed record Measure : Signal;

    private sealed record Measured(ProjectionStatus? Progress) : Signal;
}
