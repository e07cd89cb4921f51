using System.Text.RegularExpressions;
using KvStore.DynamoDb.Server.Logins;
using KvStore.DynamoDb.Server.Streams;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.Node.Memory;
using static KvStore.Manual.LimitsPage;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>The manual agrees with the port. KV_REWRITE=1 writes the table of limits.</summary>
[Collection(nameof(PortNode))]
public sealed partial class ManualSpec(PortNode node)
{
    private const string Invalid = "`ValidationException`";

    [Fact]
    public void Every_operation_of_the_SDK_is_served_or_refused_by_name_and_the_manual_says_which()
    {
        using var metrics = new DynamoDbMetrics();
        var known = DynamoDbApi.OperationsOf(node.Node.OpenTables(waitsForIndexes: false), metrics, TimeProvider.System)
            .Select(one => one.Name).ToList();
        var ofSdk = typeof(Amazon.DynamoDBv2.AmazonDynamoDBRequest).Assembly.GetExportedTypes()
            .Where(type => type.IsSubclassOf(typeof(Amazon.DynamoDBv2.AmazonDynamoDBRequest)))
            .Select(type => type.Name[..^"Request".Length]);
        Assert.Empty(ofSdk.Except(known));

        var rows = File.ReadLines(DynaliteServer.InRepository("docs/clients/dynamodb.md"))
            .SkipWhile(line => line != "## Operations").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal)).Select(line => line.Split('|')).ToList();
        Assert.Equal(known.Order(), NamesIn(rows).Order());
        Assert.Equal(
            Unsupported.Operations.Select(one => one.Name).Order(),
            NamesIn(rows.Where(row => row[2].StartsWith(" refused", StringComparison.Ordinal))).Order());
    }

    [Fact]
    public void The_manual_has_the_limits_of_the_port() => AssertTable("DynamoDB port",
    [
        ("connections, request line and headers", "as for the HTTP API", "as for the HTTP API"),
        ("request, also after decompression", Bytes(ApiLimits.RequestBytes), "413"),
        ("requests and replies in transit, for all clients together",
            "a share of the [memory budget](../operations/sizing.md#when-requests-exceed-their-share)", "`ThrottlingException`"),
        ($"JSON tokens of a request, at {JsonMemory.TokenBytes} bytes each",
            "six times that share: 1.3 million tokens with a budget of 512 MiB", "`ValidationException`"),
        ("items in a reply to `BatchGetItem`", Bytes(ApiLimits.BatchGetBytes), "the rest is in `UnprocessedKeys`"),
        ("difference between a signature's time and the node's", $"{RequestSignature.MaxClockSkew.TotalMinutes} minutes",
            "`InvalidSignatureException`"),
        ("secondary indexes of a table", $"{ApiLimits.LocalIndexes} local, {ApiLimits.GlobalIndexes} global",
            $"{Invalid}, or `LimitExceededException` from `UpdateTable`"),
        ("`NonKeyAttributes`",
        $"{ApiLimits.NonKeyAttributesOfIndex} in an index, {ApiLimits.NonKeyAttributesOfTable} in a table", Invalid),
        ("name of a key attribute or a projected attribute", $"{ApiLimits.AttributeNameLength} characters", Invalid),
        ("age of a shard iterator", $"{ShardIterator.LifetimeSeconds / 60} minutes", "`ExpiredIteratorException`"),
        ("tags of a table",
            $"{ApiLimits.Tags}, with keys of {ApiLimits.TagKeyLength} and values of {ApiLimits.TagValueLength} characters",
            Invalid),
    ]);

    private static IEnumerable<string> NamesIn(IEnumerable<string[]> rows) =>
        rows.SelectMany(row => Code().Matches(row[1])).Select(name => name.Groups[1].Value);

    [GeneratedRegex(@"`(\w+)`")]
    private static partial Regex Code();
}
