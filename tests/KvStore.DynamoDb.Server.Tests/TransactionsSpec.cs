using System.Text.Json.Nodes;

namespace KvStore.DynamoDb.Server.Tests;

[Collection(nameof(PortNode))]
public sealed class TransactionsSpec(PortNode node)
{
    private const string Exists = ",'ConditionExpression':'attribute_exists(id)'";
    private const string Add = ",'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{':n':{'N':'1'}}";
    private const string Canceled =
        "TransactionCanceledException: Transaction cancelled, please refer cancellation reasons for specific reasons ";

    private Endpoint Port => node.Port;

    [Fact]
    public async Task All_kinds_of_actions_apply_across_tables_and_are_read_in_the_order_of_the_request()
    {
        await Task.WhenAll(Port.CreateTable("tx-one"), Port.CreateTable("tx-two"));
        await Write([Action("Put", "tx-one", "gone"), Action("Put", "tx-two", "checked")]);
        var written = await Write(
            [
                Action("Delete", "tx-one", "gone", Exists), Action("ConditionCheck", "tx-two", "checked", Exists),
                Action("Update", "tx-one", "counted", Add),
            ],
            ",'ReturnConsumedCapacity':'TOTAL'");
        AssertJson(
            "{'ConsumedCapacity':[{'TableName':'tx-one','CapacityUnits':4,'WriteCapacityUnits':4},"
            + "{'TableName':'tx-two','CapacityUnits':2,'WriteCapacityUnits':2}]}", written);
        AssertJson(
            "{'Responses':[{'Item':{'n':{'N':'1'}}},{'Item':{'id':{'S':'checked'}}},{}]}",
            await Port.Do("TransactGetItems", Request(
            [
                Action("Get", "tx-one", "counted", ",'ProjectionExpression':'n'"), Action("Get", "tx-two", "checked"),
                Action("Get", "tx-one", "gone"),
            ])));
    }

    [Fact]
    public async Task A_canceled_transaction_changes_nothing_and_has_a_reason_for_each_action()
    {
        await Port.CreateTable("tx-canceled");
        await Write([Action("Put", "tx-canceled", "old")]);
        var refused = await Port.Send("TransactWriteItems", Request(
        [
            Action("Put", "tx-canceled", "new"),
            Action("Delete", "tx-canceled", "old",
                ",'ConditionExpression':'attribute_exists(n)','ReturnValuesOnConditionCheckFailure':'ALL_OLD'"),
            Action("Update", "tx-canceled", "third", ",'UpdateExpression':'SET a = b'"),
        ]).Replace('\'', '"'));
        Assert.Equal(Canceled + "[None, ConditionalCheckFailed, ValidationError]", refused.Error);
        AssertJson(
            "[{'Code':'None'},"
            + "{'Code':'ConditionalCheckFailed','Message':'The conditional request failed','Item':{'id':{'S':'old'}}},"
            + "{'Code':'ValidationError',"
            + "'Message':'The provided expression refers to an attribute that does not exist in the item'}]",
            refused.Json["CancellationReasons"]!);
        Assert.Equal(1, await Count("tx-canceled"));
        await Write([Action("Put", "tx-canceled", "new")]);
    }

    [Fact]
    public async Task A_token_makes_a_repeat_harmless_and_refuses_other_parameters()
    {
        await Port.CreateTable("tx-token");
        string[] count = [Action("Update", "tx-token", "a", Add)];
        string[] create = [Action("Put", "tx-token", "b", ",'ConditionExpression':'attribute_not_exists(id)'")];
        for (var i = 0; i < 2; i++)
            await Task.WhenAll(Write(count, ",'ClientRequestToken':'one'"), Write(create, ",'ClientRequestToken':'two'"));
        foreach (var (actions, token) in ((string[], string)[])[(count, "two"), (create, "one")])
        {
            Assert.StartsWith(
                "IdempotentParameterMismatchException",
                await Port.Refuse("TransactWriteItems", Request(actions, $",'ClientRequestToken':'{token}'")));
        }
        var found = await Port.Do("TransactGetItems", Request([Action("Get", "tx-token", "a")]));
        Assert.Equal("1", $"{found["Responses"]![0]!["Item"]!["n"]!["N"]}");
    }

