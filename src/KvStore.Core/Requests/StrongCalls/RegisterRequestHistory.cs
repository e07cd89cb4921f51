using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.StrongCalls;

/// <summary>
/// A register's summary of the requests that are no longer in <see cref="RegisterValue.Recent"/>. It is used to detect retries.
/// Some senders, called counting senders, report with each command the sequence number up to which they have all replies (the
/// settled number). Only their requests above that number are kept; a request at or below it is a duplicate.
/// </summary>
/// <param name="ChangedAt">The time of the last change, in milliseconds since 1970 (UTC).</param>
/// <param name="EvictedVersion">The highest version of an evicted request from a non-counting sender.</param>
/// <param name="EvictedUnsettledVersion">The highest version of a counting sender's request that was evicted although it
/// may still be retried.</param>
/// <param name="Settled">The settled sequence number of each counting sender, most recent writer last.</param>
internal sealed record RegisterRequestHistory(
    long ChangedAt, ulong EvictedVersion, ulong EvictedUnsettledVersion, ImmutableArray<RequestId> Settled)
{
    /// <summary>The maximum number of tracked senders. The least recently active one is evicted.</summary>
    public const int MaxSenders = 64;

    /// <summary>The maximum number of unsettled requests, across all senders.</summary>
    public const int MaxUnsettled = 512;

    /// <summary>The maximum size of a kept reply. For a longer one, only the request is recorded.</summary>
    public const int MaxReplyBytes = 1024;
}
