using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Client.Tables;

/// <summary>Builds DynamoDB's requests from documents, and documents from its replies.</summary>
internal sealed class TypedTable<T>(TableRequests requests, JsonSerializerOptions serializerOptions) : ITable<T>
    where T : class
{
    private readonly JsonValueSerializer<T> _serializer = new(serializerOptions);
    private readonly ItemMapping _mapping = new(typeof(T), serializerOptions);

    public string Name => requests.Name;

    public Task EnsureAsync(TableSchema schema, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(schema);
        var setup = new TableSetup(requests, _mapping, schema);
        return CallerContext.Without(() => setup.Run(cancellationToken));
    }

    public Task<T?> GetAsync(TableKey key, CancellationToken cancellationToken = default) => Run(
        TableAction.GetItem,
        (json, table) =>
        {
            WriteKey(json, key, table);
            json.WriteBoolean("ConsistentRead", true);
        },
        (reply, table) => reply!.Value.TryGetProperty("Item", out var item) ? Read(item, table, isChanged: false) : null,
        cancellationToken);

    public Task PutAsync(T item, CancellationToken cancellationToken = default) => Put(item, condition: null, cancellationToken);

    public Task<bool> TryAddAsync(T item, CancellationToken cancellationToken = default) =>
        Put(item, (expressions, table) => $"attribute_not_exists({expressions.NameOf(table.Key[0])})", cancellationToken);

    public Task<bool> PutIfAsync(T item, FormattableString condition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return Put(item, (expressions, _) => expressions.Condition(condition), cancellationToken);
    }

    public Task<T?> UpdateAsync(
        TableKey key, FormattableString update, FormattableString? condition = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return Run(
            TableAction.UpdateItem,
            (json, table) =>
            {
                var expressions = new ExpressionBuilder(_mapping, table);
                json.WriteString("UpdateExpression", expressions.Update(update));
                json.WriteString("ReturnValues", "ALL_NEW");
                WriteExistingItem(json, key, condition, expressions, table);
            },
            (reply, table) => reply is { } done ? Read(done.GetProperty("Attributes"), table, isChanged: true) : null,
            cancellationToken);
    }

    public Task<bool> DeleteAsync(
        TableKey key, FormattableString? condition = null, CancellationToken cancellationToken = default) => Run(
        TableAction.DeleteItem,
        (json, table) => WriteExistingItem(json, key, condition, new ExpressionBuilder(_mapping, table), table),
        static (reply, _) => reply is not null,
        cancellationToken);

    public Task<TablePage<T>> QueryAsync(
        FormattableString keys, TableQuery? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return ReadPage(keys, options ?? new TableQuery(), cancellationToken);
    }

    public Task<TablePage<T>> ScanAsync(TableQuery? options = null, CancellationToken cancellationToken = default) =>
        options is { IsDescending: true }
            ? throw new ArgumentException("A scan has no order. Nothing was sent. Use QueryAsync.", nameof(options))
            : ReadPage(keys: null, options ?? new TableQuery(), cancellationToken);

    /// <summary>JSON would replace an unpaired surrogate, so that different keys named one item.</summary>
    private static void RequireValidText(object? key)
    {
        if (key is string text && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) != text)
            throw new ArgumentException("A key has an unpaired surrogate. Nothing was sent. Use valid Unicode text, or bytes.");
    }

    private static void WriteCursor(Utf8JsonWriter json, string cursor)
    {
        json.WritePropertyName("ExclusiveStartKey");
        try
        {
            json.WriteRawValue(Base64Url.DecodeFromChars(cursor));
        }
        catch (Exception problem) when (problem is FormatException or JsonException or ArgumentException)
        {
            throw new ArgumentException("The cursor is not that of a page. Nothing was sent. Pass it unchanged.", problem);
        }
    }

    private Task<bool> Put(T item, Func<ExpressionBuilder, KnownTable, string>? condition, CancellationToken cancelled)
    {
        ArgumentNullException.ThrowIfNull(item);
        var document = _serializer.Serialize(item);
        return Run(
            TableAction.PutItem,
            (json, table) =>
            {
                foreach (var name in table.Key) RequireValidText(_mapping.PathOf(name).Member?.Get?.Invoke(item));
                json.WritePropertyName("Item");
                _mapping.WriteItem(json, document, table);
                if (condition is null) return;
                var expressions = new ExpressionBuilder(_mapping, table);
                json.WriteString("ConditionExpression", condition(expressions, table));
                expressions.WritePlaceholders(json);
            },
            static (reply, _) => reply is not null,
            cancelled);
    }

    private Task<TablePage<T>> ReadPage(FormattableString? keys, TableQuery query, CancellationToken cancelled) => Run(
        keys is null ? TableAction.Scan : TableAction.Query,
        (json, table) =>
        {
            var expressions = new ExpressionBuilder(_mapping, table);
            if (keys is not null) json.WriteString("KeyConditionExpression", expressions.Condition(keys));
            if (query.Filter is { } filter) json.WriteString("FilterExpression", expressions.Condition(filter));
            expressions.WritePlaceholders(json);
            if (query.Index is not null) json.WriteString("IndexName", query.Index);
            if (query.IsDescending) json.WriteBoolean("ScanIndexForward", false);
            if (query.Cursor is not null) WriteCursor(json, query.Cursor);
            var isConsistent = query.Index is null || table.Indexes.GetValueOrDefault(query.Index) is { IsGlobal: false };
            json.WriteBoolean("ConsistentRead", isConsistent);
            json.WriteNumber("Limit", query.Limit);
        },
        (reply, table) => new TablePage<T>
        {
            Items = [.. reply!.Value.GetProperty("Items").EnumerateArray().Select(item => Read(item, table, isChanged: false))],
            Cursor = reply.Value.TryGetProperty("LastEvaluatedKey", out var last)
                ? Base64Url.EncodeToString(JsonMarshal.GetRawUtf8Value(last))
                : null,
        },
        cancelled);

    /// <param name="action">The operation.</param>
    /// <param name="write">Writes the request's members.</param>
    /// <param name="read">Reads the reply, which is null if the condition has failed.</param>
    /// <param name="cancelled">Cancels the wait.</param>
    private Task<TResult> Run<TResult>(
        TableAction action, Action<Utf8JsonWriter, KnownTable> write, Func<JsonElement?, KnownTable, TResult> read,
        CancellationToken cancelled) => CallerContext.Without(async () =>
    {
        var (reply, table) = await requests.Run(action, write, cancelled);
        using (reply) return read(reply?.RootElement, table);
    });

    private void WriteKey(Utf8JsonWriter json, TableKey key, KnownTable table)
    {
        object?[] parts = key.Sort is null ? [key.Partition] : [key.Partition, key.Sort];
        if (key.Partition is null || parts.Length != table.Key.Length)
        {
            // The table may have been replaced by one with other keys.
            requests.Forget();
            throw new ArgumentException(
                $"A key of table '{Name}' consists of {string.Join(" and ", table.Key)}. Nothing was sent.", nameof(key));
        }
        json.WriteStartObject("Key");
        foreach (var (name, part) in table.Key.Zip(parts))
        {
            json.WritePropertyName(name);
            RequireValidText(part);
            _mapping.Operands.Write(json, part, _mapping.PathOf(name));
        }
        json.WriteEndObject();
    }

    /// <summary>Unless the item must exist, an update would create a document with only some properties.</summary>
    private void WriteExistingItem(
        Utf8JsonWriter json, TableKey key, FormattableString? condition, ExpressionBuilder expressions, KnownTable table)
    {
        WriteKey(json, key, table);
        var exists = $"attribute_exists({expressions.NameOf(table.Key[0])})";
        // It is repeated, because double parentheses are refused, and the condition may have its own.
        var whole = condition is null ? exists : $"{exists} AND ({expressions.Condition(condition)} AND {exists})";
        json.WriteString("ConditionExpression", whole);
        expressions.WritePlaceholders(json);
    }

    private T Read(JsonElement item, KnownTable table, bool isChanged)
    {
        try
        {
            return _serializer.Deserialize(_mapping.DocumentOf(item, table));
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            var key = string.Join(", ", table.Key.Select(name => item.GetProperty(name).EnumerateObject().First().Value));
            var effect = isChanged ? "The update was applied" : "Nothing was changed";
            throw new KvException(
                $"The item ({key}) of table '{Name}' cannot be read as {typeof(T).Name}. {effect}. "
                + $"Correct the item or the type. {problem.Message}",
                problem)
            {
                Status = isChanged ? WriteStatus.Unknown : WriteStatus.WrongType,
            };
        }
    }
}
