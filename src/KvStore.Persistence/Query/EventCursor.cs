using KvStore.Core.Identity;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Query;

/// <summary>Reads the events of one persistence id, between two inclusive sequence numbers.</summary>
internal sealed class EventCursor(OpenJournal journal, Key id, long from, long to, bool isLive) : ICursor
{
    private const int PageEvents = 1000;

    private bool _hasCaughtUp;
    private int _idleReads;

    public bool IsAtEnd { get; private set; }

    public async Task<List<FoundEvent>> Next()
    {
        var readAt = journal.Client.Now;
        var (events, hasMore, highest) = await journal.Reader.Events(id, from, to, PageEvents, waits: _hasCaughtUp);
        if (!isLive) to = Math.Min(to, highest);
        IsAtEnd = from > to || (!hasMore && highest >= to);
        // A recovery of the actor ends one wait without an event.
        _idleReads = _hasCaughtUp && events.Count == 0 ? _idleReads + 1 : 0;
        if (_idleReads > 1 && !IsAtEnd) await ICursor.Rest(journal.Client, readAt);
        _hasCaughtUp = !hasMore;
        if (events.Count > 0 && !IsAtEnd) from = events[^1].SequenceNr + 1;
        return events.ConvertAll(stored => new FoundEvent(stored.SequenceNr, id, stored));
    }
}
