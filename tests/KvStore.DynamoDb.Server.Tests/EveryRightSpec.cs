using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.Node.Accounts;
using KvStore.Node.TableApi;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Every operation under every role. An operation that has no rule here fails the test.</summary>
[Collection(nameof(PortNode))]
public sealed class EveryRightSpec(PortNode node) : IDisposable
{
    private const string Name = "'TableName':'$T'", Arn = "'ResourceArn':'$A'", Key = "{'id':{'S':'a'}}";
    private const string Arns = "arn:aws:dynamodb:us-east-1:000000000000:table/";

    /// <summary>The operations on tables, with the role that they need and a valid request.</summary>
    private static readonly (string Operation, Role Needs, string Members)[] Rules =
    [
        ("GetItem", Role.Read, $"{Name},'Key':{Key}"),
        ("BatchGetItem", Role.Read, $"'RequestItems':{{'own-rights':{{'Keys':[{Key}]}},'$T':{{'Keys':[{Key}]}}}}"),
        ("Query", Role.Read, $"{Name},'KeyConditionExpression':'id = :a','ExpressionAttributeValues':{{':a':{{'S':'a'}}}}"),
        ("Scan", Role.Read, Name), ("DescribeTable", Role.Read, Name), ("DescribeTimeToLive", Role.Read, Name),
        ("DescribeContinuousBackups", Role.Read, Name), ("DescribeContributorInsights", Role.Read, Name),
        ("DescribeKinesisStreamingDestination", Role.Read, Name), ("ListTagsOfResource", Role.Read, Arn),
        ("TransactGetItems", Role.Read, Both("Get", "Key")), ("ListStreams", Role.Read, Name),
        ("DescribeStream", Role.Read, "'StreamArn':'$S'"), ("GetRecords", Role.Read, "'ShardIterator':'$I'"),
        ("GetShardIterator", Role.Read, "'StreamArn':'$S','ShardId':'$H','ShardIteratorType':'LATEST'"),
        ("ExecuteStatement", Role.Read, Statement("SELECT * FROM")),
        ("BatchExecuteStatement", Role.Read, BothStatements("Statements", "SELECT * FROM")),
        ("ExecuteTransaction", Role.Read, BothStatements("TransactStatements", "SELECT * FROM")),
        ("TransactWriteItems", Role.Write, Both("Put", "Item")),
        ("ExecuteTransaction", Role.Write, Statements("TransactStatements", Statement("EXISTS(SELECT * FROM", end: ")"))),
        ("ExecuteStatement", Role.Write, Statement("DELETE FROM")),
        ("BatchExecuteStatement", Role.Write, BothStatements("Statements", "DELETE FROM")),
        ("ExecuteTransaction", Role.Write, BothStatements("TransactStatements", "DELETE FROM")),
        ("DeleteItem", Role.Write, $"{Name},'Key':{Key}"), ("PutItem", Role.Write, $"{Name},'Item':{Key}"),
        ("UpdateItem", Role.Write, $"{Name},'Key':{Key}"),
        ("BatchWriteItem", Role.Write, $"'RequestItems':{{'own-rights':[{Put}],'$T':[{Put}]}}"),
        ("UpdateTable", Role.Admin, $"{Name},'DeletionProtectionEnabled':false"),
        ("UpdateTimeToLive", Role.Admin, $"{Name},'TimeToLiveSpecification':{{'Enabled':true,'AttributeName':'t'}}"),
        ("UpdateContinuousBackups", Role.Admin,
            $"{Name},'PointInTimeRecoverySpecification':{{'PointInTimeRecoveryEnabled':false}}"),
        ("TagResource", Role.Admin, $"{Arn},'Tags':[{{'Key':'a','Value':'b'}}]"),
        ("UntagResource", Role.Admin, $"{Arn},'TagKeys':['a']"), ("DeleteTable", Role.Admin, Name),
        ("CreateTable", Role.Admin,
            $"{Name},'BillingMode':'PAY_PER_REQUEST','KeySchema':[{{'AttributeName':'id','KeyType':'HASH'}}],"
            + "'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}]"),
    ];

    /// <summary>The operations that need only a login, because their replies are filtered or the same for all tables.</summary>
    private static readonly string[] ForAll =
    [
        "ListTables", "DescribeEndpoints", "DescribeLimits", "GetResourcePolicy", "ListBackups", "ListContributorInsights",
        "ListExports", "ListGlobalTables", "ListImports",
    ];

    private readonly DynamoDbMetrics _metrics = new();
    private readonly Authenticator _accounts = TestAccounts.New(node);

    private static string Put => $"{{'PutRequest':{{'Item':{Key}}}}}";

    [Fact]
    public void Every_operation_that_is_served_has_a_rule() => Assert.Equal(
        DynamoDbApi.OperationsOf(node.Node.OpenTables(waitsForIndexes: false), _metrics, TimeProvider.System)
            .Select(one => one.Name).Except(Unsupported.Operations.Select(one => one.Name)).Order(),
        Rules.Select(rule => rule.Operation).Distinct().Concat(ForAll).Order());

