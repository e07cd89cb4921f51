using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>An item, a key or a value of a collection, and its counterpart in the collection that was read back.</summary>
internal readonly record struct PairedItem(object? Item, object? Counterpart, Type Declared);

/// <summary>Matches the items of a collection with those of its copy, which may have them in another order.</summary>
internal static class CollectionItems
{
    /// <summary>Returns null if the copy has another number of items.</summary>
    public static IEnumerable<PairedItem>? Pair(object original, object copy, JsonTypeInfo contract)
    {
        var items = ItemsOf(original);
        var copies = ItemsOf(copy);
        if (items.Count != copies.Count) return null;
        if (contract.Kind == JsonTypeInfoKind.Dictionary) return PairByKey(items, copies, contract);
        if (CollectionClass.Of(copy.GetType()).IsSet) return PairByContent(items, copies, contract);
        return items.Zip(copies, (item, counterpart) => new PairedItem(item, counterpart, contract.ElementType!));
    }

    /// <summary><see cref="Memory{T}"/> and <see cref="ReadOnlyMemory{T}"/> cannot be enumerated.</summary>
    private static List<object?> ItemsOf(object collection)
    {
        var items = collection as IEnumerable
            ?? (IEnumerable)collection.GetType().GetMethod(nameof(Memory<>.ToArray))!.Invoke(collection, parameters: null)!;
        return [.. items.Cast<object?>()];
    }

    /// <summary>An item that matches no other is paired by its position, so that the comparison names the difference.</summary>
    private static IEnumerable<PairedItem> PairByContent(List<object?> items, List<object?> copies, JsonTypeInfo contract)
    {
        var equal = copies.ToHashSet();
        ILookup<string, object?>? byText = null;
        foreach (var (index, item) in items.Index())
        {
            var isFound = equal.TryGetValue(item, out var counterpart);
            if (!isFound)
            {
                byText ??= copies.ToLookup(TextOf);
                counterpart = byText[TextOf(item)].FirstOrDefault(copies[index]);
            }
            yield return new PairedItem(item, counterpart, contract.ElementType!);
        }

        string TextOf(object? one) => JsonSerializer.Serialize(one, contract.ElementType!, contract.Options);
    }

    /// <inheritdoc cref="PairByContent"/>
    private static IEnumerable<PairedItem> PairByKey(List<object?> entries, List<object?> copies, JsonTypeInfo contract)
    {
        var byKey = copies.Select(Split).ToLookup(static entry => entry.Key);
        foreach (var (index, entry) in entries.Select(Split).Index())
        {
            var counterpart = byKey.Contains(entry.Key) ? byKey[entry.Key].First() : Split(copies[index]);
            yield return new PairedItem(entry.Key, counterpart.Key, contract.KeyType!);
            yield return new PairedItem(entry.Value, counterpart.Value, contract.ElementType!);
        }
    }

    /// <summary>An entry is a <see cref="DictionaryEntry"/> or a <see cref="KeyValuePair{TKey, TValue}"/>.</summary>
    private static DictionaryEntry Split(object? entry)
    {
        var type = entry!.GetType();
        var key = type.GetProperty(nameof(DictionaryEntry.Key))!.GetValue(entry)!;
        return new DictionaryEntry(key, type.GetProperty(nameof(DictionaryEntry.Value))!.GetValue(entry));
    }
}
