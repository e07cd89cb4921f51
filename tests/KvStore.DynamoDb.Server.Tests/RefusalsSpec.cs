using static KvStore.DynamoDb.Server.Tests.TestTables;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>The types and the wording of errors where dynalite cannot judge them.</summary>
[Collection(nameof(PortNode))]
public sealed class RefusalsSpec(PortNode node)
{
    private const string Name = "'TableName':'$T'", Values = "'ExpressionAttributeValues':{':v':$V}";
    private const string Key = "{'id':$V,'s':{'S':'a'}}", Item = "{'id':{'S':'a'},'s':{'S':'a'},'g':$V}";
    private const string Update = Name + ",'Key':{'id':{'S':'a'},'s':{'S':'a'}}";
    private const string Set = Update + ",'UpdateExpression':'SET g = :v'," + Values;

    private static readonly (string Operation, string Members)[] AsTableKey =
    [
        .. Puts(Key), ("GetItem", $"{Name},'Key':{Key}"), ("UpdateItem", $"{Name},'Key':{Key}"),
        ("DeleteItem", $"{Name},'Key':{Key}"), ("Query", $"{Name},'KeyConditionExpression':'id = :v',{Values}"),
        ("Query", Name + ",'KeyConditions':{'id':{'ComparisonOperator':'EQ','AttributeValueList':[$V]}}"),
        ("Scan", $"{Name},'ExclusiveStartKey':{Key}"), ("BatchGetItem", "'RequestItems':{'$T':{'Keys':[" + Key + "]}}"),
        ("TransactGetItems", Action("Get", $"{Name},'Key':{Key}")),
        ("TransactWriteItems", Action("Delete", $"{Name},'Key':{Key}")),
        .. Statements(@"SELECT * FROM \'$T\' WHERE id = ? AND s = ?", "$V,{'S':'a'}"),
    ];

    private static readonly (string Operation, string Members)[] AsIndexKey =
    [
        .. Puts(Item), ("UpdateItem", Set), ("UpdateItem", Update + ",'AttributeUpdates':{'g':{'Value':$V}}"),
        ("TransactWriteItems", Action("Update", Set)),
        ("Query", $"{Name},'IndexName':'ix1','KeyConditionExpression':'g = :v',{Values}"),
        .. Statements(@"UPDATE \'$T\' SET g = ? WHERE id = ? AND s = ?", "$V,{'S':'a'},{'S':'a'}"),
    ];

    [Fact]
    public async Task A_value_that_one_operation_refuses_is_refused_by_all()
    {
        (string Value, string Error)[] invalid =
        [
            ("{'S':''}", "Validation(Exception|Error.,.Message).*are not valid.*cannot contain an empty string"),
            ($"{{'S':'{new string('a', 2049)}'}}", "2048 bytes"), ("{}", "AttributeValue is empty"),
            ("{'N':'1e126'}", "overflow"), ("{'SS':['a','a']}", "duplicates"), ("{'NULL':false}", "value of true"),
            ("{'M':{'':{'S':''}}}", "Empty attribute name"),
            (string.Concat([.. Enumerable.Repeat("{'L':[", 33), .. Enumerable.Repeat("]}", 33)]), "Nesting Levels"),
        ];
        await node.Port.Do("CreateTable", WithIndex("alike", "Global", "#g"));
        await Assert.AllAsync(AsTableKey.Concat(AsIndexKey), async request =>
        {
            foreach (var (value, error) in invalid) Assert.Matches(error, await Send(request, "alike", value));
            Assert.DoesNotContain("TransactionCanceled", await Send(request, "alike", "{'S':''}"), StringComparison.Ordinal);
            Assert.Contains("Validation", await Send(request, "arn:aws:s3:::table/alike", "{'S':'a'}"), StringComparison.Ordinal);
            Assert.DoesNotContain("Validation", await Send(request, Arn + "alike", "{'S':'a'}"), StringComparison.Ordinal);
        });

        foreach (var place in (string[])[":", "ddblocal:000000000000"])
            await node.Port.Do("Scan", $"{{'TableName':'arn:aws:dynamodb:{place}:table/alike'}}");
        const string put = "[{'PutRequest':{'Item':{'id':{'S':'a'},'s':{'S':'a'}}}}]";
        await AssertRefused("duplicates", "BatchWriteItem", $"{{'RequestItems':{{'alike':{put},'{Arn}alike':{put}}}}}");
        await node.Port.Do("Query", "{'TableName':'alike','KeyConditionExpression':'id = :a AND begins_with(s, :b)',"
            + "'ExpressionAttributeValues':{':a':{'S':'a'},':b':{'S':''}}}");
    }

