using System.Diagnostics;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>What table operations do beyond dynalite, by AWS's documentation.</summary>
[Collection(nameof(PortNode))]
public sealed class TableOperationsSpec(PortNode node)
{
    private const string Throughput = "'ProvisionedThroughput':{'ReadCapacityUnits':3,'WriteCapacityUnits':4}";

    private Endpoint Port => node.Port;

    [Fact]
    public async Task A_global_index_is_added_filled_and_deleted_with_its_attribute()
    {
        await Port.CreateTable("indexed");
        await Port.Do("PutItem", "{'TableName':'indexed','Item':{'id':{'S':'a'},'kind':{'S':'x'}}}");
        await Port.Do("UpdateTable", AddIndex("indexed", "by-kind", "kind", "S"));
        var table = await Describe(
            "indexed", until: table => $"{table["GlobalSecondaryIndexes"]![0]!["IndexStatus"]}" == "ACTIVE");
        Assert.Equal((1, 1), ((int)table["ItemCount"]!, (int)table["GlobalSecondaryIndexes"]![0]!["ItemCount"]!));
        await AssertRefused("already exists", "UpdateTable", AddIndex("indexed", "by-kind", "kind", "S"));
        await AssertRefused("already a key attribute of type S", "UpdateTable", AddIndex("indexed", "other", "kind", "N"));

        var delete = "{'TableName':'indexed','GlobalSecondaryIndexUpdates':[{'Delete':{'IndexName':'by-kind'}}]}";
        await Port.Do("UpdateTable", delete);
        table = await Describe("indexed", until: table => table["GlobalSecondaryIndexes"] is null);
        Assert.Single(table["AttributeDefinitions"]!.AsArray());
        await AssertRefused("ResourceNotFoundException", "UpdateTable", delete);
        await Port.Do("UpdateTable", AddIndex("indexed", "by-kind", "kind", "N"));
    }

    [Fact]
    public async Task Settings_without_effect_are_echoed_and_a_billing_mode_applies_to_the_indexes()
    {
        await Port.CreateTable(
            "billed", ",'TableClass':'STANDARD_INFREQUENT_ACCESS','WarmThroughput':{'ReadUnitsPerSecond':13000}");
        await Port.Do("UpdateTable", AddIndex("billed", "by-kind", "kind", "S"));
        var provision = $"'TableName':'billed','BillingMode':'PROVISIONED',{Throughput}";
        await AssertRefused("must be specified for index: by-kind", "UpdateTable", $"{{{provision}}}");
        await Port.Do(
            "UpdateTable",
            $"{{{provision},'GlobalSecondaryIndexUpdates':[{{'Update':{{'IndexName':'by-kind',{Throughput}}}}}]}}");
        Assert.Equal("STANDARD_INFREQUENT_ACCESS 13000 4 4 ", Summary(await Describe("billed")));
        await Port.Do("UpdateTable", "{'TableName':'billed','BillingMode':'PAY_PER_REQUEST'}");
        Assert.Equal("STANDARD_INFREQUENT_ACCESS 13000 0 0 PAY_PER_REQUEST", Summary(await Describe("billed")));

        static string Summary(JsonNode table) => string.Join(
            ' ', table["TableClassSummary"]!["TableClass"], table["WarmThroughput"]!["ReadUnitsPerSecond"],
            table["ProvisionedThroughput"]!["WriteCapacityUnits"],
            table["GlobalSecondaryIndexes"]![0]!["ProvisionedThroughput"]!["WriteCapacityUnits"],
            table["BillingModeSummary"]?["BillingMode"]);
    }

    [Fact]
    public async Task A_protected_table_is_deleted_only_after_its_protection_ends()
    {
        await Port.CreateTable("protected", ",'DeletionProtectionEnabled':true");
        await AssertRefused("protected against deletion", "DeleteTable", "{'TableName':'protected'}");
        await Port.Do("UpdateTable", "{'TableName':'protected','DeletionProtectionEnabled':false}");
        await Port.Do("DeleteTable", "{'TableName':'protected'}");
        await AssertRefused("ResourceNotFoundException", "DescribeTable", "{'TableName':'protected'}");
    }

