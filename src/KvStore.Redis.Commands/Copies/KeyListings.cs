using KvStore.Core.Placement;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// The listings that the scripts of one command have needed. A script cannot list keys itself, so it continues as if there were
/// none. Its caller makes the <see cref="Wanted"/> listings, and evaluates it again. One owner; not thread-safe.
/// <para>Invariant: a range never changes, so each evaluation gets further than the previous one.</para>
/// </summary>
internal sealed class KeyListings(Func<ReadOnlyMemory<byte>, ScanPosition> positionOf)
{
    /// <summary>The maximum number of keys in all listings.</summary>
    public const int MaxKeys = 100_000;

    /// <summary>The maximum number of listings. Each KEYS with another pattern scans the whole bucket.</summary>
    public const int MaxListings = 256;

    /// <summary>The memory of a listed key, beside its name.</summary>
    private const int KeyBytes = 64;

    private static readonly Reply.Error TooMany = new(
        "ERR",
        $"the script lists too many keys (the limit is {MaxKeys} keys with {KeyLimits.MaxNameBytes} bytes of names, in "
        + $"{MaxListings} listings); nothing was changed. Use a narrower pattern, or one step of SCAN in each script.");

    private readonly List<ListedRange> _ranges = [];
    private readonly List<ListingRequest> _wanted = [];
    private int _keys;
    private long _nameBytes;

    /// <summary>The listings that scripts have missed.</summary>
    public IReadOnlyList<ListingRequest> Wanted => _wanted;

    public long MemoryBytes => _nameBytes + ((long)_keys * KeyBytes);

    /// <summary>Whether listing must stop. The last page may have exceeded the limit.</summary>
    public bool IsFull => _keys > MaxKeys || _nameBytes > KeyLimits.MaxNameBytes;

    /// <summary>The limit that has been exceeded, or null. Reading ahead exceeds none unless the script needs more.</summary>
    public Reply.Error? Excess => (IsFull && _wanted.Count > 0) || HasTooManyListings ? TooMany : null;

    private bool HasTooManyListings => _ranges.Count + _wanted.Count > MaxListings;

    public ScanPosition PositionOf(ReadOnlyMemory<byte> key) => positionOf(key);

    /// <summary>Returns all matching keys, or null if they have yet to be listed.</summary>
    public ListedRange? FindAll(KeyFilter filter)
    {
        var found = _ranges.Find(range => range.Request.IsWhole && range.Request.Filter.IsSameAs(filter));
        if (found is null) Want(ListingRequest.Whole(filter));
        return found;
    }

    /// <summary>Returns the range with a position, or null if it has yet to be listed.</summary>
    public ListedRange? Find(KeyFilter filter, ScanPosition from, int count)
    {
        var found = _ranges.Find(range => range.Contains(from) && range.Request.Filter.IsSameAs(filter));
        if (found is not null) return found;
        var previous = _ranges.Find(range => range.Next == from && range.Request.Filter.IsSameAs(filter));
        Want(previous?.Request.ContinuedAt(from) ?? ListingRequest.First(filter, from, count));
        return null;
    }

    /// <summary>Counts a key toward the limits, and returns its entry for <see cref="Add"/>.</summary>
    public ScannedKey Count(ReadOnlyMemory<byte> key)
    {
        _keys++;
        _nameBytes += key.Length;
        // The key may be part of a large message.
        return new ScannedKey(positionOf(key), key.ToArray());
    }

    /// <summary>Adds the result of a wanted listing, in any order.</summary>
    public void Add(ListingRequest request, IEnumerable<ScannedKey> keys, ScanPosition? next)
    {
        _wanted.Remove(request);
        _ranges.Add(new ListedRange(request, [.. keys.OrderBy(static key => key.Position)], next));
    }

    private void Want(ListingRequest request)
    {
        var isWanted = _wanted.Exists(other =>
            other.From == request.From && other.IsWhole == request.IsWhole && other.Filter.IsSameAs(request.Filter));
        if (!isWanted && !HasTooManyListings) _wanted.Add(request);
    }
}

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
