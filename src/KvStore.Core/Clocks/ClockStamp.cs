namespace KvStore.Core.Clocks;

/// <summary>The clocks of the sender of a gossip message. A reply echoes the stamp that it answers, which gives the asker the round trip.</summary>
/// <param name="Wall">The raw wall clock, in milliseconds since 1970 (UTC). Never the corrected one: a correction must not confirm itself.</param>
/// <param name="SentAt">The monotonic clock, in milliseconds.</param>
/// <param name="Echo"><see cref="SentAt"/> of the message that this one answers; null if it answers none.</param>
public sealed record ClockStamp(long Wall, long SentAt, long? Echo)
{
    /// <summary>The largest value of any field.</summary>
    public const long Max = (1L << 48) - 1;
}
