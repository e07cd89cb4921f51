using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>
/// Chooses the name under which an object's pages are stored. That is usually its key. A renamed object leaves its pages where
/// they are, so the next object at its former key needs a generated name.
/// <para>Invariant: an object whose <see cref="PageLayout.Name"/> is set has a <em>claim</em> under that name: a page that holds
/// the object's present key.</para>
/// </summary>
internal static class PageClaims
{
    /// <summary>The page number of a claim.</summary>
    public const long Page = PageLayout.First - 1;

    /// <summary>Begins a generated name. No text begins with these bytes, so it is not the key of another object.</summary>
    private static readonly byte[] Prefix = [0xFF, 0xFE, 0xFD, .. "kv.pages"u8];

    /// <summary>Returns a name for the pages of a new object; null if its key is free.</summary>
    /// <param name="store">The stored claims.</param>
    /// <param name="key">The object's key.</param>
    /// <param name="seed">Varies the names for a key that is renamed again and again, so that few are tried.</param>
    /// <param name="taken">A name whose claim is in the same storage batch.</param>
    public static Key? FreeNameFor(IPageStore store, BucketKey key, ulong seed, Key? taken)
    {
        var name = key;
        for (var attempt = 0UL; name.Key == taken || IsClaimed(store, name); attempt++)
        {
            var suffix = Encoding.ASCII.GetBytes($"{StableHash.Of(key.Key.Span):x16}{Mix64.Fold(seed, attempt):x16}");
            name = key with { Key = Key.Create((byte[])[.. Prefix, .. suffix]) };
        }
        return name == key ? default(Key?) : name.Key;
    }

    /// <summary>If the disk does not tell, a key counts as claimed, and a generated name, which rarely recurs, as free.</summary>
    public static bool IsClaimed(IPageStore store, BucketKey name)
    {
        try
        {
            return store.Read(name, Page) is not null;
        }
        catch (CellsException)
        {
            return store.HasRenames && !name.Key.Span.StartsWith(Prefix);
        }
    }
}
