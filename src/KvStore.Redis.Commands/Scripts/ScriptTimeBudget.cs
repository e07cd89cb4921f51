namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// The time that is left for the scripts of one command: those of a transaction share it. Time is the processor time of their
/// thread, so a busy or paused machine stops no script. One owner, on one thread.
/// </summary>
internal sealed class ScriptTimeBudget
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(ScriptLimits.Milliseconds);

    /// <summary>
    /// Reading the processor time is a system call, so it starts only after this long on the ordinary clock. Most scripts have
    /// ended by then, and a simulated clock stands still while a script runs.
    /// </summary>
    private static readonly TimeSpan Unmeasured = TimeSpan.FromMilliseconds(10);

    private Func<TimeSpan>? _clock, _processorTime;
    private TimeSpan _nextReading;
    private TimeSpan? _processorDeadline;
    private TimeSpan _extraTime;
    private long _untakenSteps;

    /// <summary>The steps that keys have added to the limit.</summary>
    public long ExtraSteps { get; private set; }

    public long StepsLeft { get; set; } = ScriptLimits.Steps;

    /// <summary>
    /// Whether the steps or the time have run out. Steps alone are not enough: one instruction may compare megabytes.
    /// </summary>
    public bool IsOver => StepsLeft < 0 || (_clock?.Invoke() is { } now && now > _nextReading && IsOutOfTime(now));

    public void Begin(CommandContext at)
    {
        if (_clock is null && at.Clock is { } clock)
        {
            _clock = clock;
            _processorTime = at.ProcessorTime ?? clock;
            _nextReading = clock() + Unmeasured;
        }
    }

    public void ExtendForKey()
    {
        _extraTime += TimeSpan.FromMicroseconds(ScriptLimits.MicrosecondsPerKey);
        _untakenSteps += ScriptLimits.StepsPerKey;
    }

    /// <summary>Returns the steps that keys have added since the last call. A running script keeps its own count.</summary>
    public long TakeExtraSteps()
    {
        var steps = _untakenSteps;
        _untakenSteps = 0;
        ExtraSteps += steps;
        return steps;
    }

    private bool IsOutOfTime(TimeSpan now)
    {
        var used = _processorTime!();
        var left = (_processorDeadline ??= used + Limit - Unmeasured) + _extraTime - used;
        // Processor time passes no faster than the clock.
        _nextReading = now + left;
        return left < TimeSpan.Zero;
    }
}
