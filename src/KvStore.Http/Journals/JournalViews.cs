using System.Buffers.Text;
using KvStore.Client.Journals;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Http.Contracts.Journals;
using KvStore.Ports.Keys;

namespace KvStore.Http.Journals;

/// <summary>The lists that the HTTP API and the console show of event journals, a page at a time. It only reads.</summary>
internal sealed class JournalViews(JournalSession session, JournalQuery query)
{
    private const int PageBytes = 1 << 20, PartitionsAtOnce = 16;

    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2), PollInterval = TimeSpan.FromMilliseconds(500);

    public async Task<JournalPage<JournalSummary>> List()
    {
        var journals = await session.All();
        var rows = new List<JournalSummary>();
        var began = session.Time.GetTimestamp();
        foreach (var journal in journals)
        {
            var left = CountTimeout - session.Time.GetElapsedTime(began);
            var counts = (await session.Spaces.Counting.Contents(journal.Bucket, left))?.Rows.IfComplete();
            rows.Add(new JournalSummary(
                Bucket: journal.Bucket.Value,
                State: journal.Layout switch
                {
                    { Restoring: not null } => "restoring",
                    { Importing: not null } => "importing",
                    _ => "open",
                },
                Slices: journal.Layout.Slices,
                AllEvents: journal.Layout.IndexesAll,
                Events: counts?.Events,
                Snapshots: counts?.Snapshots,
                Bytes: counts?.Bytes));
        }
        return new(rows, Next: null);
    }

    public async Task<JournalPage<PersistenceIdSummary>> Ids()
    {
        var listing = new EntityListing(await session.Open(query.Bucket), query.Prefix);
        var (ids, next) = await listing.Page(query.Cursor(SortedRequest.MaxSortKeyBytes), query.Limit);
        var rows = ids.Select(one =>
            new PersistenceIdSummary(ShownRecords.TextOf(one.Id), one.Head.Highest, one.Head.DeletedTo, one.Head.IsPurged));
        return new([.. rows], next is null ? null : Base64Url.EncodeToString(next));
    }

    /// <summary>It goes through the partitions in order, so only each page is sorted by name.</summary>
    public async Task<JournalPage<TagSummary>> Tags()
    {
        var bucket = (await session.Open(query.Bucket)).Bucket;
        var ring = session.Spaces.Ring;
        var limit = query.Limit;
        var after = query.Cursor(JournalKeys.MaxNameBytes) is [_, ..] name ? Key.Create(name) : default;
        var first = after.IsNone ? 0 : ring.PartitionOf(new BucketKey(bucket, JournalKeys.Tag(after))).Value;
        var found = new List<(Key Tag, long LastOffset)>();
        foreach (var wave in ring.Partitions.Skip(first).Chunk(PartitionsAtOnce).TakeWhile(_ => found.Count <= limit))
        {
            var replies = await Task.WhenAll(wave.Select(partition =>
                session.Send(partition, new ListTags(bucket, partition.Value == first ? after : default, limit + 1))));
            found.AddRange(replies.SelectMany(ListTags.ReadReply));
        }
        var rows = found.Take(limit).OrderBy(one => one.Tag)
            .Select(one => new TagSummary(ShownRecords.TextOf(one.Tag), one.LastOffset));
        return new([.. rows], found.Count > limit ? Base64Url.EncodeToString(found[limit - 1].Tag.Span) : null);
    }

    /// <summary>Lists the events of an id, of a tag, or else of the whole journal.</summary>
    public async Task<JournalPage<ShownRecord>> Events()
    {
        var journal = await session.Open(query.Bucket);
        var began = session.Time.GetTimestamp();
        if (query is { Id: not null, Tag: not null } or { After: not null, Last: not null })
            throw JournalException.Wrong("'id' excludes 'tag', and 'after' excludes 'last'.");
        var page = query.Id is { } id
            ? await EventsOf(journal, id)
            : await EventsIn(journal, query.Tag is { } tag ? JournalKeys.Tag(tag) : JournalKeys.AllEvents);
        // A leader holds only a limited number of reads, and answers the others at once.
        if (query.Waits && page is { Items: [], Next: null })
            await session.Pause(PollInterval - session.Time.GetElapsedTime(began));
        return page;
    }

    public async Task<JournalPage<ShownRecord>> Snapshots()
    {
        var journal = await session.Open(query.Bucket);
        var id = query.RequiredId;
        var (headers, hasMore, _) = await journal.Snapshots(id, (query.After ?? -1) + 1, query.Limit);
        var rows = new List<ShownRecord>();
        var bytes = 0;
        var read = 0;
        for (; read < headers.Count && bytes < PageBytes; read++)
        {
            if (await journal.SnapshotPart(id, headers[read], 0) is not { } part) continue;
            rows.Add(ShownRecords.Of(id, headers[read], part, query.MaxBytes));
            bytes += part.Length;
        }
        return new(rows, hasMore || read < headers.Count ? $"{headers[read - 1].SequenceNr}" : null);
    }

    private async Task<JournalPage<ShownRecord>> EventsOf(JournalReader journal, Key id)
    {
        var after = query.Last is { } count ? Math.Max(0, (await journal.Heads(id)).Head.Highest - count) : query.After ?? 0;
        var (events, hasMore, highest) = await journal.Events(id, after + 1, long.MaxValue, query.Limit, query.Waits);
        if (highest == 0 && !query.Waits && (await journal.Snapshots(id, from: 0, limit: 1)).Headers is [])
            throw new JournalException(new Problem(
                JournalException.Missing, $"There is no such persistence id in the journal in bucket '{journal.Bucket}'."));
        var position = hasMore ? events[^1].SequenceNr : Math.Max(after, highest);
        return PageOf(events.Select(stored => ShownRecords.Of(offset: null, id, stored, query.MaxBytes)), position, highest);
    }

    private async Task<JournalPage<ShownRecord>> EventsIn(JournalReader journal, Key index)
    {
        if (index == JournalKeys.AllEvents && !journal.Layout.IndexesAll)
            throw JournalException.Wrong("This journal was created with all-events = off, so name an id or a tag.");
        if (query.After is null) await journal.AwaitIndex(index);
        var after = query.Last switch
        {
            null => query.After ?? 0,
            0 => await journal.LastOffset(index),
            { } count => await journal.OffsetBeforeLast(index, count),
        };
        var (entries, reached, last) = await journal.Entries(index, after, query.Waits, chunks: Math.Min(query.Limit + 1, 256));
        var rest = new Queue<ListedEvent>(entries);
        var found = await journal.Fetch(index, rest, query.Limit, PageBytes);
        return PageOf(
            found.Select(one => ShownRecords.Of(one.Entry.Offset, one.Entry.Id, one.Event, query.MaxBytes)),
            rest.TryPeek(out var next) ? next.Entry.Offset - 1 : reached, last);
    }

    private static JournalPage<ShownRecord> PageOf(IEnumerable<ShownRecord> events, long position, long end) =>
        new([.. events], position < end ? $"{position}" : null) { Position = position, End = end };
}
