using KvStore.Core.Journals;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Lets a journal's appends wait while the previous batch is on its way to an index, so that those of several sources share a
/// batch. Their replies lose little: an index takes one delivery at a time, and an earlier batch would need another round for its
/// pickup. They never wait for a source. Akka.Persistence confirms a system's writes in order, so a source may be waiting for
/// another slice, and two leaders would wait for each other.
/// <para>Invariant: only appends wait, and for at most <see cref="MaxWait"/>.</para>
/// </summary>
internal static class AppendGathering
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the time until which the calls should wait, or null if their batch should begin.</summary>
    public static TimeSpan? DelayOf(List<LogCall> waiting, OutboxRelay outbox, TimeSpan now)
    {
        if (!waiting.TrueForAll(IsAppend)) return null;

        // Earlier replies wait for the pickup of this batch.
        if (outbox.HasMoreToSend) return null;

        var until = outbox.DeliveringSince + MaxWait;
        return now < until ? until : null;
    }

    private static bool IsAppend(LogCall call) =>
        call.Function is AppendEvents append && !append.Writes.Any(static write => write.IsClaim);
}