    [Theory]
    [InlineData("Read", "*", "*", true)]
    [InlineData("Write", "*", "*", true)]
    [InlineData("Admin", "*", "*", true)]
    [InlineData("Read", "kv.tables", "*-rights*", true)]
    [InlineData("Write", "kv.tables", "*-rights*", true)]
    [InlineData("Write", "kv.tables", "own-*", false)]
    [InlineData("Write", "default", "*", false)]
    [InlineData("Admin", "kv.tables", "*-rights*", true, "+@role-write +kv.table")]
    [InlineData("Admin", "kv.tables", "own-*", false, "+@role-write +kv.table")]
    [InlineData("Write", "*", "*", true, "+@all -flushall")]
    [InlineData("Read", "*", "*", true, "+@read +set")]
    [InlineData("Write", "*", "*", false, "+get +set")]
    public async Task An_account_may_do_what_its_role_and_patterns_allow(
        string roleName, string bucket, string key, bool matches, string? equivalentRules = null)
    {
        var role = Enum.Parse<Role>(roleName);
        var rights = new Rights(role, new PatternSet([bucket]), new PatternSet([key]), PatternSet.All);
        var port = await Serve(
            equivalentRules is null ? rights : StoredRules.Read(rights with { Role = Role.Write }, equivalentRules.Split(' '))!);
        if ((await node.Port.Send("DescribeTable", """{"TableName":"own-rights"}""")).Status != 200)
            await node.Port.CreateTable("own-rights");
        foreach (var prefix in (string[])["", Arns])
        {
            var table = $"some-rights-{Guid.NewGuid():N}";
            var stream = await TestStream.Create(node.Port, table, "KEYS_ONLY");
            var shard = stream.Shards[0];
            var iterator = await stream.Iterator(stream.Shards[0], "TRIM_HORIZON");
            foreach (var (operation, needs, members) in Rules)
            {
                var body = $"{{{members}}}".Replace("$T", prefix + table, StringComparison.Ordinal)
                    .Replace("$A", Arns + table, StringComparison.Ordinal).Replace("$S", stream.Arn, StringComparison.Ordinal)
                    .Replace("$H", shard, StringComparison.Ordinal).Replace("$I", iterator, StringComparison.Ordinal);
                var error = await port.Refuse(operation, body);
                var expected = matches && role >= needs ? "no error" : "AccessDeniedException: ";
                Assert.True(error.StartsWith(expected, StringComparison.Ordinal), $"{operation}: {error}");
            }
            var items = await node.Port.Do("Scan", $"{{'TableName':'{table}','ConsistentRead':true}}");
            Assert.Equal(matches && role == Role.Write ? 1 : 0, (int)items["Count"]!);
        }
        foreach (var operation in ForAll.Concat(Unsupported.Operations.Select(one => one.Name)))
            Assert.DoesNotContain("AccessDenied", await port.Refuse(operation, "{}"), StringComparison.Ordinal);

        var audited = await _accounts.Audit.Read(100, _ => true);
        Assert.Equal(
            Rules.Where(rule => rule.Needs == Role.Admin).Select(rule => rule.Operation).Order(),
            audited.Select(entry => entry.Action).Distinct().Order());
        Assert.All(audited, entry => Assert.Equal(
            ("tested", matches && role == Role.Admin ? "done" : "denied", "table=some-rights"),
            (entry.Account, entry.Outcome, entry.Detail[..17])));
    }

    [Fact]
    public async Task A_listing_has_only_the_tables_that_the_account_may_read_and_follows_its_rights()
    {
        foreach (var name in (string[])["listed-1", "listed-1x", "listed-2", "listed-2x"]) await node.Port.CreateTable(name);
        var port = await Serve(Rights.Of(Role.Read) with { Keys = new PatternSet(["listed-?"]) });
        Assert.Equal(
            """{"TableNames":["listed-1"],"LastEvaluatedTableName":"listed-1"}""",
            (await port.Do("ListTables", "{'Limit':1}")).ToJsonString());
        Assert.Equal(
            """{"TableNames":["listed-2"]}""",
            (await port.Do("ListTables", "{'Limit':1,'ExclusiveStartTableName':'listed-1'}")).ToJsonString());
        Grant(Rights.Of(Role.Read) with { Buckets = PatternSet.None });
        Assert.Equal("""{"TableNames":[]}""", (await port.Do("ListTables", "{}")).ToJsonString());
    }

    public void Dispose() => _metrics.Dispose();

    private static string Both(string action, string member) =>
        $"'TransactItems':[{{'{action}':{{'TableName':'own-rights','{member}':{Key}}}}},"
        + $"{{'{action}':{{{Name},'{member}':{Key}}}}}]";

    private static string Statement(string verb, string table = "$T", string end = "") =>
        $"'Statement':'{verb} \\'{table}\\' WHERE id = ?{end}','Parameters':[{{'S':'a'}}]";

    private static string Statements(string member, params string[] statements) =>
        $"'{member}':[{{{string.Join("},{", statements)}}}]";

    private static string BothStatements(string member, string verb) =>
        Statements(member, Statement(verb, "own-rights"), Statement(verb));

    private void Grant(Rights rights) =>
        _accounts.OnCatalogue(new AccountCatalogue([TestAccounts.WithKey("tested", rights)], []));

    private async Task<Endpoint> Serve(Rights rights)
    {
        Grant(rights);
        var port = await node.Serve(new DynamoDbApi(
            node.Node.OpenTables(waitsForIndexes: false), _accounts, new BareHost(), node.Node.RequestMemory, _metrics,
            new TestAccounts.Clock(minutes: 0)));
        return new Endpoint(port.Address) { Key = ("tested", TestAccounts.Secret) };
    }
}
