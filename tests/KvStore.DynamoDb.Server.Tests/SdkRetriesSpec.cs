namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Requests that are sent again with the same amz-sdk-invocation-id. In their bodies, @ stands for the table.</summary>
[Collection(nameof(PortNode))]
public sealed class SdkRetriesSpec(PortNode node)
{
    private const string Key = "{'id':{'S':'a'}}",
        Add = "'TableName':'@','Key':" + Key + ",'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{':n':{'N':'1'}}",
        Statement = "{'Statement':'UPDATE @ SET n = n + 1 WHERE id = ?','Parameters':[{'S':'a'}]}";

    [Theory]
    [InlineData("PutItem", "{'TableName':'@','Item':" + Key + ",'ReturnValues':'ALL_OLD'}")]
    [InlineData("UpdateItem", "{" + Add + ",'ReturnValues':'ALL_NEW','ReturnConsumedCapacity':'TOTAL'}")]
    [InlineData("DeleteItem", "{'TableName':'@','Key':" + Key + ",'ReturnValues':'ALL_OLD'}")]
    [InlineData("BatchWriteItem", "{'RequestItems':{'@':[{'DeleteRequest':{'Key':" + Key + "}}]}}")]
    [InlineData("TransactWriteItems", "{'TransactItems':[{'Update':{" + Add + "}}]}")]
    [InlineData("ExecuteStatement", Statement)]
    [InlineData("BatchExecuteStatement", "{'Statements':[" + Statement + "]}")]
    [InlineData("ExecuteTransaction", "{'TransactStatements':[" + Statement + "]}")]
    public async Task A_retry_gets_the_first_reply_and_changes_nothing(string operation, string body)
    {
        var table = $"retried{operation}";
        await node.Port.CreateTable(table);
        await Set(1);
        var first = await Attempt("call", operation, body, table);
        await Set(7);

        Assert.Equal(first, await Attempt("call", operation, body, table));
        Assert.Equal("7", await Read());
        await Attempt("another call", operation, body, table);
        Assert.NotEqual("7", await Read());

        Task Set(int n) => node.Port.Do("PutItem", $"{{'TableName':'{table}','Item':{Key[..^1]},'n':{{'N':'{n}'}}}}}}");

        async Task<string?> Read() =>
            (string?)(await node.Port.Do("GetItem", $"{{'TableName':'{table}','Key':{Key}}}"))["Item"]?["n"]?["N"];
    }

    [Fact]
    public async Task A_retried_change_of_a_table_is_not_refused_because_of_its_own_effect()
    {
        (string, string)[] changes =
        [
            ("CreateTable", "{'TableName':'@','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'id',"
                + "'KeyType':'HASH'}],'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}]}"),
            ("UpdateTimeToLive", "{'TableName':'@','TimeToLiveSpecification':{'Enabled':true,'AttributeName':'t'}}"),
            ("UpdateTable", "{'TableName':'@','StreamSpecification':{'StreamEnabled':true,'StreamViewType':'KEYS_ONLY'}}"),
            ("DeleteTable", "{'TableName':'@'}"),
        ];
        foreach (var (operation, body) in changes)
            Assert.Equal(await Attempt("call", operation, body, "retried"), await Attempt("call", operation, body, "retried"));
    }

    [Fact]
    public async Task Different_writes_with_one_id_are_all_applied()
    {
        await node.Port.CreateTable("oneId");
        foreach (var value in "xy")
        {
            var puts = Enumerable.Range(0, 25).Select(id =>
                $"{{'PutRequest':{{'Item':{{'id':{{'S':'{id}'}},'v':{{'S':'{value}'}}}}}}}}");
            await Attempt("call", "BatchWriteItem", $"{{'RequestItems':{{'@':[{string.Join(',', puts)}]}}}}", "oneId");
        }
        var items = (await node.Port.Do("Scan", "{'TableName':'oneId','ConsistentRead':true}"))["Items"]!.AsArray();
        Assert.Equal(25, items.Count(item => (string?)item!["v"]!["S"] == "y"));
    }

    private async Task<string> Attempt(string id, string operation, string body, string table)
    {
        var answer = await node.Port.Send(
            operation, body.Replace('\'', '"').Replace("@", table, StringComparison.Ordinal),
            request => request.Headers.Add("amz-sdk-invocation-id", id));
        Assert.True(answer.Status == 200, $"{operation}: {answer}");
        return answer.Body;
    }
}
