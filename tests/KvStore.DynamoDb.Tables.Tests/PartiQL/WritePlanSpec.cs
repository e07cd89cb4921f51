using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.PartiQL.TestStatements;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.PartiQL;

public sealed class WritePlanSpec
{
    private const string Insert = "INSERT INTO things VALUE {'pk': 'p', 'sk': 1, 'id': 'x'}";

    private static readonly Item Stored = ItemWith("'n':{'N':'5'},'l':{'L':[{'N':'1'}]},'s':{'NS':['1','2']},'m':{'M':{}}");

    [Theory]
    [InlineData("SET n = n - 1", "SET n = n - :v", "{'N':'1'}")]
    [InlineData("SET n = 10 - 2 - (n - n) SET m.k = n", "SET n = :v, m.k = n", "{'N':'8'}")]
    [InlineData("SET c = IF_NOT_EXISTS(c, 1) + 1", "SET c = if_not_exists(c, :v) + :v", "{'N':'1'}")]
    [InlineData("SET l = list_append(['a'], l)", "SET l = list_append(:v, l)", "{'L':[{'S':'a'}]}")]
    [InlineData("REMOVE l[0], m SET n = -1 REMOVE s", "REMOVE l[0], m, s SET n = :v", "{'N':'-1'}")]
    [InlineData("SET s = set_add(s, <<2, 3>>), t = set_add(t, <<2, 3>>)", "ADD s :v, t :v", "{'NS':['2','3']}")]
    [InlineData("SET s = SET_DELETE(s, <<1, 2>>)", "DELETE s :v", "{'NS':['1','2']}")]
    public void An_update_has_the_effect_and_the_result_of_its_expression(string clauses, string expression, string value)
    {
        foreach (var returned in (string[])["ALL OLD", "ALL NEW", "MODIFIED OLD", "MODIFIED NEW"])
        {
            var classic = Update(Stored, $"'UpdateExpression':'{expression}','ExpressionAttributeValues':{{':v':{value}}},"
                + $"'ReturnValues':'{returned.Replace("MODIFIED", "UPDATED", StringComparison.Ordinal).Replace(' ', '_')}'");
            var (result, stored) = Apply(Request($"UPDATE things {clauses}{ByKey} RETURNING {returned} *").Statement, Stored);
            Assert.Null(result.Error);
            Assert.Equal($"{classic.Stored} {classic.Result.Attributes}", $"{stored} {result.Attributes}");
        }
    }

    [Theory]
    [InlineData(Insert, true, false)]
    [InlineData("UPDATE things SET n = 1" + ByKey, false, true)]
    [InlineData("UPDATE things SET n = 1" + ByKey + " AND n IS MISSING", false, false)]
    [InlineData("DELETE FROM things" + ByKey + " AND n = 5", true, true)]
    [InlineData("DELETE FROM things" + ByKey + " AND n = 6", true, false)]
    [InlineData("EXISTS(SELECT * FROM things" + ByKey + " AND x IS MISSING)", false, true)]
    public void A_write_depends_on_whether_its_item_exists(string text, bool succeedsIfMissing, bool succeedsIfStored)
    {
        var statement = StatementParser.Parse(text, []);
        Assert.Equal(succeedsIfMissing ? null : TableError.ConditionFailed, Apply(statement, null).Result.Error);
        Assert.Equal(succeedsIfStored ? null : TableError.ConditionFailed, Apply(statement, Stored).Result.Error);
    }

    [Theory]
    [InlineData("DELETE FROM things", "mandatory equality on all key attributes")]
    [InlineData("DELETE FROM things WHERE pk = 'p' AND sk IN [1, 2]", "mandatory equality on all key attributes")]
    [InlineData("UPDATE things SET n = 1" + ByKey + " OR n = 5", "mandatory equality on all key attributes")]
    [InlineData("UPDATE things SET sk = 2" + ByKey, "Cannot update attribute sk")]
    [InlineData("INSERT INTO things VALUE {'pk': 'p'}", "Missing the key sk")]
    public void A_write_that_does_not_fit_the_key_is_refused(string statement, string message) =>
        AssertRefused(message, () => Apply(Request(statement).Statement, Stored));

    [Fact]
    public void An_insert_overwrites_nothing_in_a_table_that_has_replaced_the_planned_one()
    {
        var put = ((WriteStatement)Request(Insert).Statement).Plan(Table);
        var replaced = new TableDefinition(2, "things", new KeySchema(new KeyAttribute("id", AttributeType.S), null));
        put.Check(replaced);
        var existing = ItemJson.Parse("""{"id":{"S":"x"}}"""u8.ToArray());
        Assert.Equal(TableError.ConditionFailed, put.Apply(replaced, existing, out _).Error);
    }
}
