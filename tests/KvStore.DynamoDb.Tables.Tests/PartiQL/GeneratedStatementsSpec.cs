using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.PartiQL.RandomConditions;
using static KvStore.DynamoDb.Tables.PartiQL.TestStatements;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.PartiQL;

public sealed class GeneratedStatementsSpec
{
    private static readonly string[] Valid =
    [
        "SELECT a , m . k [ 0 ] FROM things . local WHERE pk IN [ 'a' , ? ] AND lk > 'a' ORDER BY pk DESC , lk",
        "SELECT * FROM \"things\" WHERE NOT ( size ( pk ) = 1 OR n IS NOT NULL ) AND sk BETWEEN - 1 AND 1.5 /* c */ ;",
        "INSERT INTO things VALUE { 'pk' : ? , 'sk' : 1 , 'a' : [ << 1 , 2 >> , { 'b' : NULL } , TRUE ] }",
        "UPDATE things SET n = n + 1 , s = set_add ( s , << 'x' >> ) REMOVE l [ 0 ] WHERE pk = 'a' AND sk = 1",
        "UPDATE things SET l = list_append ( if_not_exists ( l , [ ] ) , [ ? ] ) WHERE pk = 'a' AND sk = 1",
        "DELETE FROM things WHERE pk = ? AND sk = 1 AND attribute_type ( n , 'N' ) RETURNING ALL OLD *",
    ];

    private static readonly Item[] Items =
    [
        .. from partition in Domains["pk"].Index()
           from sort in Domains["sk"].Index()
           let mixed = partition.Index + (5 * sort.Index)
           select ItemWith($"'pk':{Json("pk", partition.Item)},'sk':{Json("sk", sort.Item)}"
               + (mixed % 7 == 6 ? "" : $",'lk':{Json("lk", Domains["lk"][mixed % 7])}")
               + (mixed % 3 == 2 ? "" : $",'n':{Json("n", Domains["n"][mixed % 3])}")),
    ];

    [Fact]
    public void The_pages_of_a_select_have_the_items_of_the_same_filter_once_and_in_order()
    {
        var random = new RandomValues(seed: 1);
        var found = 0;
        for (var round = 0; round < RandomValues.Rounds / 4; round++)
        {
            var conditions = new RandomConditions(random);
            var isKeyed = random.Random.Next(4) > 0;
            var (partiQL, classic) = isKeyed ? conditions.Keyed() : conditions.Any(3);
            var (source, sortKey) = random.OneOf(("things", "sk"), ("things.local", "lk"));
            var partitionSign = random.OneOf(1, -1);
            var sortSign = random.OneOf(1, -1);
            var order = isKeyed ? $" ORDER BY pk {Direction(partitionSign)}, {sortKey} {Direction(sortSign)}" : "";
            var values = conditions.Values is "{}" ? "null" : conditions.Values;
            var filter = Parse(ScanRequest.Parse, $"'FilterExpression':'{classic}','ExpressionAttributeValues':{values}").Filter!;
            var expected = Items.Where(item => filter.Matches(item) && Value(item, sortKey) is not null).ToList();
            expected.Sort((one, other) =>
            {
                var byPartition = Compare(one, other, "pk");
                return byPartition != 0 ? partitionSign * byPartition : sortSign * Compare(one, other, sortKey);
            });

            var statement = $"SELECT * FROM {source} WHERE {partiQL}{order}";
            var actual = ReadAll(statement, limit: random.OneOf(1, 2, 5, 100));
            Assert.True(isKeyed ? expected.SequenceEqual(actual) : Texts(expected).SequenceEqual(Texts(actual)), statement);
            found += actual.Count;
        }
        Assert.True(found > RandomValues.Rounds / 4, $"The conditions have matched only {found} items.");

        static string Direction(int sign) => sign > 0 ? "ASC" : "DESC";

        static IEnumerable<string> Texts(List<Item> items) => items.Select(item => $"{item}").Order(StringComparer.Ordinal);
    }

    [Fact]
    public void A_damaged_statement_runs_or_is_refused_as_invalid()
    {
        var random = new RandomValues(seed: 2);
        var ran = 0;
        string[] words = [.. Valid.SelectMany(text => text.Split(' ')), "'", "\"", "''", "--", "/*", "\0", "😀", "1e", "1e999"];
        for (var round = 0; round < RandomValues.Rounds; round++)
        {
            var statement = random.OneOf(Valid).Split(' ').ToList();
            for (var changes = random.OneOf(1, 1, 1, 3); changes > 0; changes--)
            {
                var at = random.Random.Next(statement.Count);
                statement.RemoveRange(at, Math.Min(random.Random.Next(3), statement.Count - at));
                statement.InsertRange(at, random.Random.GetItems(words, random.Random.Next(2)));
            }
            if (Runs(string.Join(random.OneOf(" ", " ", " ", ""), statement))) ran++;
        }
        Assert.All(Valid, statement => Assert.True(Runs(statement), statement));
        Assert.InRange(ran, RandomValues.Rounds / 20, RandomValues.Rounds / 2);
    }

    [Fact]
    public void A_damaged_token_continues_or_is_refused_as_invalid()
    {
        var random = new RandomValues(seed: 3);
        var ran = 0;
        for (var round = 0; round < RandomValues.Rounds / 4; round++)
        {
            var statement = random.OneOf(Valid[0], Valid[1], "SELECT * FROM things.local");
            var request = Request(statement, "'Parameters':[{'S':'b'}]");
            var last = Read((SelectStatement)request.Statement, Items, limit: 1).LastEvaluatedKey!;
            var token = Convert.FromBase64String(request.Source.TokenAfter(last));
            token[^random.Random.Next(1, last.Bytes.Length + 2)] = (byte)random.Random.Next(random.OneOf(12, 256));
            if (Runs(statement, $",'NextToken':'{Convert.ToBase64String(token)}'")) ran++;
        }
        Assert.InRange(ran, 1, RandomValues.Rounds / 8);
    }

    private static AttributeValue? Value(Item item, string name) => item.Find(AttributeValue.Of(name).Payload.Span);

    private static int Compare(Item one, Item other, string name) =>
        Value(one, name)!.Value.Compare(Value(other, name)!.Value)!.Value;

    private static List<Item> ReadAll(string statement, int limit)
    {
        var request = Request(statement);
        var items = new List<Item>();
        var start = default(Item);
        do
        {
            var page = Read((SelectStatement)request.Statement, Items, limit, start);
            Assert.InRange(page.ScannedCount, page.LastEvaluatedKey is null ? 0 : limit, limit);
            items.AddRange(page.Items);
            start = page.LastEvaluatedKey is { } last ? request.Source.StartOf(request.Source.TokenAfter(last)) : null;
        }
        while (start is not null);
        return items;
    }

    /// <summary>Any exception other than a validation error fails the test.</summary>
    private static bool Runs(string statement, string members = "")
    {
        try
        {
            var request = Request(statement, "'Parameters':[{'S':'b'}]" + members);
            if (request.Statement is SelectStatement select) Read(select, Items, start: request.Start);
            else Apply(request.Statement, Items[3]);
            return true;
        }
        catch (TableException refusal) when (refusal.Error.Type == ErrorType.Validation)
        {
            return false;
        }
    }
}
