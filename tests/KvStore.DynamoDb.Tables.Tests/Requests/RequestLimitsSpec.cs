using System.Text;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.Requests;

public sealed class RequestLimitsSpec
{
    private const string TooLarge = "Item size to update has exceeded the maximum allowed size";

    [Theory]
    [InlineData("ConditionExpression", "", "(", "a=b", "")]
    [InlineData("ConditionExpression", "", "NOT ", "a=b", "")]
    [InlineData("ConditionExpression", "", "f(", "a", "")]
    [InlineData("ConditionExpression", "", "a=(", "b", "")]
    [InlineData("ConditionExpression", "", "a IN((", "b", "")]
    [InlineData("ConditionExpression", "", "a=b OR(", "a=b", ")")]
    [InlineData("UpdateExpression", "SET a=", "(", "b", ")")]
    [InlineData("UpdateExpression", "SET a=", "f(", "b", ")")]
    [InlineData("UpdateExpression", "SET a=", "b+(", "b", "")]
    public void The_deepest_expression_that_fits_is_refused_on_a_small_stack(
        string parameter, string start, string open, string middle, string close)
    {
        var levels = (ItemLimits.ExpressionBytes - 10) / (open.Length + close.Length);
        var members = $"'{parameter}':'{start}{Repeat(open, levels)}{middle}{Repeat(close, levels)}'";
        OnSmallStack(() => AssertRefused("too many nesting levels", () => Update(null, members)));
    }

    [Fact]
    public void The_deepest_allowed_condition_runs_on_a_small_stack()
    {
        const int Levels = ItemLimits.ExpressionNesting - 1;
        var condition = Repeat("a<>b AND(", Levels) + "size(pk)=sk" + Repeat(")OR a=b", Levels - 1) + ")";
        OnSmallStack(
            () => Assert.Equal(TableError.ConditionFailed, Update(null, $"'ConditionExpression':'{condition}'").Result.Error));
    }

    [Fact]
    public void Expressions_have_limits_on_their_size_and_their_parts()
    {
        Assert.Null(Update(null, $"'UpdateExpression':'{"REMOVE a",-4096}'").Result.Error);
        AssertRefused("expression size: 4097", () => Update(null, $"'UpdateExpression':'{"REMOVE a",-4097}'"));
        AssertRefused("nesting levels: 33", () => Update(null, $"'UpdateExpression':'REMOVE a{Repeat(".a", 32)}'"));
        AssertRefused("allowable range", () => Update(null, "'UpdateExpression':'REMOVE a[2147483648]'"));
        AssertRefused("number of operands: 101", () => Update(null, $"'ConditionExpression':'a IN (b{Repeat(",b", 100)})'"));
        var sums = string.Join(',', Enumerable.Range(0, 301).Select(i => $"a{i}=b+c"));
        AssertRefused("operator count: 301", () => Update(null, $"'UpdateExpression':'SET {sums}'"));
        AssertRefused("size of key: 256", () =>
            Update(null, $"'UpdateExpression':'','ExpressionAttributeNames':{{'#{Repeat("a", 255)}':'a'}}"));
        AssertRefused("2 MB", () => Update(null, "'UpdateExpression':'SET a = :v'," + Value(ItemLimits.SubstitutionBytes)));
        var conditions = string.Join(',', Enumerable.Range(0, 1001).Select(i => $"'a{i}':{{'Exists':false}}"));
        AssertRefused("at most 1000 entries", () => Update(null, $"'Expected':{{{conditions}}}"));
        AssertRefused("10000 entries", () => Parse(ScanRequest.Parse, $"'AttributesToGet':[{Repeat("'a',", 10_000)}'a']"));
        AssertRefused("4194304 bytes", () => Parse(ScanRequest.Parse, $"'AttributesToGet':['{new string('a', 4 << 20)}']"));
    }

    [Theory]
    [InlineData("'AttributeUpdates':{'NAME':{'Value':{'S':''}}}")]
    [InlineData("'AttributeUpdates':{'a':{'Value':{'M':{'NAME':{'S':''}}}}}")]
    [InlineData("'UpdateExpression':'SET #a = pk','ExpressionAttributeNames':{'#a':'NAME'}")]
    public void An_attribute_name_has_1_to_65535_bytes(string members)
    {
        Assert.Null(UpdateWithName(65_535).Error);
        AssertRefused("less than 65536 bytes", () => UpdateWithName(65_536));
        AssertRefused("attribute name", () => UpdateWithName(0));

        ItemWriteResult UpdateWithName(int bytes) =>
            Update(null, members.Replace("NAME", new string('a', bytes), StringComparison.Ordinal)).Result;
    }

