using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server.Tracking;

/// <summary>
/// Adds tracking to the commands on keys. A read first has its keys tracked. A write of a key that this node tracks waits for the
/// invalidation before it replies, so that its client does not find the old value in its cache. While no connection tracks, a
/// command costs one more read of a field. Thread-safe.
/// </summary>
internal sealed class TrackedCommands(TrackingTable table, KeyAccess access)
{
    /// <summary>A write of more keys than this invalidates all of its connection's keys ahead of its reply.</summary>
    private const int MaxOwnKeys = 256;

    /// <inheritdoc cref="PipelinedCommand.OwnInvalidation"/>
    public static EncodedPush? OwnInvalidationOf(RespCommandInfo command, RespRequest request)
    {
        if (request.Session is not { Tracking.Options: { Redirect: 0 } options, Version: RespVersion.Resp3 }) return null;
        if (IsFlush(command)) return TrackingClient.InvalidationOf(RespReply.Null);
        if (options.NoLoop) return null;
        var mayWriteAnyKey = request.Transaction?.Commands.Exists(static step => MayWriteAny(step.Info, step.Command.Arguments))
            ?? MayWriteAny(command, request.Arguments);

        // Copies, because the push outlives the memory that the arguments have reserved.
        RespReply[] keys =
        [
            .. KeysOf(command, request, Writes).Take(MaxOwnKeys + 1).Select(key => new RespReply.Bulk(key.Key.Span.ToArray())),
        ];
        if (mayWriteAnyKey || keys.Length > MaxOwnKeys) return TrackingClient.InvalidationOf(RespReply.Null);
        return keys.Length == 0 ? null : TrackingClient.InvalidationOf(new RespReply.Array(keys));
    }

    public RespCommandInfo Extend(RespCommandInfo command)
    {
        if (command.Name != "EXEC" && !Reads(command) && !Writes(command)) return command;
        var execute = command.Execute;
        var tryStart = command.TryStart;
        return command with
        {
            Execute = request => table.IsInUse ? Run(command, request) : execute(request),
            TryStart = tryStart is null
                ? null
                : (request, caller) => !(table.IsInUse && IsInvolved(command, request)) && tryStart(request, caller),
            MayShareRequest = command.MayShareRequest is { } mayShare
                ? request => !(table.IsInUse && IsInvolved(command, request)) && mayShare(request)
                : null,
        };
    }

    /// <summary>A script counts as reading and writing all its declared keys.</summary>
    private static bool Reads(RespCommandInfo command) => command.Has(CommandFlags.Reads | CommandFlags.CountsKeys);

    private static bool Writes(RespCommandInfo command) =>
        command.IsWrite || (command.Has(CommandFlags.CountsKeys) && !command.Has(CommandFlags.Reads));

    private static bool IsScript(RespCommandInfo command) => command.Has(CommandFlags.CountsKeys);

    private static bool MayWriteUndeclared(RespCommandInfo command) => IsScript(command) && Writes(command);

    private static bool MayWriteAny(RespCommandInfo command, IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        MayWriteUndeclared(command) && command.MayUseUndeclaredKeys(arguments);

    private static bool IsFlush(RespCommandInfo command) => command.Name is "FLUSHDB" or "FLUSHALL";

    /// <summary>Whether the command, or one in its transaction, is of a kind.</summary>
    private static bool Runs(RespCommandInfo command, RespRequest request, Func<RespCommandInfo, bool> which) =>
        request.Transaction?.Commands.Exists(step => which(step.Info)) ?? which(command);

    private static IEnumerable<BucketKey> KeysOf(RespCommandInfo command, RespRequest request, Func<RespCommandInfo, bool> which)
    {
        var names = request.Transaction is { } transaction
            ? transaction.Commands.Where(step => which(step.Info)).SelectMany(step => step.Info.KeysAmong(step.Command.Arguments))
            : which(command) ? command.KeysAmong(request.Arguments)
            : [];
        foreach (var name in names)
        {
            if (Key.TryCreate(name, out var key, out _)) yield return new BucketKey(request.Bucket, key);
        }
    }

    private bool IsInvolved(RespCommandInfo command, RespRequest request) =>
        (request.IsTracked && Reads(command)) || table.IsTracked(KeysOf(command, request, Writes));

    private async ValueTask<RespResult> Run(RespCommandInfo command, RespRequest request)
    {
        var client = request.IsTracked ? request.Session.Tracking : null;
        if (client is not null) await table.Track(client, KeysOf(command, request, Reads));
        var listsReads = client is not null && Runs(command, request, IsScript)
            && Version7.ListsScriptReads(access.Spaces.Ring.Level);
        if (listsReads) request = request with { ScriptReads = new ScriptReads() };

        var began = table.NextMoment();
        var invalidates = IsFlush(command) || table.IsTracked(KeysOf(command, request, Writes))
            || (request.Session.Tracking is not null && Runs(command, request, MayWriteUndeclared));
        var result = await command.Execute(request);
        if (invalidates) await access.Spaces.Gateway.Announcements.Confirm();
        if (client is null) return result;
        if (request.ScriptReads is { Keys: { Count: > 0 } undeclared }) await table.TrackAfterRead(client, undeclared, began);
        // Pushes do not wait for a blocked command, so an invalidation may have preceded this reply.
        if (request.Blocking is { IsBlocked: true } blocked)
            _ = InvalidateAfter(blocked.End, client, KeysOf(command, request, Reads));
        return result;
    }

    private async Task InvalidateAfter(Task end, TrackingClient client, IEnumerable<BucketKey> keys)
    {
        await end;
        await table.Track(client, keys);
        foreach (var key in keys) table.Invalidate(key);
    }
}
