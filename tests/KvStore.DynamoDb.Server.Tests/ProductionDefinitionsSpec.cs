using System.Text.Json;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>A port that accepts encryption and recovery without effect, beside the node's own port, which does not.</summary>
[Collection(nameof(PortNode))]
public sealed class ProductionDefinitionsSpec(PortNode node) : IDisposable
{
    private const string Kms = "arn:aws:kms:us-east-1:000000000000:", OwnKey = "arn:aws:kms:eu-west-1:111122223333:key/k";

    private readonly DynamoDbMetrics _metrics = new();
    private readonly List<string> _warnings = [];

    private EchoedProtection Accepted => new(isAccepted: true, (table, parameter) => _warnings.Add($"{table} {parameter}"));

    public void Dispose() => _metrics.Dispose();

    [Fact]
    public async Task Encryption_is_echoed_and_logged_until_it_is_disabled()
    {
        var port = await Serve();
        var created = await port.CreateTable("encrypted", ",'SSESpecification':{'Enabled':true}");
        Assert.Equal(
            $$"""{"Status":"ENABLED","SSEType":"KMS","KMSMasterKeyArn":"{{Kms}}key/{{Guid.Empty}}"}""",
            created["TableDescription"]!["SSEDescription"]!.ToJsonString());
        Assert.Equal("encrypted SSESpecification", Assert.Single(_warnings));
        foreach (var (id, arn) in new[] { ("k", $"{Kms}key/k"), ("alias/a", $"{Kms}alias/a"), (OwnKey, OwnKey) })
        {
            await port.Do("UpdateTable", Update($"'Enabled':true,'SSEType':'KMS','KMSMasterKeyId':'{id}'"));
            Assert.Equal(arn, await KeyAt(port));
        }
        await port.Do("UpdateTable", "{'TableName':'encrypted','TableClass':'STANDARD'}");
        Assert.Contains("enum value set", await port.Refuse("UpdateTable", Update("'Enabled':true,'SSEType':'other'")));
        Assert.Equal(OwnKey, await KeyAt(port));

        Assert.Null(await KeyAt(node.Port));
        Assert.Contains(EchoedProtection.Setting, await node.Port.Refuse("UpdateTable", Update("'Enabled':true")));

        await port.Do("UpdateTable", Update("'Enabled':false"));
        Assert.Null(await KeyAt(port));

        static string Update(string members) => "{'TableName':'encrypted','SSESpecification':{" + members + "}}";

        static async Task<string?> KeyAt(Endpoint at) =>
            (string?)(await at.Do("DescribeTable", "{'TableName':'encrypted'}"))["Table"]!["SSEDescription"]?["KMSMasterKeyArn"];
    }

    [Fact]
    public async Task Recovery_is_echoed_with_its_period_and_without_restorable_times()
    {
        const string update = "UpdateContinuousBackups";
        var port = await Serve();
        await port.CreateTable("recoverable");
        await port.Do(update, Enabled("true"));
        Assert.Equal("ENABLED 35", await RecoveryAt(port));
        await port.Do(update, Enabled("true,'RecoveryPeriodInDays':7"));
        Assert.Contains("less than or equal to 35", await port.Refuse(update, Enabled("true,'RecoveryPeriodInDays':36")));
        Assert.Equal("ENABLED 7", await RecoveryAt(port));

        Assert.Equal("DISABLED", await RecoveryAt(node.Port));
        Assert.Contains(EchoedProtection.Setting, await node.Port.Refuse(update, Enabled("true")));

        await port.Do(update, Enabled("false"));
        Assert.Equal("DISABLED", await RecoveryAt(port));
        Assert.Equal(Enumerable.Repeat("recoverable PointInTimeRecoverySpecification", 2), _warnings);

        static string Enabled(string value) =>
            "{'TableName':'recoverable','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':" + value + "}}";

        static async Task<string> RecoveryAt(Endpoint at)
        {
            var reply = await at.Do("DescribeContinuousBackups", "{'TableName':'recoverable'}");
            var recovery = reply["ContinuousBackupsDescription"]!["PointInTimeRecoveryDescription"]!.AsObject();
            return string.Join(' ', recovery.Select(member => $"{member.Value}"));
        }
    }

    [Fact]
    public async Task A_new_or_imported_table_with_encryption_needs_the_setting()
    {
        const string request = """
            {"TableName":"secret","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],"SSESpecification":{"Enabled":true}}
            """;
        Assert.Contains(EchoedProtection.Setting, await node.Port.Refuse("CreateTable", request));
        var json = JsonSerializer.Deserialize<JsonElement>(request);
        Assert.Throws<TableException>(() => TableDocument.Parse("secret", json));
        TableDocument.CheckSaved(TableDocument.Parse("secret", json, Accepted));
    }

    private Task<Endpoint> Serve() => node.Serve(new DynamoDbApi(
        node.Node.OpenTables(waitsForIndexes: false), node.Node.Accounts, new BareHost(), node.Node.RequestMemory, _metrics,
        TimeProvider.System, protection: Accepted));
}
