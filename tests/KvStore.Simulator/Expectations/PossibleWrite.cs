namespace KvStore.Simulator.Expectations;

/// <summary>A write or delete that was not refused, and what follows from its reply and from the faults. Immutable.</summary>
/// <param name="firstSeen">When a client had first read its value.</param>
internal sealed class PossibleWrite(UserCall call, FaultLog faults, TimeSpan? firstSeen)
{
    private readonly bool _hadMajority = faults.HadMajority(call);

    public UserCall Call => call;

    /// <summary>Null for a delete.</summary>
    public string? Value => call.Request.Value;

    /// <inheritdoc cref="FaultLog.CountsFrom"/>
    public TimeSpan CountsFrom { get; } = faults.CountsFrom(call);

    /// <summary>The time by which it was made, so that it cannot replace a write that began later.</summary>
    public TimeSpan MadeBy { get; } = call.IsAcknowledged ? call.Ended : firstSeen ?? TimeSpan.MaxValue;

    /// <summary>Whether its outcome is unknown, and no client has ever seen it.</summary>
    public bool IsUndecided => MadeBy == TimeSpan.MaxValue;

    /// <summary>The values that its client had read, if it passed their context.</summary>
    public IReadOnlyList<string> Seen => call.Request.Basis?.Reply.Values ?? [];

    public bool MayHaveExpiredBy(TimeSpan time) =>
        call.Request.TimeToLive is { } life && call.Began + life - faults.ClockSkew <= time;

    /// <summary>Whether an earlier write must be without effect once this one counts.</summary>
    public bool MustReplace(PossibleWrite earlier)
    {
        var seen = call.Request.Verb == Verb.GetAndDelete ? call.Reply.Values ?? [] : Seen;
        if (earlier.Value is { } value && seen.Contains(value)) return true;
        return _hadMajority && !call.Request.ReplacesOnlyItsBasis && earlier.CountsFrom < call.Began;
    }

    /// <summary>Whether some clock may have made this the later of two versions.</summary>
    public bool MayBeLaterThan(PossibleWrite other) => MadeBy >= other.Call.Began - faults.ClockSkew;
}
