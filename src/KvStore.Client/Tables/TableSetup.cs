using System.Text.Json;
using KvStore.Wire;

namespace KvStore.Client.Tables;

/// <summary>Brings a table to a schema, one change at a time, while other programs may do the same.</summary>
internal sealed class TableSetup(TableRequests requests, ItemMapping mapping, TableSchema schema)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly string[] _key = KeyOf(schema.PartitionKey, schema.SortKey);

    private readonly Dictionary<string, string> _types = schema.Indexes.SelectMany(KeyOf)
        .Union(KeyOf(schema.PartitionKey, schema.SortKey))
        .ToDictionary(name => name, mapping.KeyTypeOf);

    public async Task Run(CancellationToken cancelled)
    {
        var table = await requests.Describe(cancelled);
        while (table is null || !IsComplete(table))
        {
            var isBusy = table?.Indexes.Values.Any(index => index.IsChanging) == true;
            if (isBusy) await requests.Client.Pause(PollInterval, cancelled);
            table = isBusy ? await requests.Describe(cancelled) : await Change(table, cancelled);
        }
    }

    private static string[] KeyOf(string partition, string? sort) => sort is null ? [partition] : [partition, sort];

    private static string[] KeyOf(TableIndex index) => KeyOf(index.PartitionKey, index.SortKey);

    private static void WriteKey(Utf8JsonWriter json, string[] key)
    {
        json.WriteStartArray("KeySchema");
        foreach (var (place, name) in key.Index())
        {
            json.WriteStartObject();
            json.WriteString("AttributeName", name);
            json.WriteString("KeyType", place == 0 ? "HASH" : "RANGE");
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteIndex(Utf8JsonWriter json, TableIndex index)
    {
        json.WriteStartObject();
        json.WriteString("IndexName", index.Name);
        WriteKey(json, KeyOf(index));
        json.WriteStartObject("Projection");
        json.WriteString("ProjectionType", "ALL");
        json.WriteEndObject();
        json.WriteEndObject();
    }

    /// <exception cref="KvException">No change can give the table this schema.</exception>
    private bool IsComplete(KnownTable table)
    {
        if (!table.IsUsable)
            throw new KvException($"Table '{requests.Name}' is being restored or deleted. Nothing was changed. Try again later.");
        RequireKey($"Table '{requests.Name}'", table.Key, _key, table);
        foreach (var index in schema.Indexes)
        {
            if (table.Indexes.TryGetValue(index.Name, out var found))
                RequireKey($"Index '{index.Name}' of table '{requests.Name}'", found.Key, KeyOf(index), table);
        }
        return schema.Indexes.All(index => table.Indexes.GetValueOrDefault(index.Name) is { IsChanging: false });
    }

    private void RequireKey(string owner, string[] found, string[] wanted, KnownTable table)
    {
        var has = string.Join(", ", found.Select(name => $"{name} ({table.KeyTypes[name]})"));
        var needs = string.Join(", ", wanted.Select(name => $"{name} ({_types[name]})"));
        if (has != needs)
            throw ResultExtensions.Failure(
                WriteStatus.Mismatch,
                $"{owner} exists with the key {has}, not {needs}. A key cannot be changed. Use that key, or another name.");
    }

    /// <summary>Makes the next change, and returns the table after it.</summary>
    private async Task<KnownTable?> Change(KnownTable? table, CancellationToken cancelled)
    {
        try
        {
            using var reply = table is null
                ? await requests.Send(TableAction.CreateTable, WriteTable, cancelled)
                : await requests.Send(TableAction.UpdateTable, json => WriteMissingIndex(json, table), cancelled);
        }
        catch (KvException)
        {
            // Another program may have made the same change first.
            var current = await requests.Describe(cancelled);
            if (current?.Text == table?.Text) throw;
            return current;
        }
        return await requests.Describe(cancelled);
    }

    private void WriteTable(Utf8JsonWriter json)
    {
        json.WriteString("BillingMode", "PAY_PER_REQUEST");
        WriteTypes(json, _types.Keys);
        WriteKey(json, _key);
        if (schema.Indexes.Count == 0) return;
        json.WriteStartArray("GlobalSecondaryIndexes");
        foreach (var index in schema.Indexes) WriteIndex(json, index);
        json.WriteEndArray();
    }

    private void WriteMissingIndex(Utf8JsonWriter json, KnownTable table)
    {
        var index = schema.Indexes.First(wanted => !table.Indexes.ContainsKey(wanted.Name));
        WriteTypes(json, KeyOf(index));
        json.WriteStartArray("GlobalSecondaryIndexUpdates");
        json.WriteStartObject();
        json.WritePropertyName("Create");
        WriteIndex(json, index);
        json.WriteEndObject();
        json.WriteEndArray();
    }

    private void WriteTypes(Utf8JsonWriter json, IEnumerable<string> names)
    {
        json.WriteStartArray("AttributeDefinitions");
        foreach (var name in names)
        {
            json.WriteStartObject();
            json.WriteString("AttributeName", name);
            json.WriteString("AttributeType", _types[name]);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
