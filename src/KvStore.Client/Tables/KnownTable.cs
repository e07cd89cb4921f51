using System.Text.Json;

namespace KvStore.Client.Tables;

/// <summary>What a client needs of a table's description. Immutable.</summary>
internal sealed class KnownTable
{
    public KnownTable(JsonElement description)
    {
        var types = description.GetProperty("AttributeDefinitions").EnumerateArray();
        KeyTypes = types.ToDictionary(NameOf, attribute => attribute.GetProperty("AttributeType").GetString()!);
        Key = KeyOf(description);
        IsUsable = description.GetProperty("TableStatus").GetString() is "ACTIVE" or "UPDATING";
        Indexes = IndexesIn("LocalSecondaryIndexes").Concat(IndexesIn("GlobalSecondaryIndexes")).ToDictionary();
        Text = description.GetRawText();

        IEnumerable<(string, KnownIndex)> IndexesIn(string list) =>
            description.TryGetProperty(list, out var indexes) ? indexes.EnumerateArray().Select(IndexOf) : [];
    }

    /// <summary>The names of the partition key and, if there is one, the sort key.</summary>
    public string[] Key { get; }

    /// <summary>The type of each attribute in a key of the table or an index: S, N or B.</summary>
    public IReadOnlyDictionary<string, string> KeyTypes { get; }

    public IReadOnlyDictionary<string, KnownIndex> Indexes { get; }

    /// <summary>False while the table is being restored or deleted.</summary>
    public bool IsUsable { get; }

    /// <summary>The whole description, by which a change is noticed.</summary>
    public string Text { get; }

    private static string NameOf(JsonElement attribute) => attribute.GetProperty("AttributeName").GetString()!;

    private static string[] KeyOf(JsonElement owner) => [.. owner.GetProperty("KeySchema").EnumerateArray().Select(NameOf)];

    private static (string, KnownIndex) IndexOf(JsonElement index)
    {
        // Only a global index has a status.
        var isGlobal = index.TryGetProperty("IndexStatus", out var status);
        var isChanging = isGlobal && !status.ValueEquals("ACTIVE");
        return (index.GetProperty("IndexName").GetString()!, new KnownIndex(KeyOf(index), isGlobal, isChanging));
    }
}

/// <param name="Key">The names of its key attributes.</param>
/// <param name="IsGlobal">Whether it has a partition key of its own, and so cannot be read consistently.</param>
/// <param name="IsChanging">Whether it is being filled or deleted.</param>
internal sealed record KnownIndex(string[] Key, bool IsGlobal, bool IsChanging);
