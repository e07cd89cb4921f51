using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>A global index whose partition key is a and b, and whose sort key is c, d and e.</summary>
public sealed class MultiAttributeKeySpec
{
    private static readonly KeyAttribute[] Attributes =
        [.. "abcde".Select(name => new KeyAttribute($"{name}", name == 'd' ? AttributeType.N : AttributeType.B))];

    private static readonly IndexDefinition Several =
        new(0, "several", IsGlobal: true, KeySchema.Of(Attributes[..2], Attributes[2..]), ProjectionType.KeysOnly);

    /// <summary>Their concatenations are ambiguous, and look like separators and escapes.</summary>
    private static readonly byte[][] Binaries = [[0], [0, 0], [0, 1], [0, 0xFF], [0xFF]];

    private static readonly string[] Comparisons = ["EQ", "LT", "LE", "GT", "GE", "BETWEEN", "BEGINS_WITH"];

    private readonly MemoryTables _cluster = new();
    private readonly Random _random = new(1);
    private readonly TableRequests _table;

    public MultiAttributeKeySpec() => _table = _cluster.Open();

    [Fact]
    public async Task Queries_return_the_matching_items_in_order_after_a_backfill_and_updates()
    {
        await _table.Create();
        for (var i = 0; i < 200; i++)
        {
            if (i == 100) await _table.AddIndex(Several);
            var present = Attributes.Where(_ => _random.Next(30) > 0);
            await _table.Put(Key("k", i) + string.Concat(present.Select(one => $",'{one.Name}':{ItemJson.ToText(Any(one))}")));
        }
        _cluster.Settle();
        for (var i = 0; i < 20; i++)
            await _table.Update(Key("k", i), "SET c = :v", $"':v':{ItemJson.ToText(Any(Attributes[2]))}");
        _cluster.DeliverAll();
        var items = await _table.Scan();
        Assert.Equal(EntriesOf(Several, items), Sorted(await _table.ReadAll(_table.ScanOf(Several) with { Limit = 50 })));

        for (var round = 0; round < 200; round++)
        {
            var count = _random.Next(2, 6);
            var conditions = Attributes[..count].Select((key, at) => ConditionOn(key, at > 1 && at == count - 1)).ToArray();
            _random.Shuffle(conditions);
            var query = new QueryRequest(Things, conditions) { IndexName = "several", Limit = 7, IsDescending = round % 2 == 0 };
            var found = await _table.ReadAll(query);
            var matching = items.Where(item => conditions.All(one => new Condition(one.ToExpression()).Matches(item)));
            Assert.Equal(EntriesOf(Several, matching), Sorted(found));
            if (query.IsDescending) found.Reverse();
            Assert.All(found.Zip(found.Skip(1), Compare), order => Assert.True(order <= 0));
        }
    }

    [Fact]
    public async Task An_older_item_with_too_large_a_key_is_left_out_and_can_still_be_updated()
    {
        var half = $"{{'B':'{Convert.ToBase64String(new byte[600])}'}}";
        var item = $"{Key("k")},'a':{half},'b':{half},'c':{half},'d':{{'N':'1'}},'e':{half}";
        await _table.Create();
        await _table.Put(item);
        await _table.AddIndex(Several);
        _cluster.Settle();
        Assert.Empty(await _table.Scan(Several));
        await AssertRefused("Size limit exceeded for Index Key c, d, e", () => _table.Put(item));
        await AssertRefused("starting key is invalid",
            () => _table.Service.Scan(_table.ScanOf(Several) with { ExclusiveStartKey = ItemOf(item) }));
        Assert.NotNull((await _table.Update(Key("k"), "SET c = e")).Error);
        Assert.Null((await _table.Update(Key("k"), "SET a = :v", "':v':{'B':'AA=='}")).Error);
        Assert.Null((await _table.Update(Key("k"), "SET c = a")).Error);
        _cluster.DeliverAll();
        Assert.Single(await _table.Scan(Several));
    }

    [Fact]
    public void A_table_with_such_a_key_of_its_own_is_not_decoded()
    {
        var reader = new FieldReader(DefinitionCodec.Encode(new TableDefinition(1, Things, Several.Key)));
        DefinitionCodec.Read(ref reader);
        Assert.False(reader.IsDone);
    }

    private static async Task AssertRefused(string expected, Func<Task> request) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<TableException>(request)).Message, StringComparison.Ordinal);

    private static int Compare(Item one, Item other) =>
        Attributes.Select(key => key.In(one)!.Value.Compare(key.In(other)!.Value)!.Value).FirstOrDefault(order => order != 0);

    private AttributeValue Any(KeyAttribute key) => key.Type == AttributeType.N
        ? AttributeValue.Of(_random.Next(-1, 3) * 5)
        : new AttributeValue(AttributeType.B, Binaries[_random.Next(key.Name is "a" or "b" ? 2 : Binaries.Length)]);

    private AttributeCondition ConditionOn(KeyAttribute key, bool mayBeRange)
    {
        var comparison = Comparisons[mayBeRange ? _random.Next(key.Type == AttributeType.N ? 6 : 7) : 0];
        AttributeValue[] values = comparison == "BETWEEN" ? [Any(key), Any(key)] : [Any(key)];
        Array.Sort(values, (one, other) => one.Compare(other)!.Value);
        return new AttributeCondition(key.Name, comparison, values);
    }
}
