using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.Memory;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Batches whose parts fail or exceed a limit.</summary>
[Collection(nameof(PortNode))]
public sealed class BatchesSpec(PortNode node) : IDisposable
{
    private const string Busy = "{'id':{'S':'Throttling'}}", Lost = "{'id':{'S':'InternalServerError'}}",
        Good = "{'id':{'S':'a'}}";

    private readonly DynamoDbMetrics _metrics = new();

    [Fact]
    public async Task Throttled_parts_are_returned_so_that_they_can_be_sent_again()
    {
        await node.Port.CreateTable("partial");
        var port = await Serve(node.Node.RequestMemory);
        var written = await port.Do("BatchWriteItem", Puts("partial", Good, Busy));
        Assert.Equal(1, (double)written["ConsumedCapacity"]![0]!["CapacityUnits"]!);
        AssertJson($"{{'partial':[{{'PutRequest':{{'Item':{Busy}}}}}]}}", written["UnprocessedItems"]);

        var read = await port.Do("BatchGetItem", Gets("partial", Busy, Good, Lost));
        AssertJson($"{{'partial':[{Good}]}}", read["Responses"]);
        AssertJson($"{{'partial':{{'Keys':[{Busy},{Lost}],'ConsistentRead':true}}}}", read["UnprocessedKeys"]);
    }

    [Fact]
    public async Task A_batch_fails_if_nothing_was_processed_or_a_write_has_an_unknown_outcome()
    {
        await node.Port.CreateTable("failing");
        var port = await Serve(node.Node.RequestMemory);
        Assert.Equal("ThrottlingException: planted", await port.Refuse("BatchWriteItem", Puts("failing", Busy)));
        Assert.Equal("ThrottlingException: planted", await port.Refuse("BatchGetItem", Gets("failing", Busy)));
        Assert.Equal(500, (await port.Send("BatchWriteItem", Puts("failing", Good, Lost).Replace('\'', '"'))).Status);
    }

    [Fact]
    public async Task An_invalid_write_keeps_the_others_of_its_batch_from_running()
    {
        await node.Port.CreateTable("invalid");
        var refusal = await node.Port.Refuse("BatchWriteItem", Puts("invalid", Good, "{'id':{'N':'1'}}"));
        Assert.StartsWith("ValidationException", refusal, StringComparison.Ordinal);
        Assert.Equal(0, (int)(await node.Port.Do("Scan", "{'TableName':'invalid','ConsistentRead':true}"))["Count"]!);
    }

