using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>The last fields of the messages of a listing, which only a listing of states has.</summary>
internal static class StoredPageFields
{
    /// <summary>A key of one byte with its length, a hash, and an empty state.</summary>
    private const int MinKey = 4;

    public static void Write(WireWriter writer, StoredRange? range)
    {
        if (range is null) return;
        writer.Flag(true);
        writer.Bytes(range.After.Span);
        writer.Bytes(range.Pattern.Span);
        writer.Flag(range.OmitsStates);
    }

    public static StoredRange? RangeOrNone(ref WireReader reader) => reader.HasMore && reader.Flag()
        ? new StoredRange(KeyOrNone(ref reader, Key.MaxLength))
        {
            Pattern = KeyOrNone(ref reader, StoredRange.MaxPatternBytes), OmitsStates = reader.Flag(),
        }
        : null;

    public static void Write(WireWriter writer, StoredPage? page)
    {
        if (page is null) return;
        writer.Flag(true);
        writer.List(page.Keys, static (target, stored) =>
        {
            target.Bytes(stored.Key.Span);
            target.Number(stored.Hash);
            target.Bytes(stored.State.Span);
        });
        writer.Bytes(page.Through.Span);
    }

    public static StoredPage? PageOrNone(ref WireReader reader) => reader.HasMore && reader.Flag()
        ? new StoredPage(
            reader.List(
                WireLimits.MaxPage, MinKey,
                static (ref WireReader source) =>
                    new StoredKey(source.BareKey(), source.Number(), source.Bytes(WireLimits.MaxState))),
            KeyOrNone(ref reader, Key.MaxLength))
        : null;

    public static Key? PatternOrNone(ref WireReader reader) =>
        KeyOrNone(ref reader, StoredRange.MaxPatternBytes) is { IsNone: false } pattern ? pattern : null;

    private static Key KeyOrNone(ref WireReader reader, int maxBytes) =>
        reader.Bytes(maxBytes) is { IsEmpty: false } bytes ? Key.Create(bytes) : default;
}
