using System.Text.Json.Nodes;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Operations;

/// <summary>
/// The operations with which tools such as Terraform ask about features that they may not use. Each reports that its feature is
/// off, which is always true.
/// </summary>
internal sealed class InactiveFeatures(ITableService tables)
{
    private const string Disabled = "DISABLED";
    private const int EndpointCacheMinutes = 24 * 60;

    private static readonly string[] Quotas =
    [
        "AccountMaxReadCapacityUnits", "AccountMaxWriteCapacityUnits", "TableMaxReadCapacityUnits", "TableMaxWriteCapacityUnits",
    ];

    public Operation[] All =>
    [
        OfTable("DescribeContributorInsights", name => ApiReply.Of(("TableName", name), ("ContributorInsightsStatus", Disabled))),
        OfTable(
            "DescribeKinesisStreamingDestination",
            name => ApiReply.Of(("TableName", name), ("KinesisDataStreamDestinations", new JsonArray()))),
        OfNode("GetResourcePolicy", _ => ApiReply.Of(new ErrorReply(
            "com.amazonaws.dynamodb.v20120810#PolicyNotFoundException", "Resource-based policy not found"))),
        OfNode("DescribeLimits", _ => ApiReply.Of([.. Quotas.Select(quota => (quota, (JsonNode?)ApiLimits.CapacityUnits))])),
        OfNode("DescribeEndpoints", call => ApiReply.Of(("Endpoints", new JsonArray(
            ReplyJson.Object(("Address", call.Host), ("CachePeriodInMinutes", EndpointCacheMinutes)))))),
        EmptyList("ListBackups", "BackupSummaries"), EmptyList("ListContributorInsights", "ContributorInsightsSummaries"),
        EmptyList("ListExports", "ExportSummaries"), EmptyList("ListGlobalTables", "GlobalTables"),
        EmptyList("ListImports", "ImportSummaryList"),
    ];

    private static Operation OfNode(string name, Func<Call, ApiReply> reply) =>
        new(name, Role.Read, call => Task.FromResult(reply(call)));

    private static Operation EmptyList(string name, string member) => OfNode(name, _ => ApiReply.Of((member, new JsonArray())));

    private Operation OfTable(string name, Func<string, ApiReply> reply) =>
        new(name, Role.Read, async call => reply((await TableOperations.Find(tables, call, TableShapes.NameOnly)).Name));
}
