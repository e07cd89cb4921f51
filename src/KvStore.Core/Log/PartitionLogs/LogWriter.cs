using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Gathers a member's changes into stores, and holds back each reply until the state that it reports is on disk. The member's
/// state in memory is ahead of its disk. Owned by a <see cref="LogMember"/>.
/// </summary>
internal sealed class LogWriter(LogOutput output)
{
    /// <summary>Charged for each store, so that the number of small stores in flight is limited too.</summary>
    private const int StoreOverhead = 4096;

    private readonly Queue<Pending> _inFlight = new();
    private List<LogChange> _gathered = [];
    private long _gatheredBytes;
    private long _completed;

    /// <summary>The size of the changes that are not on disk yet.</summary>
    public long UnstoredBytes { get; private set; }

    public bool HasGathered => _gathered.Count > 0;

    /// <summary>The number of stores so far.</summary>
    public (long Issued, long Completed) Stores => (_completed + _inFlight.Count, _completed);

    public void Add(LogChange change, long bytes = 0)
    {
        _gathered.Add(change);
        _gatheredBytes += bytes;
    }

    /// <summary>Stores the gathered changes. With a reply, the store is synced, and the reply is sent after it.</summary>
    public void Store(LogState? state, NodeId replyTo = default, LogMessage? reply = null, bool synced = false)
    {
        // A vote waits for the store that contains it.
        Invariant.Check(reply is not LogMessage.Promise promise || promise.Ballot == state?.Promised);
        Invariant.Check(reply is not LogMessage.Accepted accepted || accepted.Ballot == state?.Accepted);
        var pending = new Pending(_gathered, _gatheredBytes + StoreOverhead, replyTo, reply);
        _gathered = [];
        _gatheredBytes = 0;
        UnstoredBytes += pending.Bytes;
        _inFlight.Enqueue(pending);
        output.Effects.Add(new LogEffect.Store(pending.Changes, state, Synced: synced || reply is not null));
    }

    public void OnStored()
    {
        var stored = _inFlight.Dequeue();
        UnstoredBytes -= stored.Bytes;
        _completed++;
        if (stored.Reply is not null) output.Send(stored.ReplyTo, stored.Reply);
    }

    /// <summary>Returns the changes of rows that a read from the disk may miss, oldest first.</summary>
    public IReadOnlyList<RowWrite>[] UnstoredRows()
    {
        IReadOnlyList<RowWrite>[] rows = [];
        foreach (var pending in _inFlight) rows = Append(rows, pending.Changes);
        return Append(rows, _gathered);
    }

    private static IReadOnlyList<RowWrite>[] Append(IReadOnlyList<RowWrite>[] rows, List<LogChange> changes)
    {
        var count = rows.Length;
        foreach (var change in changes) count += change is LogChange.WriteRows ? 1 : 0;
        var next = rows.Length;
        Array.Resize(ref rows, count);
        foreach (var change in changes)
        {
            if (change is LogChange.WriteRows written) rows[next++] = written.Writes;
        }
        return rows;
    }

    private readonly record struct Pending(List<LogChange> Changes, long Bytes, NodeId ReplyTo, LogMessage? Reply);
}
