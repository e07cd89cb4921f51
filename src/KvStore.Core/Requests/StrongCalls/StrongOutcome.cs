namespace KvStore.Core.StrongCalls;

/// <summary>The reply to a <see cref="StrongOperation"/>, as the client protocol carries it.</summary>
internal abstract record StrongOutcome
{
    private StrongOutcome()
    {
    }

    /// <summary>Done: a read, or a change that took effect once. <paramref name="Value"/> is the value right after it.</summary>
    public sealed record Done(VersionedData Value, ulong Version) : StrongOutcome;

    /// <summary>A compare-and-set found something else; nothing was changed. <paramref name="Value"/> is what it found.</summary>
    public sealed record Mismatch(VersionedData Value) : StrongOutcome;

    /// <summary>Definitely not done: no primary was asked to accept the new value.</summary>
    public sealed record NotDone(StrongFailure Reason) : StrongOutcome;

    /// <summary>It may have taken effect, now or later; the same request id may be tried again safely.</summary>
    public sealed record Unknown(StrongFailure Reason) : StrongOutcome;
}

/// <summary>Why an operation on a strong key has no result.</summary>
internal enum StrongFailure
{
    /// <summary>No majority answered before the deadline.</summary>
    NoMajority = 1,

    /// <summary>Competing rounds on the same key interrupted this one until the deadline.</summary>
    Contention = 2,

    /// <summary>The ring has changed; the request must be sent again with the new one.</summary>
    StaleRing = 3,

    /// <summary>The history is too short to tell whether an earlier attempt took effect.</summary>
    TooManyChangesSince = 4,
}