    [Theory]
    [InlineData("'a':{'L':[", "]}")]
    [InlineData("'a':{'M':{", "}}")]
    public void A_value_that_is_nested_very_deeply_is_refused_on_a_small_stack(string open, string close)
    {
        var nested = open + Repeat(close == "]}" ? open[4..] : open, 100_000) + Repeat(close, 100_001);
        OnSmallStack(() => AssertRefused("Nesting Levels", () => Parse(PutItemRequest.Parse, $"'Item':{{{nested}}}")));
    }

    [Theory]
    [InlineData("a[99999]=pk", "list")]
    public void A_condition_that_repeats_a_costly_comparison_is_stopped(string comparison, string values)
    {
        var members = Enumerable.Range(0, 45_000).Select(i => $"'{i:x}'").ToList();
        var item = ItemWith(values switch
        {
            "sets" => $"'a':{{'SS':[{string.Join(',', members)}]}},'b':{{'SS':[{string.Join(',', members.Order())}]}}",
            "list" => $"'a':{{'L':[{Repeat("{'S':''},", 99_999)}{{'S':''}}]}}",
            _ => $"'a':{{'S':'{new string('a', 250_000)}'}},'b':{{'S':'{new string('a', 2000)}b{new string('a', 2000)}'}}",
        });
        Assert.Equal(TableError.ConditionFailed, Update(item, $"'ConditionExpression':'{comparison}'").Result.Error);
        var (result, stored) = Update(item, $"'ConditionExpression':'{Repeat($"{comparison} OR ", 225)}x=y'");
        Assert.Equal(TableError.ExpressionTooCostly, result.Error);
        Assert.Same(item, stored);
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("a<>b", "sets")]
    [InlineData("size(a)=pk", "sets")]
    [InlineData("contains(a,pk)", "sets")]
    [InlineData("contains(a,b)", "text")]
    public void Costly_comparisons_of_sets_and_strings_are_stopped(string comparison, string values) =>
        A_condition_that_repeats_a_costly_comparison_is_stopped(comparison, values);

    [Fact]
    public void An_update_that_repeats_a_costly_path_or_function_is_stopped()
    {
        var item = ItemWith($"'e':{{'L':[]}},'l':{{'L':[{Repeat("{'S':''},", 99_999)}{{'M':{{}}}}]}}");
        var removals = "REMOVE " + string.Join(',', Enumerable.Range(0, 200).Select(i => $"l[99999].a{i}"));
        foreach (var update in (string[])[removals, $"SET l = {Repeat("list_append(e,", 200)}l{Repeat(")", 200)}"])
            Assert.Equal(TableError.ExpressionTooCostly, Update(item, $"'UpdateExpression':'{update}'").Result.Error);
    }

    [Fact]
    public void An_update_cannot_make_an_item_too_large_or_too_deep()
    {
        var room = ItemLimits.ItemBytes - ItemWith("'a':{'S':''}").Size;
        Assert.Equal(ItemLimits.ItemBytes, Update(null, "'UpdateExpression':'SET a = :v'," + Value(room)).Stored!.Size);
        Assert.Equal(TooLarge, Update(null, "'UpdateExpression':'SET a = :v'," + Value(room + 1)).Result.Error?.Message);
        var deep = ItemWith(ItemSpec.Nested(32)[1..^1] + ",'m':{'M':{}}");
        Assert.Equal(TableException.NestedTooDeeply().Error, Update(deep, "'UpdateExpression':'SET m.a = a'").Result.Error);
    }

    [Fact]
    public void A_value_that_an_expression_repeats_is_not_copied_each_time()
    {
        var members =
            $"'UpdateExpression':'SET {string.Join(',', Enumerable.Range(0, 400).Select(i => $"a{i}=:v"))}',{Value(300_000)}";
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(TooLarge, Update(null, members).Result.Error?.Message);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 30 * 300_000);
    }

    [Fact]
    public void A_put_allocates_little_more_than_its_item()
    {
        using var document = RequestJson.Parse(Encoding.UTF8.GetBytes(
            $"{{\"TableName\":\"things\",\"Item\":{ItemWith($"'a':{{'S':'{Repeat("x", 1000)}'}}")}}}"));
        var table = Table with { Indexes = [] };
        PutItemRequest.Parse(document.RootElement).Check(table);
        var before = GC.GetAllocatedBytesForCurrentThread();
        PutItemRequest.Parse(document.RootElement).Check(table);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1000, 2000);
    }

    private static string Value(int bytes) => $"'ExpressionAttributeValues':{{':v':{{'S':'{new string('x', bytes)}'}}}}";

    /// <summary>A third of the 1.5 MiB that .NET gives a thread where the system's default is small.</summary>
    private static void OnSmallStack(Action test)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(test), 512 * 1024);
        thread.Start();
        thread.Join();
        Assert.Null(failure);
    }
}
