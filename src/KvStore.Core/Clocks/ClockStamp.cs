namespace KvStore.Core.Clocks;

/// <summary>
/// The sender's clocks in a gossip message. A reply echoes the request's stamp, which gives the requester the round-trip time.
/// </summary>
/// <param name="Wall">The raw wall clock, in milliseconds since 1970 (UTC). Never the corrected one: a correction must not
/// confirm itself.</param>
/// <param name="SentAt">The monotonic clock, in milliseconds.</param>
/// <param name="Echo"><see cref="SentAt"/> of the request if this message is a reply; otherwise null.</param>
internal sealed record ClockStamp(long Wall, long SentAt, long? Echo)
{
    /// <summary>The largest value of any field.</summary>
    public const long Max = (1L << 48) - 1;
}
