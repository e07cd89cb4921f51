using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Runs a <see cref="ScatterCommand"/>, such as MGET or DEL, atomically. A read of an available bucket first tries a
/// <see cref="SnapshotRead"/>, which costs much less than a transaction. If writers interfere, it repeats that under latches.
/// </summary>
internal static class ScatterGather
{
    private static readonly Problem KeepChanging = new(
        "TRYAGAIN", "the keys kept changing while they were read; nothing was changed. Try again, or name fewer keys.");

    public static async Task<Outcome<Reply>> Run(
        KeyAccess keys, RespRequest request, ScatterCommand command, Invocation invocation)
    {
        var first = command.Parts.First();
        if (!keys.Find(request, first.Arguments[0]).TryGet(out var target, out var problem)) return problem;
        var part = Parse(first);
        if (first.Arguments.Count == invocation.Arguments.Count)
        {
            var only = await target.Space.Run(target.Key, part, first, request.Cancelled);
            return only.TryGet(out var reply, out _) && !ScatterCommand.IsFatal(reply) ? command.Gather([reply]) : only;
        }
        if (!part.IsRead || target.Space is not EventualKeys space) return await keys.RunTogether(request, command, invocation);
        if (!keys.Spaces.Bucket(request.Bucket).TryGet(out var bucket, out problem)) return problem;

        // Their common leader also serves them without a majority. If it fails, the other primaries still can.
        if (MultiKeyRunner.HaveOneLeader(bucket, invocation.Arguments))
        {
            var colocated = await keys.RunTogether(request, command, invocation);
            if (colocated.TryGet(out var reply, out _) && reply is not Reply.Error { Code: "ERR" }) return reply;
        }
        var names = new BucketKey[invocation.Arguments.Count];
        for (var i = 0; i < names.Length; i++)
        {
            if (!RespArguments.Key(request.Bucket, invocation.Arguments[i]).TryGet(out names[i], out problem)) return problem;
        }
        var read = new SnapshotRead(keys.Spaces.Gateway, space, bucket.Quorum, names, request);
        if (await read.Run(part, space.IsUse(first.Name)) is { } replies) return command.Gather(replies);
        if (read.Problem is not null) return read.Problem;
        if (request.Origin is { MayWantLatches: true } origin)
        {
            origin.WantsLatches = true;
            return KeepChanging;
        }

        // A transaction has lower limits, which must not make a valid command look invalid.
        var reserved = await keys.RunTogether(request, command, invocation);
        var code = reserved.TryGet(out var result, out problem) ? (result as Reply.Error)?.Code : problem.Code;
        return code == "ERR" ? KeepChanging : reserved;
    }

    /// <summary>Parses one part of a command. The parts of a valid command are always valid.</summary>
    private static KeyCommand Parse(Invocation part) => CommandTable.TryParse(part, out var command, out var wrong)
        ? (KeyCommand)command
        : throw new InvalidOperationException($"A part of a command is invalid: {wrong.Text}");
}
