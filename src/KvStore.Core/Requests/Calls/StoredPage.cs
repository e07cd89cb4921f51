using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>A key of a <see cref="StoredPage"/>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Hash">The hash of its state; 0 if only a read can tell the state.</param>
/// <param name="State">The encoded state; empty if it is omitted, or if a read is needed.</param>
internal readonly record struct StoredKey(Key Key, ulong Hash, ReadOnlyMemory<byte> State)
{
    public static StoredKey ToRead(Key key) => new(key, Hash: 0, State: default);
}

/// <summary>Consecutive keys of a bucket in one partition, including deleted and expired ones.</summary>
/// <param name="Keys">All keys of the range, ascending.</param>
/// <param name="Through">The inclusive end of the range; none at the end of the partition.</param>
internal sealed record StoredPage(ImmutableArray<StoredKey> Keys, Key Through)
{
    /// <summary>
    /// Combines the pages of several primaries, as far as all of them reach. A key keeps its state only if all have the same. The
    /// caller reads any other key, which merges and repairs its states.
    /// </summary>
    public static StoredPage Merge(IReadOnlyList<StoredPage> pages)
    {
        var through = pages.Select(page => page.Through).Where(end => !end.IsNone).DefaultIfEmpty().Min();
        var merged = ImmutableArray.CreateBuilder<StoredKey>(pages[0].Keys.Length);
        var positions = new int[pages.Count];
        for (var key = Lowest(pages, positions); !key.IsNone; key = Lowest(pages, positions))
        {
            if (!through.IsNone && key > through) break;
            merged.Add(Take(key, pages, positions));
        }
        return new StoredPage(merged.DrainToImmutable(), through);
    }

    private static Key Lowest(IReadOnlyList<StoredPage> pages, int[] positions)
    {
        Key lowest = default;
        for (var i = 0; i < positions.Length; i++)
        {
            var keys = pages[i].Keys;
            if (positions[i] == keys.Length) continue;
            if (lowest.IsNone || keys[positions[i]].Key < lowest) lowest = keys[positions[i]].Key;
        }
        return lowest;
    }

    /// <summary>Moves each page's position past the key.</summary>
    private static StoredKey Take(Key key, IReadOnlyList<StoredPage> pages, int[] positions)
    {
        StoredKey agreed = default;
        var isAgreed = true;
        for (var i = 0; i < positions.Length; i++)
        {
            var keys = pages[i].Keys;
            var hasKey = positions[i] < keys.Length && keys[positions[i]].Key == key;
            var own = hasKey ? keys[positions[i]] : default;
            if (hasKey) positions[i]++;

            // Another primary may have an acknowledged write that this one has missed, or the reverse.
            isAgreed &= own.Hash != 0 && (i == 0 || own.Hash == agreed.Hash);
            if (agreed.State.IsEmpty) agreed = own;
        }
        return isAgreed ? agreed : StoredKey.ToRead(key);
    }
}
