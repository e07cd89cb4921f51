using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Administration;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Node;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Operations;

/// <summary>
/// Reports the cluster's most recent continuous backup as each table's point-in-time recovery. A request cannot start or end it,
/// so an update succeeds only if it asks for the present state, or <see cref="EchoedProtection"/> accepts it. Thread-safe.
/// </summary>
internal sealed class ContinuousBackups(
    ITableService tables, Func<IEnumerable<BackupStatus>>? backups, EchoedProtection protection)
{
    private const string Recovery = EchoedProtection.Recovery;

    private static readonly Shape UpdateBackupsInput = Shape.Structure(
        "UpdateContinuousBackupsInput", TableShapes.TableName,
        (Recovery, Shape.Structure(Recovery, ("PointInTimeRecoveryEnabled", Shape.Boolean.Required())).Required()));

    public Operation[] All =>
        [new("DescribeContinuousBackups", Role.Read, Describe), new("UpdateContinuousBackups", Role.Admin, Update)];

    private BackupStatus? Latest => backups?.Invoke().MaxBy(backup => backup.RestorableThrough ?? DateTimeOffset.MinValue);

    private static TableException NotFound(string name) =>
        new(new TableError(ErrorType.TableNotFound, $"Table not found: {name}"));

    private async Task<TableDefinition> Find(Call call, Shape shape)
    {
        var name = call.Authorize(TableShapes.Validate(shape, call.Json));
        return await tables.FindTable(name) ?? throw NotFound(name);
    }

    private async Task<ApiReply> Describe(Call call) =>
        ReplyOf(await Find(call, TableShapes.NameOnly), Latest);

    private async Task<ApiReply> Update(Call call)
    {
        var table = await Find(call, UpdateBackupsInput);
        var backup = Latest;
        var enables = call.Json.GetProperty(Recovery).Flag("PointInTimeRecoveryEnabled") == true;
        if (enables && backup is null && !protection.IsAccepted)
            throw Unsupported.EnablingRecovery.Refuse("PointInTimeRecoveryEnabled");
        if (!enables && backup is not null)
            throw TableException.Validation(
                "A continuous backup covers all tables of this cluster. Nothing was changed. "
                + "Set PointInTimeRecoveryEnabled to true, or end the backup with kv backup DEST --stop.");
        var setsPeriod = enables && call.Json.GetProperty(Recovery).Member(EchoedProtection.Days) is not null;
        if (setsPeriod && !protection.IsAccepted) throw Unsupported.RecoveryPeriod.Refuse(EchoedProtection.Days);
        if (!protection.IsAccepted) return ReplyOf(table, backup);
        table = await tables.UpdateTable(
            table.Name, old => EchoedProtection.WithRecovery(old, call.Json, enables), call.Invocation)
            ?? throw NotFound(table.Name);
        if (enables) protection.WarnOfRecovery(table);
        return ReplyOf(table, backup);
    }

    private ApiReply ReplyOf(TableDefinition table, BackupStatus? backup)
    {
        var createdAt = table.CreatedAt;
        var days = protection.RecoveryDaysOf(table);
        var status = backup is null && days is null ? "DISABLED" : "ENABLED";
        var recovery = ReplyJson.Object(("PointInTimeRecoveryStatus", status), (EchoedProtection.Days, days));
        if (backup?.RestorableThrough is { } last && last.ToUnixTimeMilliseconds() >= createdAt)
        {
            var first = (backup.RestorableFrom ?? last).ToUnixTimeMilliseconds();
            recovery["EarliestRestorableDateTime"] = Math.Max(first, createdAt) / 1000m;
            recovery["LatestRestorableDateTime"] = last.ToUnixTimeMilliseconds() / 1000m;
        }
        return ApiReply.Of(("ContinuousBackupsDescription",
            ReplyJson.Object(("ContinuousBackupsStatus", status), ("PointInTimeRecoveryDescription", recovery))));
    }
}
