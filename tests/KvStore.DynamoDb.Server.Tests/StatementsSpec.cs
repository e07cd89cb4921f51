using System.Text.Json.Nodes;
using KvStore.Node.Memory;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>PartiQL through the port.</summary>
[Collection(nameof(PortNode))]
public sealed class StatementsSpec(PortNode node) : IDisposable
{
    private const string Total = ",'ReturnConsumedCapacity':'TOTAL'", Old = ",'ReturnValuesOnConditionCheckFailure':'ALL_OLD'";

    private readonly DynamoDbMetrics _metrics = new();

    private Endpoint Port => node.Port;

    [Fact]
    public async Task A_statement_writes_and_reads_an_item_and_reports_its_capacity()
    {
        await Port.CreateTable("ql_one");
        AssertJson(
            "{'Items':[],'ConsumedCapacity':{'TableName':'ql_one','CapacityUnits':1}}",
            await Execute("INSERT INTO ql_one VALUE {'id': 'a', 'n': 1}", Total));
        AssertJson(
            "{'Items':[{'n':{'N':'2'}}]}", await Execute("UPDATE ql_one SET n = n + 1 WHERE id = 'a' RETURNING MODIFIED NEW *"));
        AssertJson(
            "{'Items':[{'n':{'N':'2'}}],'ConsumedCapacity':{'TableName':'ql_one','CapacityUnits':1}}",
            await Execute("SELECT n FROM ql_one WHERE id = 'a'", ",'ConsistentRead':true,'Limit':1" + Total));
        AssertJson("{'Items':[]}", await Execute("SELECT n FROM ql_one WHERE id = 'a' AND n = 1"));
        AssertJson(
            "{'Items':[{'id':{'S':'a'},'n':{'N':'2'}}]}", await Execute("DELETE FROM ql_one WHERE id = 'a' RETURNING ALL OLD *"));
        AssertJson("{'Items':[]}", await Execute("SELECT * FROM ql_one"));
    }

    [Theory]
    [InlineData("ql_scan", "n > 0")]
    [InlineData("ql_keys", "id IN ['0', '1', 'none', '2'] OR id = '3'")]
    public async Task Pages_of_a_scan_and_of_several_keys_return_each_item_once(string table, string condition)
    {
        await Port.CreateTable(table);
        await Batch([.. Enumerable.Range(0, 4).Select(n => Part($"INSERT INTO {table} VALUE {{'id': '{n}', 'n': {n + 1}}}"))]);
        var first = await Execute($"SELECT id FROM {table} WHERE {condition}", ",'Limit':3");
        var second = await Execute($"SELECT id FROM {table} WHERE {condition}", $",'Limit':3,'NextToken':'{first["NextToken"]}'");
        Assert.True(JsonNode.DeepEquals(first["Items"]![2], first["LastEvaluatedKey"]));
        Assert.Null(second["NextToken"]);
        Assert.Equal(
            ["0", "1", "2", "3"],
            first["Items"]!.AsArray().Concat(second["Items"]!.AsArray()).Select(item => $"{item!["id"]!["S"]}").Order());
    }

    [Fact]
    public async Task Each_statement_of_a_batch_has_its_own_outcome()
    {
        await Port.CreateTable("ql_batch");
        await Batch([Part("INSERT INTO ql_batch VALUE {'id': 'a'}"), Part("INSERT INTO ql_batch VALUE {'id': 'b'}")]);
        var written = await Batch(
        [
            Part("INSERT INTO ql_batch VALUE {'id': 'a'}"), Part("DELETE FROM ql_batch WHERE id = 'b' AND n = 1", Old),
            Part("INSERT INTO ql_batch VALUE {'id': 'c'}"), Part("DELETE FROM ql_none WHERE id = 'a'"), Part("DELETE"),
            Part("DELETE FROM ql_batch WHERE n = 1"),
        ]);
        Assert.Equal(
            ["DuplicateItem", "ConditionalCheckFailed", "", "ResourceNotFound", "ValidationError", "ValidationError"],
            written["Responses"]!.AsArray().Select(response => $"{response!["Error"]?["Code"]}"));
        AssertJson("{'id':{'S':'b'}}", written["Responses"]![1]!["Error"]!["Item"]);
        AssertJson(
            "{'Responses':[{'TableName':'ql_batch','Item':{'id':{'S':'c'}}},{'TableName':'ql_batch'},{'Error':{'Code':"
            + "'ValidationError','Message':'Select statements within BatchExecuteStatement must specify the primary key in the "
            + "where clause.'},'TableName':'ql_batch'}],'ConsumedCapacity':[{'TableName':'ql_batch','CapacityUnits':1.5}]}",
            await Batch(
                [
                    Part("SELECT * FROM ql_batch WHERE id = 'c'", ",'ConsistentRead':true"),
                    Part("SELECT * FROM ql_batch WHERE id = 'd'"), Part("SELECT * FROM ql_batch"),
                ],
                Total));
    }

