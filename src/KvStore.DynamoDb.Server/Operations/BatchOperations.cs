using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Operations;

/// <summary>
/// BatchGetItem and BatchWriteItem, whose parts run concurrently as single requests.
/// <para>Invariants: (1) no part runs before all are authorized and valid; (2) an unprocessed write has changed nothing;
/// (3) a successful reply has processed at least one part, so a client's loop makes progress.</para>
/// </summary>
internal sealed class BatchOperations(ITableService tables, DynamoDbMetrics metrics)
{
    /// <summary>The concurrent reads of a batch. Even the largest items of one wave fit in a reply.</summary>
    private const int Wave = 34, SmallestWave = 3;

    public Operation[] All => [new("BatchGetItem", Role.Read, Get), new("BatchWriteItem", Role.Write, Write)];

    private static void WriteCapacities<T>(Utf8JsonWriter json, List<Part<T>> parts, CapacityDetail detail) =>
        json.WriteCapacities(parts.Where(part => part.IsProcessed).Select(part => (part.Table, part.Capacity)), detail);

    private static void WriteUnprocessedKeys(Utf8JsonWriter json, BatchGetRequest batch, List<Part<GetItemRequest>> parts)
    {
        json.WriteStartObject("UnprocessedKeys"u8);
        foreach (var table in parts.Where(part => !part.IsProcessed).GroupBy(part => part.Table, part => part.Request.Key))
        {
            json.WriteStartObject(table.Key);
            json.WriteItems("Keys", table);
            foreach (var (name, value) in batch.Tables.First(reads => reads.Name == table.Key).Options)
            {
                json.WritePropertyName(name);
                json.WriteRawValue(value, skipInputValidation: true);
            }
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    private static void WriteUnprocessedItems(Utf8JsonWriter json, List<Part<ItemWrite>> parts)
    {
        json.WriteStartObject("UnprocessedItems"u8);
        foreach (var table in parts.Where(part => !part.IsProcessed).GroupBy(part => part.Table, part => part.Request))
        {
            json.WriteStartArray(table.Key);
            foreach (var write in table)
            {
                json.WriteStartObject();
                json.WriteStartObject(write is PutItemRequest ? "PutRequest"u8 : "DeleteRequest"u8);
                json.WriteItem(write is PutItemRequest ? "Item"u8 : "Key"u8, write.Item);
                json.WriteEndObject();
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    private async Task<ApiReply> Get(Call call)
    {
        var batch = BatchGetRequest.Parse(call.Json);
        foreach (var table in batch.Tables) call.Authorize(table.TableName);
        foreach (var table in batch.Tables)
        {
            await tables.Check(table.TableName, definition =>
            {
                foreach (var read in table.Reads) read.Check(definition);
            });
        }
        var parts = batch.Tables
            .SelectMany(table => table.Reads, (table, read) => new Part<GetItemRequest>(table.Name, read)).ToList();
        await ReadUntilFull(parts, call.Memory);
        RequireProgress(call, parts);
        return new ApiReply(json =>
        {
            json.WriteStartObject("Responses"u8);
            foreach (var table in parts.GroupBy(part => part.Table))
                json.WriteItems(table.Key, table.Select(part => part.Item).OfType<Item>());
            json.WriteEndObject();
            WriteUnprocessedKeys(json, batch, parts);
            WriteCapacities(json, parts, batch.Capacity);
        });
    }

    /// <summary>
    /// Stops when the reply or the node's memory is full, and after a failure, because each further wave could time out too.
    /// </summary>
    private async Task ReadUntilFull(List<Part<GetItemRequest>> parts, CallMemory memory)
    {
        // With these, a batch of small items is read completely, however short memory is.
        await memory.ReserveItems(2 * Math.Min(parts.Count, SmallestWave));
        var bytes = 0L;
        var next = 0;
        while (true)
        {
            var count = memory.TryReserveWave(Math.Min(Wave, parts.Count - next));
            if (count == 0) break;
            var wave = parts.GetRange(next, count);
            next += count;
            await Task.WhenAll(wave.Select(part => part.Run(tables.GetItem)));
            memory.OnWaveRead(wave.Sum(part => part.Item?.Size ?? 0));
            foreach (var part in wave)
            {
                if ((bytes += part.Item?.Size ?? 0) > ApiLimits.BatchGetBytes) part.Discard();
            }
            if (!wave.TrueForAll(part => part.IsProcessed)) return;
        }
    }

    private async Task<ApiReply> Write(Call call)
    {
        var batch = BatchWriteRequest.Parse(call.Json);
        foreach (var table in batch.Tables) call.Authorize(table.TableName);
        // A batch may have one table under its name and under its ARN.
        foreach (var writes in batch.Tables.SelectMany(table => table.Writes).GroupBy(write => write.TableName))
            await tables.Check(writes.Key, new TableWrites(writes.Key, [.. writes]).Check);
        var parts = batch.Tables
            .SelectMany(table => table.Writes, (table, write) => new Part<ItemWrite>(table.Name, write)).ToList();
        await Task.WhenAll(parts.Select(part => part.Run(write => Apply(call, write))));
        if (parts.Find(part => part.Error?.Type == ErrorType.InternalServerError) is { Error: { } unknown })
            throw new TableException(unknown);
        RequireProgress(call, parts);
        var collections =
            await CollectionMetrics.Of(tables, parts.Where(part => part.IsProcessed).Select(part => (part.Table, part.Request)));
        return new ApiReply(json =>
        {
            WriteUnprocessedItems(json, parts);
            collections.WriteMember(json);
            WriteCapacities(json, parts, batch.Capacity);
        });
    }

    private async Task<(Item?, ConsumedCapacity?)> Apply(Call call, ItemWrite write)
    {
        var (result, _) = await tables.WriteItem(write, call.Invocation);
        return result.Error is { } error ? throw new TableException(error) : (null, result.Capacity);
    }

    private void RequireProgress<T>(Call call, List<Part<T>> parts)
    {
        var unprocessed = parts.Count(part => !part.IsProcessed);
        // The SDKs retry a throttled batch, and expect no conflict from one.
        if (unprocessed == parts.Count && parts[0].Error is { } error)
            throw new TableException(error == TableError.Locked ? error with { Type = ErrorType.Throttling } : error);
        metrics.LeftUnprocessed(call.Operation.Name, unprocessed);
    }

    /// <summary>One request of a batch, and its outcome.</summary>
    /// <param name="table">The table's name or ARN, as the batch gives it.</param>
    /// <param name="request">The request.</param>
    private sealed class Part<T>(string table, T request)
    {
        public string Table => table;

        public T Request => request;

        public bool IsProcessed { get; private set; }

        public Item? Item { get; private set; }

        public ConsumedCapacity? Capacity { get; private set; }

        public TableError? Error { get; private set; }

        public async Task Run(Func<T, Task<(Item?, ConsumedCapacity?)>> run)
        {
            try
            {
                (Item, Capacity) = await run(request);
                IsProcessed = true;
            }
            catch (TableException failure)
            {
                Error = failure.Error;
            }
        }

        public void Discard()
        {
            IsProcessed = false;
            Item = null;
        }
    }
}
