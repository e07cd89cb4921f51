namespace KvStore.Client.Requests;

/// <summary>The limits of one request.</summary>
/// <param name="Deadline">The deadline for all attempts together.</param>
/// <param name="AttemptTimeout">The timeout of one attempt.</param>
/// <param name="MaxAttempts">The maximum number of attempts, including hedged reads.</param>
/// <param name="HedgeAfter">The delay before the request is also sent to a second node; null for never.</param>
internal readonly record struct RunLimits(TimeSpan Deadline, TimeSpan AttemptTimeout, int MaxAttempts, TimeSpan? HedgeAfter)
{
    /// <summary>Whether the request changes nothing, so that its attempts may overlap.</summary>
    public bool IsRead { get; init; }

    /// <summary>
    /// Whether an attempt that is marked as a repeat only looks for the reply to an earlier one, and never runs. That holds for
    /// the commands of buckets that are not strong.
    /// </summary>
    public bool RepeatsAreLookups { get; init; }

    /// <summary>Whether no node would recognize a repeat, so that only an attempt that was refused is replaced.</summary>
    public bool IsUnrepeatable { get; init; }
}