    [Theory]
    [InlineData("BatchExecuteStatement", "SELECT * FROM $ WHERE id = 'b'", 1, "Read and write requests together")]
    [InlineData("BatchExecuteStatement", "DELETE FROM $ WHERE id = 'a'", 1, "Provided list of item keys contains duplicates")]
    [InlineData("BatchExecuteStatement", "DELETE", 25, "less than or equal to 25")]
    [InlineData("ExecuteTransaction", "SELECT * FROM $ WHERE id = 'b'", 1, "does not support both read and write")]
    [InlineData("ExecuteTransaction", "DELETE FROM $ WHERE id = 'a'", 1, "multiple operations on one item")]
    [InlineData("ExecuteTransaction", "DELETE FROM $", 1, "TransactStatements[1]: Where clause does not contain")]
    [InlineData("ExecuteTransaction", "DELETE FROM $ WHERE id = 'b' RETURNING ALL OLD *", 1, "[1]: RETURNING clause")]
    [InlineData("ExecuteTransaction", "DELETE FROM ql_none WHERE id = 'b'", 1, "ResourceNotFoundException")]
    [InlineData("ExecuteTransaction", "DELETE", 100, "less than or equal to 100")]
    public async Task A_request_that_is_invalid_as_a_whole_changes_nothing(
        string operation, string other, int count, string error)
    {
        var table = $"ql_{Guid.NewGuid():N}";
        await Port.CreateTable(table);
        var parts = Enumerable.Repeat(other, count).Prepend("INSERT INTO $ VALUE {'id': 'a'}")
            .Select(statement => Part(statement.Replace("$", table, StringComparison.Ordinal)));
        Assert.Contains(error, await Port.Refuse(operation, Request(operation, parts)), StringComparison.Ordinal);
        AssertJson("{'Items':[]}", await Execute($"SELECT * FROM {table} WHERE id = 'a'"));
    }

    [Fact]
    public async Task A_transaction_applies_all_statements_once_or_gives_the_reason_of_each()
    {
        await Port.CreateTable("ql_tx");
        await Transact([Part("INSERT INTO ql_tx VALUE {'id': 'a', 'n': 1}"), Part("INSERT INTO ql_tx VALUE {'id': 'b'}")]);
        string[] parts =
        [
            Part("UPDATE ql_tx SET n = n + 1 WHERE id = 'a'"), Part("INSERT INTO ql_tx VALUE {'id': 'c'}"),
            Part("EXISTS(SELECT * FROM ql_tx WHERE id = 'b' AND n IS MISSING)", Old),
        ];
        AssertJson(
            "{'Responses':[],'ConsumedCapacity':[{'TableName':'ql_tx','CapacityUnits':6,'WriteCapacityUnits':6}]}",
            await Transact(parts, ",'ClientRequestToken':'ql'" + Total));
        await Transact(parts, ",'ClientRequestToken':'ql'" + Total);
        await Execute("UPDATE ql_tx SET n = 7 WHERE id = 'b'");
        var canceled = await Port.Send("ExecuteTransaction", Request("ExecuteTransaction", parts).Replace('\'', '"'));
        Assert.EndsWith("[None, DuplicateItem, ConditionalCheckFailed]", canceled.Error, StringComparison.Ordinal);
        AssertJson("{'id':{'S':'b'},'n':{'N':'7'}}", canceled.Json["CancellationReasons"]![2]!["Item"]);
        AssertJson(
            "{'Responses':[{'Item':{'n':{'N':'2'}}},{},{}]}",
            await Transact(
            [
                Part("SELECT n FROM ql_tx WHERE id = 'a'"), Part("SELECT * FROM ql_tx WHERE id = 'b' AND n = 1"),
                Part("SELECT * FROM ql_tx WHERE id = 'd'"),
            ]));
    }

