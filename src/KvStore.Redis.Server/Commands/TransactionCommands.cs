using KvStore.Core.Accounts;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Ports.Keys;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Redis.Server.Tracking;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// WATCH, MULTI and EXEC. The connection queues the commands (<see cref="RespTransaction"/>), and EXEC runs them as one command
/// (<see cref="MultiKeyRunner"/>).
/// </summary>
internal static class TransactionCommands
{
    /// <summary>The number of keys that WATCH reads concurrently.</summary>
    private const int Window = 16;

    private static readonly RespReply.Error Spoiled = new("EXECABORT", "Transaction discarded because of previous errors.");

    public static IEnumerable<RespCommandInfo> All(KeyAccess keys) =>
    [
        AtOnce("MULTI", "Opens a transaction.", session =>
        {
            if (session.Transaction is { IsOpen: true }) return new RespReply.Error("ERR", "MULTI calls can not be nested");
            (session.Transaction ??= new RespTransaction()).IsOpen = true;
            return RespReply.Ok;
        }),
        AtOnce("DISCARD", "Cancels the transaction without running its commands.", session =>
            session.Transaction is { IsOpen: true } ? Forget(session) : new RespReply.Error("ERR", "DISCARD without MULTI")),
        AtOnce("UNWATCH", "Stops watching all keys.", Forget),
        RespCommandGroup.Transactions.Async("WATCH", -2, CommandFlags.ChangesSession | CommandFlags.NeedsMajority,
            "Aborts the next EXEC if one of these keys changes before it.", async request => await Watch(keys, request))
            with { Keys = KeyPositions.All, InEventual = RedisCompatibility.Eventual },
        RespCommandGroup.Transactions.Async("EXEC", 1, CommandFlags.None,
            "Runs the commands queued since MULTI atomically.",
            async request => await Execute(keys, request)) with { InEventual = RedisCompatibility.Eventual },
    ];

    /// <summary>Defines a synchronous command without keys. It completes before the connection's next command is read.</summary>
    private static RespCommandInfo AtOnce(string name, string summary, Func<RespSession, RespReply> execute) =>
        RespCommandGroup.Transactions.Sync(name, 1, CommandFlags.Fast, summary, request => execute(request.Session));

    private static RespReply Forget(RespSession session)
    {
        session.Transaction = null;
        return RespReply.Ok;
    }

    private static async Task<RespReply> Watch(KeyAccess keys, RespRequest request)
    {
        var transaction = request.Session.Transaction ??= new RespTransaction();
        if (transaction.IsOpen) return new RespReply.Error("ERR", "WATCH inside MULTI is not allowed");
        foreach (var names in request.Arguments.Chunk(Window))
        {
            foreach (var read in await Task.WhenAll(names.Select(name => Read(keys, request, name))))
            {
                if (read.TryGet(out var found, out var problem)
                    && (transaction.Watched.Count < BatchLimits.MaxKeys || transaction.Watched.ContainsKey(found.Key)))
                {
                    transaction.Watched.TryAdd(found.Key, found.Watched);
                    continue;
                }
                transaction.IsBlind = true;
                return RespArguments.Error(problem ?? MultiKeyRunner.TooMany);
            }
        }
        return RespReply.Ok;
    }

    private static async Task<Outcome<(BucketKey Key, WatchedKey Watched)>> Read(
        KeyAccess keys, RespRequest request, ReadOnlyMemory<byte> name)
    {
        if (!keys.Find(request, name).TryGet(out var target, out var problem)) return problem;
        var read = await target.Space.ReadMonotonic(target.Key, request.Cancelled);
        if (!read.TryGet(out var current, out problem)) return problem;
        var watched = WatchedKey.Of(name, current);
        if (current.Type != ObjectType.Hash) return (target.Key, watched);
        var counted = await keys.Spaces.Gateway.Inspect(target.Key, new Invocation("HLEN", [name]), request.Cancelled);
        if (!Problems.OfCommand(counted, onlyReads: true).TryGet(out var length, out problem)) return problem;
        // After any other reply, the key has changed since it was read, and its mark shows that.
        return (target.Key, watched with { Fields = (length as Reply.Integer)?.Value ?? 0 });
    }

    private static async Task<RespReply> Execute(KeyAccess keys, RespRequest request)
    {
        if (request.Transaction is not { } transaction) return new RespReply.Error("ERR", "EXEC without MULTI");
        if (transaction.IsSpoiled) return Spoiled;
        var session = request.Session;
        var rights = request.Session.Rights;
        if (transaction.IsBlind || transaction.Watched.Keys.Any(key => !rights.Allows(Access.ToKey(Role.Read, key).As("WATCH"))))
            return RespReply.NullArray;
        if (transaction.Watched.Keys.Any(key => key.Bucket != request.Bucket))
            return RespArguments.Error(MultiKeyRunner.InTwoBuckets);
        var steps = new List<Step>();
        var sent = new List<Invocation>();
        var bytes = 0L;
        foreach (var (info, command) in transaction.Commands)
        {
            var step = new Step(info, request with
            {
                Name = command.Name, Arguments = command.Arguments, Transaction = null, IsInTransaction = true,
            });
            if (info.Check(rights, command.Arguments, session) is { } violation)
            {
                step = step with { Unknown = new Problem("NOPERM", violation.AtExecution) };
            }
            else if (info.Resolve is { } resolve)
            {
                if (!(await resolve(step.Request)).TryGet(out var invocation, out var unknown))
                    step = step with { Unknown = unknown };
                else if ((bytes += InvocationCodec.MaxSize(invocation)) > CommandLimits.MaxAtomicBytes)
                    return RespArguments.Error(MultiKeyRunner.TooLong);
                else sent.Add(invocation);
            }
            steps.Add(step);
        }
        var (reply, _) = await keys.Run(request, Transaction.Of(transaction.Watched.Values, sent));
        return reply is RespReply.Array fromLeader ? await Gather(steps, fromLeader)
            : reply == RespReply.Null ? RespReply.NullArray
            : reply;
    }

    /// <summary>Interleaves the leader's replies with those of the commands that have no keys.</summary>
    private static async Task<RespReply> Gather(List<Step> steps, RespReply.Array fromLeader)
    {
        var replies = new List<RespReply>(steps.Count);
        var next = 0;
        var bytes = 0L;
        foreach (var (info, request, unknown) in steps)
        {
            replies.Add(unknown is not null ? RetryCodes.InTransaction(RespArguments.Error(unknown))
                : info.Resolve is not null ? ScriptReads.ReplyOf(request, fromLeader.Items[next++])
                // Any keys that the connection watches by now belong to its next transaction.
                : info.Name == "UNWATCH" ? RespReply.Ok
                : bytes > RespLimits.MaxReplyBytes
                    ? new RespReply.Error("ERR", $"the earlier replies are too large, so {info.Name} was not run")
                : RetryCodes.InTransaction((await info.Execute(request)).Reply));
            bytes += replies[^1].Size;
        }
        return new RespReply.Array(replies);
    }

    /// <summary>
    /// One command of a transaction. <paramref name="Unknown"/> is the reason why it could not be sent, if any.
    /// </summary>
    private readonly record struct Step(RespCommandInfo Info, RespRequest Request, Problem? Unknown = null);
}
