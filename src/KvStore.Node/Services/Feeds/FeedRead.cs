using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>
/// Takes a reader one step further under one ring: it delivers the keys in the next pages of the change lists, and then a part of
/// the snapshot, so that a long snapshot does not let the lists run out. Used once; not thread-safe.
/// <para>Invariant: a cursor passes an entry only after its key has been read, including the copy of the entry's node.</para>
/// </summary>
internal sealed class FeedRead(FeedRequests requests, Ring ring, BucketDefinition bucket, RequestMemory.Share memory)
{
    private const int ScannedAtOnce = 1024;

    private readonly FeedDelivery _delivery = new(requests, new KeyContents(requests, bucket), memory);
    private bool _isCurrent;

    /// <param name="from">The reader's position, or null.</param>
    /// <param name="start">Where a reader without a position begins.</param>
    /// <exception cref="FeedException">Nodes that the step needs have not answered.</exception>
    public async Task<(List<FeedItem> Items, FeedPosition Position, bool IsCurrent)> Run(FeedPosition? from, FeedStart start)
    {
        if (from?.IsAheadOf(ring) == true) throw FeedException.Unavailable("This node does not have the latest ring yet");
        var next = from?.Following(ring, bucket) is { } valid ? await Advance(valid) : null;
        if (next is null) return await Begin(withSnapshot: from is not null || start == FeedStart.Snapshot);
        next = next.Remembering(_delivery.Settled) with { Unfinished = _delivery.Rest };
        return (_delivery.Items, next, _isCurrent && next is { Scan: null, Unfinished: null });
    }

    /// <summary>The snapshot follows the cursors, so a write that it misses is listed after them.</summary>
    private async Task<(List<FeedItem>, FeedPosition, bool)> Begin(bool withSnapshot)
    {
        var all = ring.Members.Select(member => new ListCursor(member.Id, After: null)).ToList();
        var ends = await requests.ReadLists(ring, bucket.Name, all, spare: 0);
        var cursors = FeedCursors.Begin(ring, bucket, ends)
            ?? throw FeedException.Unavailable($"Only {ends.Count} of the {all.Count} nodes have answered");
        var position = FeedPosition.Begin(ring, bucket, cursors);
        return withSnapshot
            ? ([new FeedItem(FeedEventKind.Reset)], position with { Scan = ScanPosition.Start }, false)
            : ([], position, true);
    }

    /// <summary>Returns null if the reader must start again.</summary>
    private async Task<FeedPosition?> Advance(FeedPosition position)
    {
        if (position.Unfinished is { } rest)
        {
            await _delivery.Continue(rest);
            return position;
        }

        var next = await DeliverChanges(position);
        if (next is not { Scan: not null } || _delivery.Rest is not null) return next;
        _delivery.BeginPart();
        do next = await DeliverSnapshotPage(next);
        while (next.Scan is not null && !_delivery.IsFull);
        return next;
    }

    private async Task<FeedPosition?> DeliverChanges(FeedPosition position)
    {
        // The keys up to PageAfter count as delivered, which holds only for the pages that had them.
        var isResumed = !position.PageAfter.IsNone;
        var lists = position.Cursors.Lists.Where(list => !isResumed || list.Through is not null).ToList();
        var pages = await requests.ReadLists(ring, bucket.Name, lists, spare: position.Cursors.Copies - 1);
        var cursors = position.Cursors.Reading(pages);
        if (cursors.MayHaveMissed) return null;

        var wanted = WantedKey.In(pages, position);
        _delivery.BeginPart();
        var delivered = await _delivery.Add(wanted);
        if (delivered < wanted.Count) return position with { Cursors = cursors, PageAfter = wanted[delivered - 1].Key };
        _isCurrent = !isResumed && cursors.IsCurrent(pages);
        return position with { Cursors = cursors.Passing(pages, ring, bucket), PageAfter = default };
    }

    private async Task<FeedPosition> DeliverSnapshotPage(FeedPosition position)
    {
        var listing = new ClientProtocol.ListKeys(
            requests.AnyId, bucket.Name, position.Scan!.Value, ScannedAtOnce, requests.Timeout)
        {
            IsLatched = true,
        };
        var reply = await requests.Send(listing);
        if (reply is not ClientProtocol.KeysListed { Outcome: { Result: GetResult.Done } page })
            throw FeedException.OfRead($"The partition {ring.PartitionOf(listing.From.First).Value}", reply);

        var wanted = page.Keys.Select(static listed => listed.Key)
            .Where(key => position.ScanAfter.IsNone || OrderOf(key).CompareTo(OrderOf(position.ScanAfter)) > 0)
            .OrderBy(OrderOf)
            .Select(static key => new WantedKey(key))
            .ToList();
        var delivered = await _delivery.Add(wanted);

        // The snapshot is done only when its last collection is, so that page is listed once more.
        if (delivered < wanted.Count || _delivery.Rest is not null)
        {
            var last = wanted[delivered - 1].Key;
            return position with { Scan = ScanPosition.Of(bucket.TokenOf(last)), ScanAfter = last };
        }
        if (page.Next is null) _delivery.Items.Add(new FeedItem(FeedEventKind.SnapshotDone));
        return position with { Scan = page.Next, ScanAfter = default };
    }

    private (ulong Token, Key Key) OrderOf(Key key) => (bucket.TokenOf(key).Value, key);
}
