using KvStore.Commands.Copies;
using KvStore.Core.Identity;

namespace KvStore.Listeners.Keys;

/// <summary>Makes the listings that a script has missed, as KEYS and SCAN do outside a script. One caller at a time.</summary>
internal sealed class ScriptLister(KeyListing listing, LaneCall call, KeyListings listings, TimeProvider time)
{
    private long _advancedAt = time.GetTimestamp();

    /// <summary>The time since the last page. It may be read while the listing runs.</summary>
    public TimeSpan WaitsFor => time.GetElapsedTime(Volatile.Read(ref _advancedAt));

    public TimeSpan SlowestPage { get; private set; }

    /// <summary>Returns the problem that has ended it, or null. At a limit, it leaves the listing wanted.</summary>
    public async Task<Problem?> ListWanted()
    {
        var share = call.Origin?.Share?.Invoke();
        while (listings is { Excess: null, Wanted: [var request, ..] })
        {
            var problem = await (request.IsWhole ? ListWhole(request, share) : ListRange(request, share));
            if (problem is not null) return problem;
        }
        return null;
    }

    private async Task<Problem?> ListWhole(ListingRequest request, IReadOnlySet<PartitionId>? share)
    {
        List<ScannedKey> found = [];
        var problem = await listing.Preferring(request.Filter.Pattern).Each(call.Bucket.Name, page =>
        {
            Collect(page, request.Filter, found);
            return !listings.IsFull;
        }, call.Cancelled, share);
        if (problem is null && !listings.IsFull) listings.Add(request, found, next: null);
        return problem;
    }

    private async Task<Problem?> ListRange(ListingRequest request, IReadOnlySet<PartitionId>? share)
    {
        List<ScannedKey> found = [];
        var matching = listing.Preferring(request.Filter.Pattern);
        var pageKeys = Math.Min(request.Keys, KeyListing.PageKeys);
        var next = listing.Within(share, request.From);
        for (var pages = 0; next is { } from && pages < request.Pages; pages++)
        {
            var outcome = await matching.Page(call.Bucket.Name, from, pageKeys, call.Cancelled, request.Filter.Only);
            if (!outcome.TryGet(out var page, out var problem)) return problem;
            Collect(page.Keys, request.Filter, found);
            next = listing.Within(share, page.Next);
            if (found.Count >= request.Keys || listings.IsFull) break;
        }
        listings.Add(request, found, next);
        return null;
    }

    private void Collect(IReadOnlyList<Key> page, KeyFilter filter, List<ScannedKey> found)
    {
        if (WaitsFor > SlowestPage) SlowestPage = WaitsFor;
        Volatile.Write(ref _advancedAt, time.GetTimestamp());
        foreach (var key in page)
        {
            if (filter.Matches(key.Span)) found.Add(listings.Count(key.Memory));
        }
    }
}