    [Theory]
    [InlineData("ExecuteStatement", "SELECT * FROM $ WHERE id = 'a'", "{'Items':[{'k':{'S':'b'},'id':{'S':'a'}}]}")]
    [InlineData("ExecuteStatement", "SELECT k FROM $ WHERE k = 'b' ORDER BY k", "{'Items':[{'k':{'S':'b'}}]}")]
    [InlineData("ExecuteStatement", "UPDATE $ SET n = 1 WHERE id = 'a' AND k = 'b'", "{'Items':[]}")]
    [InlineData("ExecuteTransaction", "DELETE FROM $ WHERE id = 'a' AND k = 'b'", "{'Responses':[]}")]
    public async Task A_cached_definition_of_a_replaced_table_refuses_nothing(string operation, string statement, string reply)
    {
        var table = $"ql_{Guid.NewGuid():N}";
        var other = await Serve(node.Node.RequestMemory);
        await other.CreateTable(table);
        await Port.Do("DeleteTable", $"{{'TableName':'{table}'}}");
        await Port.Do("CreateTable", $$"""
            {'TableName':'{{table}}','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'k','KeyType':'HASH'}],
            'AttributeDefinitions':[{'AttributeName':'k','AttributeType':'S'}]}
            """);
        await Execute($"INSERT INTO {table} VALUE {{'k': 'b', 'id': 'a'}}");
        var part = Part(statement.Replace("$", table, StringComparison.Ordinal));
        AssertJson(reply, await other.Do(operation, operation == "ExecuteStatement" ? part : Request(operation, [part])));
    }

    [Fact]
    public async Task When_memory_is_short_a_statement_that_returns_an_item_is_refused_before_it_runs()
    {
        await Port.CreateTable("ql_large");
        await Execute("INSERT INTO ql_large VALUE {'id': 'a', 'v': ?}", $",'Parameters':[{{'S':'{new string('x', 200_000)}'}}]");
        var memory = new RequestMemory(limit: 10 << 20) { MaxWait = TimeSpan.Zero };
        var port = await Serve(memory);
        using RequestMemory.Share others = memory.Open(), overdrawn = memory.Open();
        others.Change(memory.Limit);
        Assert.True(overdrawn.TryTake(memory.Limit));
        var read = Part("SELECT * FROM ql_large WHERE id = 'a'");
        var write = Part("UPDATE ql_large SET n = 1 WHERE id = 'a' RETURNING ALL NEW *");
        Assert.StartsWith("ThrottlingException", await port.Refuse("ExecuteStatement", read), StringComparison.Ordinal);
        Assert.StartsWith("ThrottlingException", await port.Refuse("ExecuteStatement", write), StringComparison.Ordinal);
        var onFailure = Part("DELETE FROM ql_large WHERE id = 'a'", ",'ReturnValuesOnConditionCheckFailure':'ALL_OLD'");
        foreach (var name in (string[])["BatchExecuteStatement", "ExecuteTransaction"])
            Assert.StartsWith("Throttling", await port.Refuse(name, Request(name, [onFailure])), StringComparison.Ordinal);
        await port.Do("ExecuteStatement", Part("UPDATE ql_large SET m = 1 WHERE id = 'a' AND n IS MISSING"));

        overdrawn.Dispose();
        others.Dispose();
        AssertJson("{'N':'1'}", (await port.Do("ExecuteStatement", write))["Items"]![0]!["n"]);
        var batch = await port.Do("BatchExecuteStatement", Request("BatchExecuteStatement", [write]));
        AssertJson("{'N':'1'}", batch["Responses"]![0]!["Item"]!["n"]);
    }

    public void Dispose() => _metrics.Dispose();

    private static void AssertJson(string expected, JsonNode? actual) =>
        Assert.Equal(expected.Replace('\'', '"'), actual?.ToJsonString());

    /// <summary>The statement's quotes are escaped, so the endpoint does not replace them.</summary>
    private static string Part(string statement, string more = "") =>
        $"{{'Statement':{JsonValue.Create(statement).ToJsonString()}{more}}}";

    private static string Request(string operation, IEnumerable<string> parts, string more = "") =>
        $"{{'{(operation == "ExecuteTransaction" ? "Transact" : "")}Statements':[{string.Join(',', parts)}]{more}}}";

    private Task<JsonNode> Execute(string statement, string more = "") => Port.Do("ExecuteStatement", Part(statement, more));

    private Task<JsonNode> Batch(string[] parts, string more = "") =>
        Port.Do("BatchExecuteStatement", Request("BatchExecuteStatement", parts, more));

    private Task<JsonNode> Transact(string[] parts, string more = "") =>
        Port.Do("ExecuteTransaction", Request("ExecuteTransaction", parts, more));

    /// <summary>Opens a port that has its own cache of definitions.</summary>
    private Task<Endpoint> Serve(RequestMemory memory) => node.Serve(new DynamoDbApi(
        node.Node.OpenTables(waitsForIndexes: false), node.Node.Accounts, new BareHost(), memory, _metrics, TimeProvider.System));
}
