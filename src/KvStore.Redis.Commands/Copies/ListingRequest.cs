using KvStore.Core.Placement;

namespace KvStore.Redis.Commands.Copies;

/// <summary>A listing that a script has missed. It ends after the page that reaches either amount.</summary>
/// <param name="Filter">The keys to list.</param>
/// <param name="From">The position at which it starts.</param>
/// <param name="Keys">The number of keys that are enough.</param>
/// <param name="Pages">The number of pages that are enough.</param>
internal sealed record ListingRequest(KeyFilter Filter, ScanPosition From, int Keys, int Pages)
{
    private const int FirstPages = 32, MaxPages = 8192, Growth = 4;

    /// <summary>Whether it lists the whole bucket.</summary>
    public bool IsWhole => Pages == int.MaxValue;

    public static ListingRequest Whole(KeyFilter filter) => new(filter, ScanPosition.Start, int.MaxValue, int.MaxValue);

    public static ListingRequest First(KeyFilter filter, ScanPosition from, int keys) => new(filter, from, keys, FirstPages);

    /// <summary>Returns a longer listing, so that a script that scans to the end needs few evaluations.</summary>
    public ListingRequest ContinuedAt(ScanPosition from) =>
        new(Filter, from, Math.Min(Growth * Keys, KeyListings.MaxKeys), Math.Min(Growth * Pages, MaxPages));
}
