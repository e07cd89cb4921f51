using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// WAIT and WAITAOF. A write is acknowledged only when its quorum has it, so they wait for the connection's earlier commands, and
/// then report what the quorum of the selected bucket guarantees. Further copies are not tracked, so waiting longer cannot help,
/// and a command that would wait for them without a timeout is refused. One copy stands for Redis's master, and the others for
/// its replicas.
/// </summary>
internal static class WaitCommands
{
    public static IEnumerable<RespCommandInfo> All(KeySpaces spaces) =>
    [
        Define("WAIT", 3, "Returns the number of copies beyond the first that the bucket's writes have when acknowledged.",
            request => Wait(spaces, request)),
        Define("WAITAOF", 4, "Like WAIT, for the copies that are synced to disk.", request => WaitForDisk(spaces, request)),
    ];

    private static RespCommandInfo Define(string name, int arity, string summary, Func<RespRequest, RespReply> execute) =>
        RespCommandGroup.Generic.Sync(name, arity, CommandFlags.None, summary, execute)
            with { AwaitsEarlier = _ => true, Tips = $"{CommandTips.AllShards} {CommandTips.Minimum}" };

    private static RespReply Wait(KeySpaces spaces, RespRequest request)
    {
        if (!ArgumentParser.TryInteger(request.Arguments[0], out var replicas)) return RespArguments.NotAnInteger;
        if (CheckTimeout(request.Arguments[1]) is { } wrong) return wrong;
        if (!Copies(spaces, request).TryGet(out var copies, out var problem)) return RespArguments.Error(problem);
        if (CheckReplicas(request, replicas, copies.Stored - 1) is { } tooMany) return tooMany;
        return RespArguments.Integer(copies.Stored - 1);
    }

    private static RespReply WaitForDisk(KeySpaces spaces, RespRequest request)
    {
        if (!ArgumentParser.TryInteger(request.Arguments[0], out var local)) return RespArguments.NotAnInteger;
        if (local is not (0 or 1)) return Error("value is out of range, value must between 0 and 1");
        if (!ArgumentParser.TryInteger(request.Arguments[1], out var replicas) || replicas < 0)
            return Error("value is out of range, must be positive");
        if (CheckTimeout(request.Arguments[2]) is { } wrong) return wrong;
        if (!Copies(spaces, request).TryGet(out var copies, out var problem)) return RespArguments.Error(problem);
        if (local == 1 && copies.Synced == 0)
        {
            return Error("WAITAOF cannot be used when numlocal is set but writes are acknowledged before they are on disk. "
                + "Set kv-store.storage.sync = group, or give the bucket a DW.");
        }
        var syncedReplicas = Math.Max(0, copies.Synced - 1);
        if (CheckReplicas(request, replicas, syncedReplicas) is { } tooMany) return tooMany;
        return new RespReply.Array([RespArguments.Integer(Math.Min(1, copies.Synced)), RespArguments.Integer(syncedReplicas)]);
    }

    /// <summary>
    /// Without a timeout, Redis replies only when the requested replicas have the writes, so a client need not check the number.
    /// In a transaction it replies at once.
    /// </summary>
    private static RespReply.Error? CheckReplicas(RespRequest request, long requested, int guaranteed)
    {
        var hasTimeout = ArgumentParser.TryInteger(request.Arguments[^1], out var timeout) && timeout > 0;
        if (requested <= guaranteed || hasTimeout || request.IsInTransaction) return null;
        return Error(
            $"{request.Name} cannot confirm {requested} replicas, because the bucket's quorum guarantees {guaranteed}. "
            + "Earlier writes are not undone. Ask for fewer replicas, give a timeout, or raise the bucket's write quorum.");
    }

    private static Outcome<(int Stored, int Synced)> Copies(KeySpaces spaces, RespRequest request)
    {
        if (!spaces.Bucket(request.Bucket).TryGet(out var bucket, out var problem)) return problem;
        var quorum = spaces.Ring.InForce(bucket.Quorum);
        var storage = spaces.Gateway.Storage;
        var syncsAll = bucket.IsStrong || storage.Sync == Storage.Durability.Group;
        return (quorum.W, storage.InMemory ? 0 : syncsAll ? quorum.W : quorum.DW);
    }

    private static RespReply.Error? CheckTimeout(ReadOnlyMemory<byte> argument) =>
        !ArgumentParser.TryInteger(argument, out var timeout) ? Error("timeout is not an integer or out of range")
        : timeout < 0 ? Error("timeout is negative")
        : null;

    private static RespReply.Error Error(string text) => new("ERR", text);
}
