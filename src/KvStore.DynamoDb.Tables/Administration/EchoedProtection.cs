using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.DynamoDb.Tables.Administration;

/// <summary>
/// A table's encryption and point-in-time recovery, which a node for development stores and echoes without providing them, so
/// that a production definition applies unchanged. Thread-safe.
/// <para>Invariant: a node that does not accept them does not report them either, even for a table restored from one that does.
/// </para>
/// </summary>
/// <param name="isAccepted">The value of <see cref="Setting"/>.</param>
/// <param name="warn">Logs that a parameter (the second argument) of a table (the first) has no effect.</param>
internal sealed class EchoedProtection(bool isAccepted, Action<string, string> warn)
{
    public const string Setting = "kv-store.listeners.dynamodb.accept-encryption-and-recovery";
    public const string Recovery = "PointInTimeRecoverySpecification", Days = "RecoveryPeriodInDays";

    private const string Encryption = "SSESpecification", KeyArn = "KMSMasterKeyArn";
    private const int MaxDays = 35, KeyIdLength = 2048;

    public static readonly EchoedProtection Refused = new(isAccepted: false, (_, _) => { });

    // These are checked only for a feature that is enabled, because earlier releases ignored them otherwise.
    private static readonly Shape EncryptionInput = Shape.Structure("Table", (Encryption, Shape.Structure(
        Encryption, ("SSEType", Shape.OneOf("AES256", "KMS")), ("KMSMasterKeyId", Shape.String.Length(0, KeyIdLength)))));

    private static readonly Shape RecoveryInput =
        Shape.Structure("Table", (Recovery, Shape.Structure(Recovery, (Days, Shape.Integer.Range(1, MaxDays)))));

    public bool IsAccepted => isAccepted;

    /// <summary>Applies a validated UpdateContinuousBackups.</summary>
    public static TableDefinition WithRecovery(TableDefinition table, JsonElement json, bool enables)
    {
        if (!enables) return With(table, Days, null);
        RecoveryInput.Validate(json);
        return With(table, Days, (json.GetProperty(Recovery).Integer(Days) ?? MaxDays).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Applies the encryption of a validated CreateTable or UpdateTable.</summary>
    public TableDefinition WithEncryption(TableDefinition table, JsonElement json)
    {
        if (json.Member(Encryption) is not { } given) return table;
        if (given.Flag("Enabled") != true) return With(table, KeyArn, null);
        if (!isAccepted) throw Unsupported.Encryption.Refuse(Encryption);
        EncryptionInput.Validate(json);
        return With(table, KeyArn, JsonSerializer.Serialize(ArnOf(given.Text("KMSMasterKeyId"))));
    }

    /// <summary>Returns the table's recovery period; null if recovery is off.</summary>
    public JsonNode? RecoveryDaysOf(TableDefinition table) => isAccepted ? table.Settings.Json(Days) : null;

    /// <summary>Adds the table's encryption to its description.</summary>
    public JsonObject Describe(TableDefinition table, JsonObject description)
    {
        if (isAccepted && table.Settings.Json(KeyArn) is { } key)
            description["SSEDescription"] = ReplyJson.Object(("Status", "ENABLED"), ("SSEType", "KMS"), (KeyArn, key));
        return description;
    }

    /// <summary>Warns if a table that has been created or updated claims to be encrypted.</summary>
    public TableDefinition WarnOfEncryption(TableDefinition table)
    {
        if (isAccepted && table.Settings.ContainsKey(KeyArn)) warn(table.Name, Encryption);
        return table;
    }

    public void WarnOfRecovery(TableDefinition table) => warn(table.Name, Recovery);

    private static string ArnOf(string? key) => key switch
    {
        null or "" => ArnOf(Guid.Empty.ToString()),
        _ when key.StartsWith("arn:", StringComparison.Ordinal) => key,
        _ when key.StartsWith("alias/", StringComparison.Ordinal) => $"arn:aws:kms:{Arns.Region}:{Arns.Account}:{key}",
        _ => $"arn:aws:kms:{Arns.Region}:{Arns.Account}:key/{key}",
    };

    private static TableDefinition With(TableDefinition table, string name, string? json)
    {
        var settings = table.Settings.ToDictionary();
        if (json is null) settings.Remove(name);
        else settings[name] = json;
        return table with { Settings = settings };
    }
}
