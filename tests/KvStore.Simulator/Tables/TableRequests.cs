using System.Globalization;
using System.Text;
using System.Text.Json;
using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.Tables;

namespace KvStore.Simulator.Tables;

/// <summary>Sends requests on a test table to a service. Their JSON is written with single quotes.</summary>
internal sealed class TableRequests(ITableService service, string name = TableRequests.Things)
{
    public const string Things = "things";

    private static readonly KeyAttribute Partition = new("pk", AttributeType.S);

    public static readonly IndexDefinition Local =
        new(0, "local", IsGlobal: false, new(Partition, new("l", AttributeType.S)), ProjectionType.KeysOnly);

    public static readonly IndexDefinition Global =
        new(0, "global", IsGlobal: true, new(new("g", AttributeType.S), new("l", AttributeType.S)), ProjectionType.All);

    /// <summary>The index that tests add to a table with items.</summary>
    public static readonly IndexDefinition Late =
        new(0, "late", IsGlobal: true, new(new("x", AttributeType.S), null), ProjectionType.Include) { NonKeyAttributes = ["n"] };

    public ITableService Service => service;

    /// <summary>The SDK's call to which the writes of single items belong, or null.</summary>
    public RequestToken? Invocation { get; private init; }

    /// <summary>Returns requests that are attempts of one call of an SDK.</summary>
    public TableRequests Invoked(string id) => new(service, name) { Invocation = RequestToken.Of("default", id, request: 0) };

    public static string Key(string partition, int sort = 0) => $"'pk':{{'S':'{partition}'}},'sk':{{'N':'{sort}'}}";

    public static string? Text(Item? item, string attribute) => item?.Find(Encoding.UTF8.GetBytes(attribute))?.ToString();

    public static long Number(Item? item) => long.Parse(Text(item, "n") ?? "0", CultureInfo.InvariantCulture);

    /// <summary>Returns a text that is the same for equal items with scalar attributes.</summary>
    public static string Show(Item item)
    {
        var attributes = new List<string>();
        foreach (var (key, value) in item.Attributes.Entries)
            attributes.Add($"{Encoding.UTF8.GetString(key.Span)}={value.Type}:{value}");
        return string.Join(' ', attributes.Order(StringComparer.Ordinal));
    }

    /// <summary>Returns the entries that an index must have for these items, in the order of their texts.</summary>
    public static string[] EntriesOf(IndexDefinition index, IEnumerable<Item> items)
    {
        var keys = index.Key.Parts.Select(part => part.Attribute).ToList();
        string[] names = ["pk", "sk", .. keys.Select(key => key.Name), .. index.NonKeyAttributes];
        return Sorted(items.Where(item => keys.TrueForAll(key => key.In(item)?.Type == key.Type)).Select(item =>
            index.Projection == ProjectionType.All
                ? item
                : item.Only([.. names.Select(one => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(one))])));
    }

    public static string[] Sorted(IEnumerable<Item> items) => [.. items.Select(Show).Order(StringComparer.Ordinal)];

    public static Item ItemOf(string attributes) => ItemJson.Parse(Json($"{{{attributes}}}"));

    public Task<TableDefinition> Create(params IndexDefinition[] indexes) => Create(stream: null, indexes);

    public Task<TableDefinition> Create(StreamView? stream, params IndexDefinition[] indexes) => service.CreateTable(
        new TableDefinition(0, name, new KeySchema(Partition, new("sk", AttributeType.N)))
        {
            Indexes = indexes, Stream = stream is { } view ? new StreamDefinition(0, view) : null,
        });

    public Task<TableDefinition?> Find() => service.FindTable(name);

    public Task<TableDefinition?> Drop() => service.DeleteTable(name, _ => { });

    public Task<TableDefinition?> AddIndex(IndexDefinition index) => Change(table => WithIndex(table, index));

    public Task<TableDefinition?> DropIndex(IndexDefinition index) => Change(table => WithoutIndex(table, index));

    public static TableDefinition WithoutIndex(TableDefinition table, IndexDefinition index) =>
        table with { Indexes = [.. table.Indexes.Where(one => one.Name != index.Name)] };

    /// <summary>Changes nothing if the table has an index of that name.</summary>
    public static TableDefinition WithIndex(TableDefinition table, IndexDefinition index) =>
        table.FindIndex(index.Name) is null ? table with { Indexes = [.. table.Indexes, index] } : table;

