using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The behavior of writes that the comparison with dynalite cannot check.</summary>
public sealed class ItemWriteSpec
{
    private const string List = "'l':{'L':[{'N':'0'},{'N':'1'},{'N':'2'}]}";

    [Theory]
    [InlineData(List, "REMOVE l[0], l[1]", "'l':{'L':[{'N':'2'}]}")]
    [InlineData(List, "REMOVE l[0] SET l[1] = sk, l[2] = pk", "'l':{'L':[{'N':'1'},{'S':'p'}]}")]
    [InlineData("'l':{'L':[]}", "SET l[9] = pk, l[5] = sk REMOVE l[7]", "'l':{'L':[{'N':'1'},{'S':'p'}]}")]
    [InlineData("'m':{'M':{}}", "SET m.x = m", "'m':{'M':{'x':{'M':{}}}}")]
    [InlineData("'a':{'N':'5'},'b':{'S':'x'}", "SET a = b, b = a", "'a':{'S':'x'},'b':{'N':'5'}")]
    public void Operands_and_indexes_refer_to_the_item_before_the_update(string before, string update, string after) =>
        Assert.Equal(ItemWith(after).Attributes, Update(ItemWith(before), $"'UpdateExpression':'{update}'").Stored!.Attributes);

    [Theory]
    [InlineData("l = :v", "{'L':[{'N':'0'},{'N':'1.0'},{'N':'2'}]}", true)]
    [InlineData("l = :v", "{'L':[{'N':'0'},{'N':'2'},{'N':'1'}]}", false)]
    [InlineData("contains(maps, :v)", "{'M':{'b':{'NULL':true},'a':{'BOOL':false}}}", true)]
    [InlineData("maps[0].a IN (:v)", "{'BOOL':false}", true)]
    [InlineData("attribute_type(maps[0].a, :v)", "{'S':'BOOL'}", true)]
    [InlineData("size(e) = :v", "{'N':'0'}", true)]
    [InlineData("x = y OR x <= y OR l >= maps OR l >= :v", "{'S':''}", false)]
    [InlineData("x <> y AND NOT NOT e = :v", "{'S':''}", true)]
    public void A_condition_compares_values_of_every_type(string condition, string value, bool holds)
    {
        var item = ItemWith(List + ",'e':{'S':''},'maps':{'L':[{'M':{'a':{'BOOL':false},'b':{'NULL':true}}}]}");
        var (result, _) = Update(item, $"'ConditionExpression':'{condition}','ExpressionAttributeValues':{{':v':{value}}}");
        Assert.Equal(holds ? null : TableError.ConditionFailed, result.Error);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("0123456789abcdef", true)]
    [InlineData("0123456789abcdef!", true)]
    [InlineData("0123456789abcdef!!", false)]
    [InlineData("0123456789abcdef1", false)]
    public void Contains_finds_long_text_after_a_partial_match(string part, bool holds)
    {
        var (result, _) = Update(ItemWith("'a':{'S':'0123456789abcdef0123456789abcdef!'}"),
            $"'ConditionExpression':'contains(a, :v)','ExpressionAttributeValues':{{':v':{{'S':'{part}'}}}}");
        Assert.Equal(holds ? null : TableError.ConditionFailed, result.Error);
    }

    [Fact]
    public void A_failed_condition_changes_nothing_and_can_return_the_item()
    {
        var item = ItemWith(List);
        var (result, stored) = Update(item,
            "'UpdateExpression':'REMOVE l','ConditionExpression':'l = pk','ReturnValuesOnConditionCheckFailure':'ALL_OLD'");
        Assert.Same(item, stored);
        Assert.Equal(item.Attributes, result.Error!.Item!.Attributes);
    }

    [Fact]
    public void An_item_that_is_older_than_an_index_may_keep_an_invalid_key_but_not_get_one()
    {
        var item = ItemWith("'gk':{'N':'1'},'e':{'S':''}");
        Assert.Null(Table.Indexes[1].EntryOf(item, Table.Key));
        Assert.Null(Update(item, "'UpdateExpression':'SET a = gk'").Result.Error);
        Assert.Null(Update(item, "'UpdateExpression':'REMOVE gk'").Result.Error);
        Assert.Equal(ErrorType.Validation, Update(item, "'UpdateExpression':'SET gk = sk'").Result.Error?.Type);
        Assert.Equal(ErrorType.Validation, Update(item, "'UpdateExpression':'SET gk = e'").Result.Error?.Type);
        AssertRefused("Type mismatch for Index Key gk", () => PutItemRequest.Of("things", item).Check(Table));
    }

    [Theory]
    [InlineData("REMOVE a", 1, 0, 1)]
    [InlineData("SET lk = pk", 1, 2, 1)]
    [InlineData("REMOVE gk", 1, 0, 1)]
    [InlineData("SET gk = pk", 1, 0, 2)]
    [InlineData("REMOVE b", 1, 0, 0)]
    public void A_write_is_charged_for_the_index_entries_that_it_changes(string update, int table, int local, int global)
    {
        var item = ItemWith("'lk':{'S':'l'},'gk':{'S':'g'},'a':{'NULL':true}");
        var capacity = Update(item, $"'UpdateExpression':'{update}','ReturnConsumedCapacity':'INDEXES'").Result.Capacity!;
        Assert.Equal((table, local, global), (capacity.Table, Units(isGlobal: false), Units(isGlobal: true)));

        double Units(bool isGlobal) => capacity.Indexes.Where(index => index.IsGlobal == isGlobal).Sum(index => index.Units);
    }

    [Fact]
    public void A_damaged_encoding_is_rejected_or_can_be_applied()
    {
        var encoded = Encode(Parse(UpdateItemRequest.Parse, "'Key':{" + Key + "}," + """
            'UpdateExpression':'SET a = if_not_exists(a, :n) + :n, l[1] = list_append(l, l) REMOVE m.x ADD n :n DELETE s :s',
            'ConditionExpression':'NOT size(l) IN (:n, a) OR a BETWEEN :n AND :n AND contains(s, :s)',
            'ReturnValues':'UPDATED_NEW',
            'ExpressionAttributeValues':{':n':{'N':'-1.5'},':s':{'NS':['1','2']}}
            """));
        var item = ItemWith(List + ",'m':{'M':{}},'s':{'NS':['2','3']}");
        var random = new Random(1);
        var applied = 0;
        for (var i = 0; i < RandomValues.Rounds; i++)
        {
            var damaged = encoded.ToArray();
            damaged[random.Next(damaged.Length)] = (byte)random.Next(i % 2 == 0 ? 24 : 256);
            var reader = new FieldReader(damaged);
            var write = ItemWrite.Read(ref reader);
            if (!reader.IsDone || write.Apply(Table, item, out var stored).Error is not null) continue;
            Assert.Equal(stored?.Size, stored is null ? null : ValueEncoding.MeasureItem(stored.Attributes.Payload.Span));
            applied++;
        }
        Assert.NotEqual(0, applied);
    }
}