    [Theory]
    [InlineData("DescribeTable", "'TableName':'ab'", "Value 'ab' at 'tableName' failed to satisfy constraint: Member must have")]
    [InlineData("Scan", $"'TableName':'{Arn}abc/index/abc'", "constraint: Valid ARN format is")]
    [InlineData("DeleteTable", "'TableName':'arn:table/abc'", "constraint: Valid ARN format is")]
    [InlineData("Query", "'TableName':'abc','Limit':0", "detected: Value at 'Limit' failed")]
    [InlineData("BatchGetItem", "'RequestItems':{}", "detected: Value at 'RequestItems' failed")]
    [InlineData("BatchGetItem", "'RequestItems':{'abc':{'Keys':[]}}", "Value at 'RequestItems.abc.member.Keys' failed")]
    [InlineData("BatchWriteItem", "'RequestItems':{}", "detected: Value at 'RequestItems' failed")]
    [InlineData("BatchWriteItem", "'RequestItems':{'abc':[]}", "Value '{abc=[]}' at 'requestItems' failed")]
    [InlineData("ListTagsOfResource", "'ResourceArn':'abc'", "were invalid: ARNs must start with 'arn:': abc")]
    [InlineData("UntagResource", $"'ResourceArn':'{Arn}none','TagKeys':['a']", $"ResourceArn: {Arn}none not found")]
    [InlineData("DescribeContinuousBackups", "'TableName':'none'", "TableNotFoundException: Table not found: none")]
    public Task Names_limits_batches_and_ARNs_get_the_errors_of_DynamoDB(string operation, string members, string expected) =>
        AssertRefused(expected, operation, $"{{{members}}}");

    [Theory]
    [InlineData("Global", "#a #b #c #d #e", "maximum allowed number of HASH")]
    [InlineData("Global", "#a b c d e f", "maximum allowed number of RANGE")]
    [InlineData("Global", "#a b #c", "must precede RANGE")]
    [InlineData("Global", "#a b a", "with the same name")]
    [InlineData("Local", "#id a b", "less than or equal to 2")]
    [InlineData("Local", "#id #a", "not a RANGE key type")]
    public Task Only_a_global_index_has_up_to_four_attributes_in_each_key(string kind, string key, string expected) =>
        AssertRefused(expected, "CreateTable", WithIndex("refused", kind, key));

    [Fact]
    public async Task A_query_has_the_whole_partition_key_and_the_beginning_of_the_sort_key()
    {
        await node.Port.Do("CreateTable", WithIndex("several", "Global", "#a #b c d"));
        await Query("a = :v", "HASH key attributes b must have equality");
        await Query("a = :v AND b > :v", "HASH key attributes b must have equality");
        await Query("a = :v AND b = :v AND d = :v", "RANGE key attributes c must have equality");
        await Query("a = :v AND b = :v AND c > :v AND d = :v", "is present on key attribute d");
        await Query("a = :v AND b = :v AND c > :v AND x = :v", "missed key schema element: d");
        await Query("a = :v AND b = :v AND c = :v AND d = :v AND x = :v", "conditions (5) exceeds");
        await AssertRefused("multi-attribute", "ExecuteStatement", "{'Statement':'SELECT * FROM several.ix1'}");

        Task Query(string condition, string expected) => AssertRefused(expected, "Query",
            $"{{'TableName':'several','IndexName':'ix1','KeyConditionExpression':'{condition}',"
            + "'ExpressionAttributeValues':{':v':{'S':'a'}}}");
    }

    private static string Action(string kind, string members) => $"'TransactItems':[{{'{kind}':{{{members}}}}}]";

    private static (string, string)[] Puts(string item) =>
    [
        ("PutItem", $"{Name},'Item':{item}"), ("TransactWriteItems", Action("Put", $"{Name},'Item':{item}")),
        ("BatchWriteItem", "'RequestItems':{'$T':[{'PutRequest':{'Item':" + item + "}}]}"),
    ];

    private static (string, string)[] Statements(string text, string parameters)
    {
        var one = $"'Statement':'{text}','Parameters':[{parameters}]";
        return
        [
            ("ExecuteStatement", one), ("BatchExecuteStatement", $"'Statements':[{{{one}}}]"),
            ("ExecuteTransaction", $"'TransactStatements':[{{{one}}}]"),
        ];
    }

    private async Task<string> Send((string Operation, string Members) request, string table, string value) =>
        (await node.Port.Send(request.Operation, $"{{{request.Members}}}".Replace("$T", table, StringComparison.Ordinal)
            .Replace("$V", value, StringComparison.Ordinal).Replace('\'', '"'))).Body;

    private async Task AssertRefused(string expected, string operation, string body) =>
        Assert.Contains(expected, await node.Port.Refuse(operation, body), StringComparison.Ordinal);
}
