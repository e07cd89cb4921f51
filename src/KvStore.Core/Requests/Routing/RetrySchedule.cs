namespace KvStore.Core.Routing;

/// <summary>
/// Decides whether and when a failed request is sent again. The listeners and the .NET client use it, each with its own limits.
/// Pauses start at 10 ms and double with each attempt.
/// </summary>
/// <param name="MaxAttempts">The maximum number of attempts, including the first.</param>
/// <param name="ImmediateRetries">The number of retries that are sent without a pause.</param>
/// <param name="MaxDoublings">The number of times that the pause doubles.</param>
internal readonly record struct RetrySchedule(int MaxAttempts, int ImmediateRetries, int MaxDoublings)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the pause after the given number of attempts. The factor adds jitter.</summary>
    public TimeSpan PauseAfter(int attempts, double factor = 1) => attempts <= ImmediateRetries
        ? TimeSpan.Zero
        : FirstPause * (Math.Pow(2, Math.Min(attempts - ImmediateRetries - 1, MaxDoublings)) * factor);

    /// <summary>Returns whether another attempt may follow, given the time that will remain when it starts.</summary>
    public bool Allows(int attempts, TimeSpan remaining) => attempts < MaxAttempts && remaining > TimeSpan.Zero;
}
