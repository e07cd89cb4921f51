using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>A feature of DynamoDB that is refused by name, because accepting it would be a false promise.</summary>
/// <param name="Feature">The feature, as the object of a sentence.</param>
/// <param name="Advice">What to do instead.</param>
/// <param name="Names">Its operations, separated by spaces.</param>
internal sealed record Unsupported(string Feature, string Advice, string Names = "")
{
    private const string OrEcho = $"For development, {EchoedProtection.Setting} = on accepts the parameter without effect.";

    public static readonly Unsupported PointInTimeRecovery = new(
        "point-in-time recovery through this API", "Use kv backup --follow and kv restore --at.", "RestoreTableToPointInTime");

    public static readonly Unsupported GlobalTables = new("global tables", "Every table is replicated within its cluster.",
        "CreateGlobalTable DescribeGlobalTable DescribeGlobalTableSettings DescribeTableReplicaAutoScaling UpdateGlobalTable "
        + "UpdateGlobalTableSettings UpdateTableReplicaAutoScaling");

    public static readonly Unsupported Policies = new("resource policies", "Use kv account to set rights.",
        "DeleteResourcePolicy PutResourcePolicy");

    public static readonly Unsupported Encryption = new("encryption with KMS", $"Encrypt the nodes' disks. {OrEcho}");

    public static readonly Unsupported EnablingRecovery =
        new(PointInTimeRecovery.Feature, $"{PointInTimeRecovery.Advice} {OrEcho}");

    public static readonly Unsupported RecoveryPeriod =
        new("a recovery period for each table", $"Leave it out, and set the period with kv backup --follow --keep. {OrEcho}");

    public static readonly Unsupported Vectors = new("vector indexes", "Leave out the index.", "SearchVectors");

    private static readonly Unsupported[] All =
    [
        PointInTimeRecovery, GlobalTables, Policies, Vectors,
        new("on-demand backups", "Use kv backup and kv restore.",
            "CreateBackup DeleteBackup DescribeBackup RestoreTableFromBackup"),
        new("export to S3 or import from it", "Use kv export and kv import.",
            "DescribeExport DescribeImport ExportTableToPointInTime ImportTable"),
        new("bulk operations", "Use BatchWriteItem or kv import.",
            "CancelBulkOperation DescribeBulkOperation ListBulkOperations StartBulkPutItems"),
        new("streaming to Kinesis", "Leave out the destination.",
            "DisableKinesisStreamingDestination EnableKinesisStreamingDestination UpdateKinesisStreamingDestination"),
        new("Contributor Insights", "Use the nodes' metrics.", "UpdateContributorInsights"),
    ];

    /// <summary>The names of all such operations, each with the message that refuses it.</summary>
    public static IEnumerable<(string Name, string Message)> Operations =>
        from feature in All
        from name in feature.Names.Split(' ')
        select (name, feature.Message(name));

    /// <summary>Returns the error for a parameter that asks for the feature.</summary>
    public TableException Refuse(string parameter) => TableException.Validation(Message(parameter));

    private string Message(string name) => $"{name}: KvStore does not support {Feature}. Nothing was changed. {Advice}";
}
