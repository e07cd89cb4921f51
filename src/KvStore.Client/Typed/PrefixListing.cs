using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Wire;

namespace KvStore.Client.Typed;

/// <summary>
/// Lists the keys of a bucket that begin with a prefix, in the order of their tokens. A cursor is the token of a page's last key.
/// Each failure throws. Thread-safe.
/// </summary>
internal sealed class PrefixListing(BucketKeys bucket, byte[] prefix)
{
    public const int PageKeys = 4096;

    /// <summary>A smaller page saves little, and a longer prefix would need many.</summary>
    private const int MinPageKeys = 256;

    private const int CursorDigits = 16;

    private KvClient Client => bucket.Client;

    /// <summary>Returns false if the text is not a cursor.</summary>
    public static bool TryParseCursor(string cursor, out Token after)
    {
        var isValid = ulong.TryParse(cursor, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value);
        after = new Token(value);
        return isValid && cursor.Length == CursorDigits;
    }

    /// <summary>Enumerates the keys that follow a cursor, or all keys if it is null.</summary>
    public IAsyncEnumerable<Key> After(Token? after, CancellationToken cancelled) => After(after, PageKeys, cancelled);

    /// <summary>Returns up to a number of keys, and a cursor if more follow. A page never separates equal tokens.</summary>
    public async Task<(List<Key> Keys, string? Cursor)> Page(Token? after, int limit, CancellationToken cancelled)
    {
        var definition = await bucket.Definition(cancelled);
        var keys = new List<Key>();
        await foreach (var key in After(after, Math.Clamp(limit + 1, MinPageKeys, PageKeys), cancelled))
        {
            if (keys.Count >= limit && definition.TokenOf(key) != definition.TokenOf(keys[^1]))
                return (keys, definition.TokenOf(keys[^1]).ToString());
            keys.Add(key);
        }
        return (keys, null);
    }

    /// <summary>Returns a listed key as a string. With replacement characters, the string would name another key.</summary>
    public string TextOf(Key key) => Utf8.IsValid(key.Span)
        ? Encoding.UTF8.GetString(key.Span)
        : throw new KvException(
            $"The key {key} in bucket '{bucket.Name}' is not UTF-8 text, so the listing has stopped. Nothing was changed. "
            + "List with a prefix that leaves it out, or with SCAN on the Redis port.");

    private async IAsyncEnumerable<Key> After(Token? after, int wanted, [EnumeratorCancellation] CancellationToken cancelled)
    {
        var definition = await bucket.Definition(cancelled);
        var slot = SlotOfPrefix(definition.Placement);
        var from = ScanPosition.Of(HashSlot.StartOf(slot ?? 0));
        if (after is { } last && ScanPosition.Of(last) > from) from = ScanPosition.Of(last);
        ScanPosition? end = slot is < HashSlot.Count - 1 ? ScanPosition.Of(HashSlot.StartOf(slot.Value + 1)) : null;

        // Few keys of a page may have the prefix, unless it is empty or selects their slot.
        var pageKeys = slot is null && prefix.Length > 0 ? PageKeys : wanted;
        var ring = await Client.GetRingAsync();
        var pattern = Version7.ListsByPattern(ring.Level) ? PatternOfPrefix() : null;
        await foreach (var listed in KeyPages.Read(ring, from, start => Fetch(start, pageKeys, pattern, cancelled), end))
        {
            var isOnEarlierPage = after is not null && definition.TokenOf(listed.Key) <= after;
            if (isOnEarlierPage || !listed.Key.Span.StartsWith(prefix)) continue;

            // A primary that has missed a delete still lists the key.
            if (listed.IsAgreed || await Exists(listed.Key, cancelled)) yield return listed.Key;
        }
    }

    /// <summary>Returns the hash slot of all keys with the prefix, or null if they may be in several.</summary>
    private int? SlotOfPrefix(KeyPlacement placement) => placement switch
    {
        KeyPlacement.Together => HashSlot.Of(bucket.Name),
        KeyPlacement.Tag => HashSlot.OfPrefix(prefix),
        _ => null,
    };

    /// <summary>Returns a pattern by which the nodes can leave out most other keys; null if there is none.</summary>
    private Key? PatternOfPrefix()
    {
        var start = GlobPattern.LiteralStartOf(prefix.AsSpan(0, Math.Min(prefix.Length, StoredRange.MaxPatternBytes - 1)));
        return start.IsEmpty ? null : Key.Create((byte[])[.. start, (byte)'*']);
    }

    /// <summary>Each attempt goes to another node.</summary>
    private async Task<ListResult> Fetch(ScanPosition from, int pageKeys, Key? pattern, CancellationToken cancelled)
    {
        for (var attempt = 1; ; attempt++)
        {
            var call = new ListCall(bucket.Name, from, pageKeys, attempt, Client.Options.RequestTimeout) { Pattern = pattern };
            var listed = await Client.Send(call, cancelled);
            if (listed.Page is not null) return listed;
            if (DenialText.IsDenial(listed.Problem)) throw new KvException(listed.Problem);
            if (attempt == Client.Options.MaxAttempts)
                throw new KvException($"The keys could not be listed. {listed.Problem} Nothing was changed. Try again.");
        }
    }

    private async Task<bool> Exists(Key key, CancellationToken cancelled)
    {
        var call = new ReadCall(new BucketKey(bucket.Name, key), GetOptions.Default, Client.Options.RequestTimeout);
        var read = await Client.Send(call, cancelled);
        return read.Status == ReadStatus.WrongType || read.EnsureKnown().IsFound;
    }
}
