using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Requests that would occupy a partition's leader for seconds, or overflow the stack, are refused.</summary>
[Collection(nameof(PortNode))]
public sealed class CostlyRequestsSpec(PortNode node)
{
    private const string Id = "'id':{'S':'a'}";

    [Theory]
    [InlineData("DeleteItem", "'Key':{" + Id + "},'ConditionExpression'")]
    [InlineData(
        "Query", "'KeyConditions':{'id':{'ComparisonOperator':'EQ','AttributeValueList':[{'S':'a'}]}},'FilterExpression'")]
    [InlineData("Scan", "'FilterExpression'")]
    public async Task A_condition_with_too_many_steps_is_refused(string operation, string members)
    {
        var table = $"costly-{operation}";
        var list = $"{{'L':[{{'S':'{new string('x', 100_000)}'}}]}}";
        await node.Port.CreateTable(table);
        await node.Port.Do("PutItem", $"{{'TableName':'{table}','Item':{{{Id},'a':{list},'b':{list}}}}}");
        var condition = string.Join(" AND ", Enumerable.Repeat("a=b", 500));
        Assert.Equal(
            $"ValidationException: {TableError.ExpressionTooCostly.Message}",
            await node.Port.Refuse(operation, $"{{'TableName':'{table}',{members}:'{condition}'}}"));
        Assert.Equal(1, (int)(await node.Port.Do("Scan", $"{{'TableName':'{table}','Select':'COUNT'}}"))["Count"]!);
    }

    [Fact]
    public async Task The_deepest_value_is_stored_and_a_deeper_one_is_refused()
    {
        await node.Port.CreateTable("deep");
        await node.Port.Do("BatchWriteItem", Put(levels: 32));
        var read = await node.Port.Send("GetItem", $"{{'TableName':'deep','Key':{{{Id}}}}}".Replace('\'', '"'));
        Assert.Contains(Nested(32).Replace('\'', '"'), read.Body, StringComparison.Ordinal);
        foreach (var levels in (int[])[33, 100_000])
            Assert.Contains("Nesting Levels", await node.Port.Refuse("BatchWriteItem", Put(levels)), StringComparison.Ordinal);

        static string Put(int levels) =>
            "{'RequestItems':{'deep':[{'PutRequest':{'Item':{" + Id + ",'a':" + Nested(levels) + "}}}]}}";

        static string Nested(int levels) =>
            string.Concat(Enumerable.Repeat("{'L':[", levels).Append("{'SS':['a']}").Concat(Enumerable.Repeat("]}", levels)));
    }
}
