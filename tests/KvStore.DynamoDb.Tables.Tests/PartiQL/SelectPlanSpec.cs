using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.PartiQL.TestStatements;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.PartiQL;

public sealed class SelectPlanSpec
{
    private const string All = "SELECT * FROM things ";

    private static readonly Item[] Items =
    [
        .. from partition in "abc"
           from sort in Enumerable.Range(1, 5)
           select ItemWith($"'pk':{{'S':'{partition}'}},'sk':{{'N':'{sort}'}},'lk':{{'S':'x{9 - sort}'}}"),
    ];

    [Theory]
    [InlineData("WHERE pk = 'b'", "b1 b2 b3 b4 b5", 5)]
    [InlineData("WHERE 'b' = pk AND 1 < sk AND sk < 4", "b2 b3", 2)]
    [InlineData("WHERE pk IN ['c', 'a', 'c'] AND sk IN (4, 2)", "c2 c4 a2 a4", 4)]
    [InlineData("WHERE pk = 'a' AND sk >= 4 OR pk = 'b' AND sk <= 1", "a4 a5 b1", 3)]
    [InlineData("WHERE pk = 'a' AND (sk BETWEEN 1 AND 3 OR sk BETWEEN 2 AND 4)", "a1 a2 a3 a4", 4)]
    [InlineData("WHERE pk = 'a' AND sk <> 3", "a1 a2 a4 a5", 5)]
    [InlineData("WHERE pk = 'a' AND pk = 'b'", "", 0)]
    [InlineData("WHERE pk = 'a' AND sk = 1 OR lk = 'x4'", "a1 a5 b5 c5", 15)]
    [InlineData("WHERE NOT pk IN ['a', 'b'] AND sk = 1", "c1", 15)]
    [InlineData("WHERE pk = 'a' AND sk IN [1, 2, 5] ORDER BY sk DESC", "a5 a2 a1", 3)]
    [InlineData("WHERE pk IN ['a', 'c', 'b'] AND sk > 3 ORDER BY pk DESC, sk ASC", "c4 c5 b4 b5 a4 a5", 6)]
    [InlineData(".local WHERE pk = 'a' AND begins_with(lk, 'x') AND lk > 'x6' ORDER BY lk", "a2 a1", 2)]
    public void A_select_reads_only_the_keys_that_its_condition_allows(string clauses, string keys, int scanned)
    {
        var page = Read(Select(All + clauses), Items);
        Assert.Equal(keys, string.Join(' ', page.Items.Select(item => $"{item.Find("pk"u8)}{item.Find("sk"u8)}")));
        Assert.Equal(scanned, page.ScannedCount);
    }

    [Theory]
    [InlineData("WHERE a = 2 AND (1 = sk AND pk IN ['p'])", true)]
    [InlineData("WHERE pk = 'p' AND sk = 1 OR a = 2", false)]
    [InlineData("WHERE pk = 'p' AND sk = a", false)]
    [InlineData(".local WHERE pk = 'p' AND sk = 1 AND lk = 'x'", false)]
    public void A_select_of_one_key_of_the_table_is_a_GetItem(string clauses, bool isGet) =>
        Assert.Equal(isGet ? $"{{{Key}}}" : "", Quoted(Select(All + clauses).PlanItem(Table)?.Key));

    [Theory]
    [InlineData("ORDER BY sk", "Must have WHERE clause")]
    [InlineData("WHERE pk = 'a' OR a = 1 ORDER BY sk", "at least one non-optional hash key condition")]
    [InlineData("WHERE pk = 'a' ORDER BY lk", "Attribute lk in ORDER BY clause must be part of the primary key")]
    [InlineData("WHERE pk IN ['a', 'b'] ORDER BY sk", "Must have hash key in ORDER BY clause")]
    [InlineData("WHERE pk IN ['a', 'b'] ORDER BY sk, pk", "Begin ORDER BY with the partition key")]
    [InlineData("WHERE pk = 1", "should match its data type in table's schema: Key pk")]
    [InlineData("WHERE pk = 'a' AND sk > 'x'", "should match its data type in table's schema: Key sk")]
    [InlineData("WHERE pk = ''", "cannot contain an empty string value")]
    [InlineData(".absent WHERE pk = 'a' AND pk = 'b'", "does not have the specified index: absent")]
    public void A_select_that_does_not_fit_the_table_is_refused(string clauses, string message) =>
        AssertRefused(message, () => Read(Select(All + clauses), Items));

    [Fact]
    public void The_number_of_queries_is_limited_and_does_not_grow_with_the_form_of_the_condition()
    {
        var hundred = $"{All}WHERE pk IN ['a', 'b'] AND sk IN [{string.Join(',', Enumerable.Range(1, 50))}]";
        Assert.Equal(StatementLimits.KeyRanges, Select(hundred).PlanPage(Table, 1, null).Count);
        AssertRefused("Too many decomposed read operations", () => Select($"{hundred} OR pk = 'c'").PlanPage(Table, 1, null));
        Assert.Equal(2, Select($"{All}WHERE {Repeat("(sk<2 OR sk>3) AND ", 400)}pk='a'").PlanPage(Table, 1, null).Count);
    }

    [Fact]
    public void The_queries_of_a_page_share_its_megabyte()
    {
        var large = Items.Select(item => ItemWith($"{Quoted(item)[1..^1]},'v':{{'S':'{new string('x', 150_000)}'}}")).ToList();
        var page = Read(Select($"{All}WHERE pk IN ['a', 'b', 'c']"), large);
        Assert.Equal("{'pk':{'S':'b'},'sk':{'N':'2'}}", Quoted(page.LastEvaluatedKey));
    }

    [Fact]
    public void A_query_fails_its_check_on_a_table_with_another_sort_key()
    {
        var query = (QueryRequest)Assert.Single(Select($"{All}WHERE pk = 'a' AND sk > 1").PlanPage(Table, 1, null));
        var replaced = Table with { Key = Table.Key with { Sort = new KeyAttribute("other", AttributeType.N) } };
        AssertRefused(KeyChecks.Mismatch, () => query.Check(replaced));
    }

    [Fact]
    public void A_token_continues_only_its_own_statement_and_only_within_its_keys()
    {
        const string Statement = All + "WHERE pk = ? AND sk > 2", Parameter = "'Parameters':[{'S':'a'}]";
        var request = Request(Statement, Parameter);
        var token = $",'NextToken':'{request.Source.TokenAfter(Items[2])}'";
        Assert.Equal(Items[2].Attributes, Request(Statement, Parameter + token).Start!.Attributes);
        AssertRefused("NextToken does not match request", () => Request(Statement + "0", Parameter + token));
        AssertRefused("NextToken does not match request", () => Request(Statement, "'Parameters':[{'S':'b'}]" + token));
        AssertRefused("Invalid NextToken", () => Request(Statement, Parameter + ",'NextToken':'?'"));
        foreach (var outside in (Item[])[Items[0], Items[^1], Item.Empty])
            AssertRefused("NextToken does not match request", () => Read((SelectStatement)request.Statement, Items, 1, outside));
    }
}