    [Fact]
    public async Task A_repeat_may_order_members_and_sets_differently_but_not_lists()
    {
        await Port.CreateTable("tx-order");
        const string token = ",'ClientRequestToken':'ordered'", id = "'id':{'S':'a'}";
        await Write(Put($"{id},'s':{{'SS':['a','b']}},'l':{{'L':[{{'N':'1'}},{{'N':'2'}}]}}"), token);
        await Write(Put($"'l':{{'L':[{{'N':'1'}},{{'N':'2'}}]}},'s':{{'SS':['b','a']}},{id}"), token);
        var reversed = Put($"{id},'s':{{'SS':['a','b']}},'l':{{'L':[{{'N':'2'}},{{'N':'1'}}]}}");
        Assert.StartsWith("IdempotentParameterMismatch", await Port.Refuse("TransactWriteItems", Request(reversed, token)));

        static string[] Put(string attributes) => [$"{{'Put':{{'TableName':'tx-order','Item':{{{attributes}}}}}}}"];
    }

    [Fact]
    public async Task A_hundred_items_of_nearly_4_MB_fit_and_more_do_not()
    {
        await Port.CreateTable("tx-large");
        await Write([.. Enumerable.Range(0, 100).Select(i => Large(i, 41_000))]);
        Assert.Equal(
            100, (await Port.Do("TransactGetItems", Gets(100)))["Responses"]!.AsArray().Count(one => one!["Item"] is { }));

        const string tooLarge = "ValidationException: Transaction request cannot be larger than 4 MB";
        var grow = $",'UpdateExpression':'SET w = :w','ExpressionAttributeValues':{{':w':{{'S':'{new string('w', 2000)}'}}}}";
        Assert.StartsWith(
            tooLarge, await Refuse(Enumerable.Range(0, 100).Select(i => Action("Update", "tx-large", $"{i}", grow))));
        Assert.StartsWith(tooLarge, await Refuse(Enumerable.Range(0, 11).Select(i => Large(i, 400_000))));
        await Write([Large(0, 400_000)]);
        Assert.StartsWith(tooLarge, await Port.Refuse("TransactGetItems", Gets(100)));
        Assert.EndsWith("Member must have length less than or equal to 100", await Port.Refuse("TransactGetItems", Gets(101)));

        static string Large(int id, int bytes) =>
            $"{{'Put':{{'TableName':'tx-large','Item':{{'id':{{'S':'{id}'}},'v':{{'S':'{new string('v', bytes)}'}}}}}}}}";

        static string Gets(int count) => Request(Enumerable.Range(0, count).Select(i => Action("Get", "tx-large", $"{i}")));
    }

    [Fact]
    public async Task An_invalid_request_is_refused_as_a_whole()
    {
        await Port.CreateTable("tx-invalid");
        var valid = Action("Put", "tx-invalid", "a");
        (string Action, string Error)[] cases =
        [
            (Action("Delete", "tx-invalid", "a"), "Transaction request cannot include multiple operations on one item"),
            (Action("Put", "tx-missing", "a"), "ResourceNotFoundException: Requested resource not found"),
            ("{}", "TransactItems can only contain one of Check, Put, Update or Delete"),
            ("null", "at 'transactItems.2.member' failed to satisfy constraint: Member must not be null"),
            (Action("ConditionCheck", "tx-invalid", "b"), "'transactItems.2.member.conditionCheck.conditionExpression' failed"),
            (Action("Update", "tx-invalid", "b"), "'transactItems.2.member.update.updateExpression' failed"),
            (Action("Put", "tx-invalid", "b", ",'ConditionExpression':'a ='"), "Invalid ConditionExpression: Syntax error"),
            ("{'Delete':{'TableName':'tx-invalid','Key':{'id':{'N':'1'}}}}", Canceled + "[None, ValidationError]"),
        ];
        foreach (var (action, error) in cases) Assert.Contains(error, await Refuse([valid, action]));
        Assert.EndsWith("Member must have length greater than or equal to 1", await Refuse([]));
        Assert.Equal(0, await Count("tx-invalid"));
    }

    private static string Action(string kind, string table, string id, string more = "") =>
        $"{{'{kind}':{{'TableName':'{table}','{(kind == "Put" ? "Item" : "Key")}':{{'id':{{'S':'{id}'}}}}{more}}}}}";

    private static string Request(IEnumerable<string> actions, string more = "") =>
        $"{{'TransactItems':[{string.Join(',', actions)}]{more}}}";

    private static void AssertJson(string expected, JsonNode actual) =>
        Assert.Equal(expected.Replace('\'', '"'), actual.ToJsonString());

    private Task<JsonNode> Write(string[] actions, string more = "") => Port.Do("TransactWriteItems", Request(actions, more));

    private Task<string> Refuse(IEnumerable<string> actions) => Port.Refuse("TransactWriteItems", Request(actions));

    private async Task<int> Count(string table) =>
        (int)(await Port.Do("Scan", $"{{'TableName':'{table}','ConsistentRead':true}}"))["Count"]!;
}
