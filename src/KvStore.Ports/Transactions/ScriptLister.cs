using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands.Copies;

namespace KvStore.Ports.Transactions;

/// <summary>Makes the listings that a script has missed, as KEYS and SCAN do outside a script. One caller at a time.</summary>
internal sealed class ScriptLister(KeyListing listing, LaneCall call, KeyListings listings)
{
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
        var pageKeys = Math.Min(request.Keys, KeyListing.PageKeys);
        var scan = new KeyListing.PageRequests(call.Bucket.Name, pageKeys, request.Filter.Only, call.Cancelled);
        var pages = 0;
        ScanPosition? next = null;
        var problem = await listing.Preferring(request.Filter.Pattern).EachFrom(scan, request.From, share, (page, after) =>
        {
            Collect(page, request.Filter, found);
            next = listing.Within(share, after);
            pages++;
            return pages < request.Pages && found.Count < request.Keys && !listings.IsFull;
        });
        if (problem is null) listings.Add(request, found, next);
        return problem;
    }

    private void Collect(IReadOnlyList<Key> page, KeyFilter filter, List<ScannedKey> found)
    {
        foreach (var key in page)
        {
            if (filter.Matches(key.Span)) found.Add(listings.Count(key.Memory));
        }
    }
}