    [Fact]
    public async Task Time_to_live_is_switched_on_and_off_for_one_attribute()
    {
        await Port.CreateTable("expiring");
        await AssertRefused("already disabled", "UpdateTimeToLive", Expiry("false", "at"));
        await Port.Do("UpdateTimeToLive", Expiry("true", "at"));
        await AssertRefused("already enabled", "UpdateTimeToLive", Expiry("true", "at"));
        await AssertRefused("different AttributeName", "UpdateTimeToLive", Expiry("false", "other"));
        Assert.Equal("""{"TimeToLiveStatus":"ENABLED","AttributeName":"at"}""", await Status());
        await Port.Do("UpdateTimeToLive", Expiry("false", "at"));
        Assert.Equal("""{"TimeToLiveStatus":"DISABLED"}""", await Status());

        static string Expiry(string isEnabled, string name) =>
            $"{{'TableName':'expiring','TimeToLiveSpecification':{{'Enabled':{isEnabled},'AttributeName':'{name}'}}}}";

        async Task<string> Status() =>
            (await Port.Do("DescribeTimeToLive", "{'TableName':'expiring'}"))["TimeToLiveDescription"]!.ToJsonString();
    }

    [Fact]
    public async Task Tags_are_replaced_removed_and_limited()
    {
        var created = await Port.CreateTable("tagged", ",'Tags':[{'Key':'a','Value':'1'},{'Key':'b','Value':''}]");
        var arn = $"'ResourceArn':'{created["TableDescription"]!["TableArn"]}'";
        var many = string.Join(',', Enumerable.Range(0, ApiLimits.Tags - 1).Select(n => $"{{'Key':'{n}','Value':''}}"));
        await AssertRefused("at most 50 tags", "TagResource", $"{{{arn},'Tags':[{many}]}}");
        await Port.Do("TagResource", $"{{{arn},'Tags':[{{'Key':'a','Value':'2'}}]}}");
        await Port.Do("UntagResource", $"{{{arn},'TagKeys':['b']}}");
        Assert.Equal(
            """{"Tags":[{"Key":"a","Value":"2"}]}""", (await Port.Do("ListTagsOfResource", $"{{{arn}}}")).ToJsonString());
    }

    [Theory]
    [InlineData("UpdateTable", "SSESpecification", "{'Enabled':true}", "encryption with KMS")]
    [InlineData("UpdateTable", "ReplicaUpdates", "[{}]", "global tables")]
    [InlineData("UpdateContinuousBackups", "PointInTimeRecoverySpecification", "{'PointInTimeRecoveryEnabled':true}", "point-in")]
    public async Task A_false_promise_is_refused_by_name(string operation, string member, string value, string feature)
    {
        await Port.CreateTable(member, ",'StreamSpecification':{'StreamEnabled':false},'SSESpecification':{'Enabled':false}");
        await AssertRefused($"KvStore does not support {feature}", operation, $"{{'TableName':'{member}','{member}':{value}}}");
    }

    [Theory]
    [InlineData("CreateTable", "'KeySchema':[null],'AttributeDefinitions':[null],'LocalSecondaryIndexes':[null],'Tags':[null]")]
    [InlineData("UpdateTable", "'GlobalSecondaryIndexUpdates':[null],'AttributeDefinitions':[null]")]
    [InlineData("TagResource", "'ResourceArn':'a:b:c:d:e:f/g','Tags':[{}]")]
    [InlineData("UntagResource", "'ResourceArn':'a:b:c:d:e:f/g','TagKeys':[null]")]
    public Task A_null_in_a_list_is_refused(string operation, string members) =>
        AssertRefused("Member must not be null", operation, $"{{'TableName':'none',{members}}}");

    private static string AddIndex(string table, string index, string attribute, string type) => $$"""
        {'TableName':'{{table}}','AttributeDefinitions':[{'AttributeName':'{{attribute}}','AttributeType':'{{type}}'}],
        'GlobalSecondaryIndexUpdates':[{'Create':{'IndexName':'{{index}}','Projection':{'ProjectionType':'KEYS_ONLY'},
        'KeySchema':[{'AttributeName':'{{attribute}}','KeyType':'HASH'}] } }]}
        """;

    private async Task AssertRefused(string expected, string operation, string body) =>
        Assert.Contains(expected, await Port.Refuse(operation, body), StringComparison.Ordinal);

    /// <summary>Polls as an SDK's waiter does, because indexes change in the background.</summary>
    private async Task<JsonNode> Describe(string name, Func<JsonNode, bool>? until = null)
    {
        using var tooLong = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            var began = Stopwatch.GetTimestamp();
            var table = (await Port.Do("DescribeTable", $"{{'TableName':'{name}'}}"))["Table"]!;
            // The counts leave out a partition that has not answered within a second.
            if (Stopwatch.GetElapsedTime(began) < TimeSpan.FromSeconds(1) && until?.Invoke(table) != false) return table;
            await pace.WaitForNextTickAsync(tooLong.Token);
        }
    }
}
