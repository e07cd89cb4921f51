using KvStore.Storage;

namespace KvStore.Upgrade;

/// <summary>Enumerates the entries of an engine, as they are when the enumeration begins.</summary>
internal static class StoreScans
{
    public static IEnumerable<(byte[] Key, byte[] Value)> Scan(this LsmStore store, byte[] prefix)
    {
        using var entries = store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
        for (entries.SeekToFirst(); entries.Valid; entries.Next()) yield return (entries.Key.ToArray(), entries.Value.ToArray());
    }
}