    [Fact]
    public async Task A_reply_stays_within_its_size_limit_and_the_memory_budget()
    {
        await node.Port.CreateTable("large");
        string[] keys = [.. Enumerable.Range(0, 44).Select(number => $"{{'id':{{'S':'{number}'}}}}")];
        foreach (var key in keys)
            await node.Port.Do(
                "PutItem", $"{{'TableName':'large','Item':{key[..^1]},'v':{{'S':'{new string('x', 400_000)}'}}}}}}");
        var read = await node.Port.Do("BatchGetItem", Gets("large", keys));
        Assert.Equal(
            (41, 3), (read["Responses"]!["large"]!.AsArray().Count, read["UnprocessedKeys"]!["large"]!["Keys"]!.AsArray().Count));

        var memory = new RequestMemory(limit: 10 << 20) { MaxWait = TimeSpan.Zero };
        var port = await Serve(memory);
        using RequestMemory.Share others = memory.Open(), overdrawn = memory.Open();
        others.Change(memory.Limit);
        Assert.True(overdrawn.TryTake(memory.Limit));
        Assert.StartsWith(
            "ThrottlingException", await port.Refuse("BatchGetItem", Gets("large", keys[0])), StringComparison.Ordinal);

        others.Dispose();
        read = await port.Do("BatchGetItem", Gets("large", keys));
        var found = read["Responses"]!["large"]!.AsArray().Count;
        Assert.InRange(found, 1, 13);
        Assert.Equal(keys.Length - found, read["UnprocessedKeys"]!["large"]!["Keys"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_body_whose_parsed_form_is_too_large_is_refused_before_it_is_parsed()
    {
        var port = await Serve(new RequestMemory(1 << 20) { MaxRequestBytes = 1 << 20 });
        var refusal = await port.Refuse("BatchGetItem", $"{{'x':[{string.Join(',', new int[50_000])}]}}");
        Assert.Contains("kv-store.limits.memory-bytes", refusal, StringComparison.Ordinal);
    }

    public void Dispose() => _metrics.Dispose();

    private static void AssertJson(string expected, JsonNode? actual) =>
        Assert.Equal(expected.Replace('\'', '"'), actual?.ToJsonString());

    private static string Puts(string table, params string[] items) =>
        $"{{'ReturnConsumedCapacity':'TOTAL','RequestItems':{{'{table}':["
        + $"{string.Join(',', items.Select(item => $"{{'PutRequest':{{'Item':{item}}}}}"))}]}}}}";

    private static string Gets(string table, params string[] keys) =>
        $"{{'RequestItems':{{'{table}':{{'ConsistentRead':true,'Keys':[{string.Join(',', keys)}]}}}}}}";

    private Task<Endpoint> Serve(RequestMemory memory) => node.Serve(new DynamoDbApi(
        new FailingTables(node.Node.OpenTables(waitsForIndexes: false)), node.Node.Accounts, new BareHost(), memory, _metrics,
        TimeProvider.System));

    /// <summary>Serves what batches need, and fails a read or write whose key names an error.</summary>
    private sealed class FailingTables(ITableService inner) : ITableService
    {
        public TableStreams Streams => inner.Streams;

        public Task<TableDefinition> Check(string name, Action<TableDefinition> check) => inner.Check(name, check);

        public Task<(Item? Item, ConsumedCapacity? Capacity)> GetItem(GetItemRequest request) =>
            For(request.Key).GetItem(request);

        public Task<(ItemWriteResult Result, TableDefinition Table)> WriteItem(ItemWrite request, RequestToken? invocation) =>
            For(request.Item).WriteItem(request, invocation);

        public Task<TableDefinition> CreateTable(TableDefinition table, RequestToken? invocation) =>
            throw new NotSupportedException();

        public Task<TableDefinition?> FindTable(string name) => throw new NotSupportedException();

        public Task<ItemCollection[]> EstimateCollections(string name, IEnumerable<Item> items) =>
            throw new NotSupportedException();

        public Task<TableCounts> CountItems(TableDefinition table) => throw new NotSupportedException();

        public Task<(IReadOnlyList<string> Names, bool HasMore)> ListTables(string? after, int limit) =>
            throw new NotSupportedException();

        public Task<TableDefinition?> UpdateTable(
            string name, Func<TableDefinition, TableDefinition> change, RequestToken? invocation) =>
            throw new NotSupportedException();

        public Task<TableDefinition?> DeleteTable(string name, Action<TableDefinition> check, RequestToken? invocation) =>
            throw new NotSupportedException();

        public Task<(Page Page, ConsumedCapacity? Capacity)> Query(QueryRequest request) => throw new NotSupportedException();

        public Task<(Page Page, ConsumedCapacity? Capacity)> Scan(ScanRequest request) => throw new NotSupportedException();

        public Task<ConsumedCapacity?[]> WriteItems(IReadOnlyList<ItemWrite> actions, RequestToken? token) =>
            throw new NotSupportedException();

        public Task<(Item? Item, ConsumedCapacity? Capacity)[]> GetItems(IReadOnlyList<GetItemRequest> reads) =>
            throw new NotSupportedException();

        private ITableService For(Item key)
        {
            foreach (var type in Enum.GetValues<ErrorType>())
            {
                if ($"{key}".Contains($"\"{type}\"", StringComparison.Ordinal))
                    throw new TableException(new TableError(type, "planted"));
            }
            return inner;
        }
    }
}