    public Task<TableDefinition?> Change(Func<TableDefinition, TableDefinition> change) => service.UpdateTable(name, change);

    public Task<TableDefinition?> SetTimeToLive(string? attribute) =>
        service.UpdateTable(name, table => table with { TimeToLiveAttribute = attribute });

    public Task<TableDefinition?> SetStream(StreamView? stream) =>
        service.UpdateTable(name, table => table with { Stream = stream is { } view ? new StreamDefinition(0, view) : null });

    /// <summary>Returns the action that adds to an item's attribute n.</summary>
    public ItemWrite Add(string key, int amount) => Parse(
        UpdateItemRequest.Parse,
        $"'Key':{{{key}}},'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{{':n':{{'N':'{amount}'}}}}");

    /// <summary>The first key stands for the request's parameters.</summary>
    public Task<ConsumedCapacity?[]> Transact(string? token, params ItemWrite[] actions) => service.WriteItems(
        actions, token is null ? null : RequestToken.Of("default", token, StableHash.Of(actions[0].Item.Bytes.Span)));

    /// <summary>Reads the attribute n of some items in a transaction. It is 0 for a missing item.</summary>
    public async Task<long[]> Numbers(params string[] keys) => Array.ConvertAll(
        await service.GetItems([.. keys.Select(key => new GetItemRequest(name, ItemOf(key)))]), one => Number(one.Item));

    public Task<ItemWriteResult> Put(string attributes) => Write(PutItemRequest.Parse, $"'Item':{{{attributes}}}");

    public Task<ItemWriteResult> Delete(string key) => Write(DeleteItemRequest.Parse, $"'Key':{{{key}}}");

    /// <summary>Returns the new item, or in the error of a failed condition the old one.</summary>
    public Task<ItemWriteResult> Update(string key, string expression, string? values = null, string? condition = null) => Write(
        UpdateItemRequest.Parse,
        $"'Key':{{{key}}},'UpdateExpression':'{expression}','ReturnValues':'ALL_NEW'"
        + (values is null ? "" : $",'ExpressionAttributeValues':{{{values}}}")
        + (condition is null ? "" : $",'ConditionExpression':'{condition}','ReturnValuesOnConditionCheckFailure':'ALL_OLD'"));

    public async Task<Item?> Get(string key, bool isConsistent = true) =>
        (await service.GetItem(Parse(GetItemRequest.Parse, $"'Key':{{{key}}}") with { IsConsistent = isConsistent })).Item;

    /// <summary>Returns the query for a partition key of the table or of an index.</summary>
    public QueryRequest QueryOf(string value, IndexDefinition? index = null) => Parse(
        QueryRequest.Parse,
        $"'KeyConditionExpression':'{index?.Key.Partition.Name ?? "pk"} = :v',"
        + $"'ExpressionAttributeValues':{{':v':{{'S':'{value}'}}}}") with { IndexName = index?.Name };

    public ScanRequest ScanOf(IndexDefinition? index = null) => new(name) { IndexName = index?.Name };

    public Task<List<Item>> Query(string value, IndexDefinition? index = null) => ReadAll(QueryOf(value, index));

    public Task<List<Item>> Scan(IndexDefinition? index = null) => ReadAll(ScanOf(index));

    public async Task<List<Item>> ReadAll(PagedRequest request) => [.. (await ReadPages(request)).SelectMany(page => page.Items)];

    public async Task<List<Page>> ReadPages(PagedRequest request)
    {
        var pages = new List<Page>();
        do
        {
            var next = request with { ExclusiveStartKey = pages.LastOrDefault()?.LastEvaluatedKey };
            pages.Add((await (next is QueryRequest query ? service.Query(query) : service.Scan((ScanRequest)next))).Page);
        }
        while (pages[^1].LastEvaluatedKey is not null);
        return pages;
    }

    public T Parse<T>(Func<JsonElement, T> parse, string members)
    {
        using var document = RequestJson.Parse(Json($"{{'TableName':'{name}',{members}}}"));
        return parse(document.RootElement);
    }

    private static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    private async Task<ItemWriteResult> Write(Func<JsonElement, ItemWrite> parse, string members) =>
        (await service.WriteItem(Parse(parse, members), Invocation)).Result;
}
