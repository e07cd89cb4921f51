using Akka.Actor;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Keeps one log's part of the node's counts current, and has the leader count the journals that lack totals, one page at a time.
/// Owned by a <see cref="LogDriver"/>.
/// </summary>
internal sealed class LogCounter(LogContext context, PartitionId partition, IActorRef self, PartitionTimers timers)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(10), RetryAfter = TimeSpan.FromSeconds(2);

    private RowTally _tally = new(context.Options.Extension);
    private RowCounts _reported;
    private long? _awaited;
    private bool _isScheduled;

    /// <inheritdoc cref="RowTally.Bytes"/>
    public long RowBytes => _tally.Bytes;

    /// <summary>Starts from the rows of a new session, or from none.</summary>
    public void Reset(RowTally? loaded = null)
    {
        _tally = loaded ?? new RowTally(context.Options.Extension);
        Update();
    }

    public void OnStore(LogEffect.Store store)
    {
        for (var change = 0; change < store.Changes.Count; change++)
        {
            if (store.Changes[change] is not LogChange.WriteRows rows) continue;
            for (var i = 0; i < rows.Writes.Count; i++) _tally.Apply(rows.Writes[i]);
        }
        Update();
    }

    /// <summary>Called after a change of the rows or the ring.</summary>
    public void Update()
    {
        if (_tally.Total != _reported) context.Disk.AddRows(_tally.Total.Minus(_reported));
        _reported = _tally.Total;
        if (!_isScheduled && _tally.UncountedIn(context.Requests.Ring) is not null) Schedule(ShortestPause);
    }

    public void OnDue()
    {
        _isScheduled = false;
        _awaited = null;
        if (_tally.UncountedIn(context.Requests.Ring) is not { } bucket) return;
        _awaited = context.Disk.NextLife();
        var coordinator = context.Coordinator();
        coordinator?.Tell(
            PartitionRequests.To(partition, new CountJournal(bucket), context.Requests), new TaggedRef(self, _awaited.Value));
        Schedule(coordinator is null ? RetryAfter : 2 * context.Requests.Timeouts.Request);
    }

    /// <summary>Returns false if the reply is not for a count.</summary>
    public bool OnReply(Tagged reply)
    {
        if (reply.Tag != _awaited) return false;
        Schedule(PartitionRequests.ReplyIn(reply.Answer) is { } bytes && CountJournal.ReadReply(bytes)
            ? ShortestPause + context.Disk.Pace.Take(PacedWork.Scan, JournalTotals.PageBytes)
            : RetryAfter);
        return true;
    }

    private void Schedule(TimeSpan delay)
    {
        _isScheduled = true;
        timers.Start(nameof(LogCounter), new Due(), delay);
    }

    public sealed class Due : ILocalMessage;
}
