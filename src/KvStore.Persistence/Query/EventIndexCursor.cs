using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Client.Journals;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Query;

/// <summary>Reads an index in the order of its offsets, and fetches its events from their slices.</summary>
internal sealed class EventIndexCursor(OpenJournal journal, Key index, Offset? start, bool isLive) : ICursor
{
    private readonly JournalReader _reader = journal.Reader;
    private readonly Queue<ListedEvent> _unfetched = new();

    /// <summary>The offset up to which the index has been read; null before the first read.</summary>
    private long? _position;

    /// <summary>The last offset of a current query.</summary>
    private long _end = long.MaxValue;

    public bool IsAtEnd => _position >= _end && _unfetched.Count == 0;

    /// <summary>The offset up to which every stored event has been returned.</summary>
    public long Reached => _unfetched.TryPeek(out var next) ? next.Entry.Offset - 1 : _position ?? 0;

    public async Task<List<FoundEvent>> Next()
    {
        _position ??= await Begin();
        if (_unfetched.Count == 0) await ReadIndex(_position.Value);
        return (await _reader.Fetch(index, _unfetched))
            .ConvertAll(found => new FoundEvent(found.Entry.Offset, found.Entry.Id, found.Event));
    }

    /// <summary>Returns the offset after which the query begins.</summary>
    private async Task<long> Begin()
    {
        if (index == JournalKeys.AllEvents && !journal.Layout.IndexesAll)
            throw new KvException(
                $"The journal in bucket '{_reader.Bucket}' was created with all-events = off, so it has no such query. "
                + "Query by tag.");
        if (!isLive || start is FromEnd) await _reader.AwaitIndex(index);
        if (start is FromEnd last) return await _reader.OffsetBeforeLast(index, last.Count);
        var offset = (start as Sequence)?.Value ?? 0;
        // The highest number is no saved position: it asks for nothing.
        if (offset is > 0 and < long.MaxValue) await RequireIssued(offset);
        return Math.Clamp(offset, 0, long.MaxValue - 1);
    }

    private async Task RequireIssued(long offset)
    {
        if (offset <= await _reader.LastOffset(index)) return;
        // After a restore, an index without entries begins above the floor.
        if (offset <= JournalKeys.ReadCounter(await journal.Get(journal.Slice(0), JournalKeys.OffsetFloor))) return;
        // So does the next entry after a rewind or a physical restore, which may have lost the last ones.
        if (await journal.MayHaveLostEvents()) return;
        await _reader.AwaitIndex(index);
        if (await _reader.LastOffset(index) is var last && offset > last)
            throw new KvException(
                $"The query starts after offset {offset}, but index {index} of the journal in bucket '{_reader.Bucket}' ends at "
                + $"{last}, so it would skip new events. Nothing was read. The offset belongs to another journal or tag, or the "
                + "bucket was emptied. Restore the journal, or reset the saved offset.");
    }

    private async Task ReadIndex(long after)
    {
        var readAt = journal.Client.Now;
        var (entries, reached, lastOffset) = await _reader.Entries(index, after, waits: isLive);
        if (!isLive) _end = Math.Min(_end, lastOffset);
        foreach (var listed in entries.Where(one => one.Entry.Offset <= _end)) _unfetched.Enqueue(listed);
        _position = reached;
        if (isLive && reached == after) await ICursor.Rest(journal.Client, readAt);
    }
}
