using System.Collections;

namespace KvStore.Client.Values;

/// <summary>An item of a collection, and its counterpart in the collection that was read back, if that is known.</summary>
internal readonly record struct PairedItem(object? Item, object? Counterpart, bool IsPaired);

/// <summary>Matches the items of a collection with those of its copy.</summary>
internal static class CollectionItems
{
    /// <summary>Returns the items, or the values of a dictionary. Returns null if the copy has another number of them.</summary>
    public static IEnumerable<PairedItem>? Pair(IEnumerable original, IEnumerable copy, bool isDictionary)
    {
        var items = original.Cast<object?>().ToList();
        var copies = copy.Cast<object?>().ToList();
        var type = CollectionClass.Of(original.GetType());

        // A query may yield other items each time, or none after it has been written.
        if (type.IsCounted && items.Count != copies.Count) return null;
        if (isDictionary) return PairByKey(items, copies);
        if (type.IsCounted && !CollectionClass.Of(copy.GetType()).IsSet)
            return items.Zip(copies, static (item, counterpart) => new PairedItem(item, counterpart, IsPaired: true));

        // The order of a set may depend on hash codes, which can differ between an item and its copy.
        var equal = copies.ToHashSet();
        return items.Select(item =>
        {
            var isPaired = equal.TryGetValue(item, out var counterpart);
            return new PairedItem(item, counterpart, isPaired);
        });
    }

    private static IEnumerable<PairedItem> PairByKey(List<object?> entries, List<object?> copies)
    {
        var byKey = copies.Select(Split).ToLookup(static entry => entry.Key, static entry => entry.Value);
        return entries.Select(Split)
            .Select(entry => new PairedItem(entry.Value, byKey[entry.Key].FirstOrDefault(), byKey.Contains(entry.Key)));
    }

    /// <summary>An entry is a <see cref="DictionaryEntry"/> or a <see cref="KeyValuePair{TKey, TValue}"/>.</summary>
    private static DictionaryEntry Split(object? entry)
    {
        var type = entry!.GetType();
        var key = type.GetProperty(nameof(DictionaryEntry.Key))!.GetValue(entry)!;
        return new DictionaryEntry(key, type.GetProperty(nameof(DictionaryEntry.Value))!.GetValue(entry));
    }
}
