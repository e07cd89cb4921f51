using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Transactions;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server.Blocking;

/// <summary>
/// Makes the blocking pops, XREAD and XREADGROUP wait at this node, and lets them name keys that are not colocated. Thread-safe.
/// <para>Invariants: (1) a command is in its queues before its first look; (2) a timeout or an interruption takes effect only
/// between looks, so it loses no element; (3) only a look that has certainly done nothing is repeated.</para>
/// </summary>
internal sealed class BlockingCommands(KeyAccess keys)
{
    /// <summary>The maximum number of keys in one command.</summary>
    public const int MaxKeys = 1024;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100), LongestTimer = TimeSpan.FromDays(1);

    private static readonly Problem TooManyKeys = Problem.Wrong(
        $"a blocking command can wait for at most {MaxKeys} keys; nothing was done. Name fewer keys.");

    private static readonly Problem TooManyWaiting = new(
        "BUSY", "the blocked clients of this node wait for too many different keys; nothing was done, use another node");

    private readonly BlockedClients _clients = new(keys.Spaces.Gateway);

    private KeyValueGateway Gateway => keys.Spaces.Gateway;

    /// <summary>Returns the command with its waiting form, if it has one.</summary>
    public RespCommandInfo Extend(RespCommandInfo command) =>
        Array.Exists(BlockingPop.All, pop => pop.Name == command.Name) ? command with { Execute = Pop, MayBlock = _ => true }
        : command.Name is "XREAD" or "XREADGROUP"
            ? command with
            {
                Execute = Read,
                MayBlock = arguments =>
                    StreamRead.TryParse(new Invocation(command.Name, arguments), out var read, out _) && read.Timeout is not null,
            }
        : command;

    private async ValueTask<RespResult> Pop(RespRequest request)
    {
        var invocation = new Invocation(request.Name, request.Arguments);
        if (!CommandTable.TryParse(invocation, out var command, out var wrong)) return Replies.Of(wrong);
        if (!BucketOf(request, [.. command.KeysIn(invocation)]).TryGet(out var bucket, out var problem))
            return RespArguments.Error(problem);
        var pop = new BlockingPop(invocation);
        var runner = keys.Spaces.Together;
        var isTransaction = ListMove.Of(invocation) is { } move
            && (!bucket.KeepsTogether(Key.Create(move.Source), Key.Create(move.Destination))
                || runner.MovesThroughLog(bucket, command, invocation));
        // The cluster port's rule on slots would refuse a pop whose keys are otherwise tried one by one.
        var origin = isTransaction ? request.Origin : null;
        var wait = new PopWait(Gateway, request, bucket, pop)
        {
            Clients = _clients,
            MovesInTransaction = isTransaction,
            MayPopSeen = Version7.PopsSeenElements(keys.Spaces.Ring.Level),
            RunAtomically = form => runner.Run(
                bucket, CommandTable.Find(form.Name)!.Parse(new Arguments(form)), form, origin, CancellationToken.None),
        };
        return await Run(request, wait, Gateway.Time.GetTimestamp());
    }

    private async ValueTask<RespResult> Read(RespRequest request)
    {
        if (!StreamRead.TryParse(new Invocation(request.Name, request.Arguments), out var read, out var wrong))
            return Replies.Of(wrong);
        if (!BucketOf(request, read.Keys).TryGet(out var bucket, out var problem)) return RespArguments.Error(problem);
        if (request.Blocking is not null) return await Run(request, read, bucket);
        var outcome = await new StreamWait(Gateway, request, bucket, read) { Clients = _clients }.LookFirst();
        return KeyWait.IsNothing(outcome) ? RespReply.NullArray : Replies.Of(outcome);
    }

    /// <summary>Resolves <c>$</c> once, so that every look asks for the entries after the same ID.</summary>
    private async Task<RespReply> Run(RespRequest request, StreamRead read, BucketDefinition bucket)
    {
        var ids = read.Ids.ToArray();
        var began = Gateway.Time.GetTimestamp();
        var connection = request.Blocking!;
        foreach (var index in Enumerable.Range(0, ids.Length).Where(read.StartsAtLastId))
        {
            RespReply last;
            while ((last = (await keys.Run(request, StreamRead.LastIdOf(read.Keys[index]))).Reply)
                is RespReply.Error { Code: "TRYAGAIN" or "BUSY" })
            {
                connection.Block(hasTimeout: read.Timeout > 0);
                if (await Task.WhenAny(connection.Interrupted, Gateway.Time.Delay(RetryAfter)) == connection.Interrupted
                    || MillisecondsLeft(read.Timeout!.Value, began) <= 0)
                    return connection.GiveUp(RespReply.NullArray);
            }
            if (last is not RespReply.Bulk id) return last;
            ids[index] = id.Bytes;
        }
        return await Run(request, new StreamWait(Gateway, request, bucket, read.WithIds(ids)) { Clients = _clients }, began);
    }

    private double MillisecondsLeft(long timeout, long began) =>
        timeout > 0 ? timeout - Gateway.Time.GetElapsedTime(began).TotalMilliseconds : double.MaxValue;

    private Outcome<BucketDefinition> BucketOf(RespRequest request, IReadOnlyList<ReadOnlyMemory<byte>> names)
    {
        if (names.Count > MaxKeys) return TooManyKeys;
        foreach (var name in names)
        {
            if (RespArguments.Key(request.Bucket, name).Problem is { } problem) return problem;
        }
        return keys.Spaces.Bucket(request.Bucket);
    }

    private async Task<RespReply> Run(RespRequest request, KeyWait wait, long began)
    {
        var client = wait.Client;
        if (!_clients.TryAdd(client)) return RespArguments.Error(TooManyWaiting);
        try
        {
            var first = await wait.LookInOrder(wakeUps: null);
            return KeyWait.IsNothing(first) || KeyWait.MayRetry(first)
                ? await Block(request, client, wait, hasLooked: KeyWait.IsNothing(first), began)
                : Replies.Of(first);
        }
        finally
        {
            _clients.Remove(client);
        }
    }

    private async Task<RespReply> Block(RespRequest request, BlockedClient client, KeyWait wait, bool hasLooked, long began)
    {
        var connection = request.Blocking!;
        _clients.OnNothingFound(client);
        connection.Block(hasTimeout: wait.Timeout > 0);
        _ = connection.Interrupted.ContinueWith(_ => client.Signal.Set(), TaskScheduler.Default);
        using var timer = Gateway.Time.CreateTimer(_ => client.Signal.Set());
        for (var hasFailed = !hasLooked; ;)
        {
            connection.IsRefused = hasFailed;
            if (hasFailed || wait.Timeout > 0) timer.Change(Pause(hasFailed), Timeout.InfiniteTimeSpan);
            await client.Signal.Wait();
            // A write that follows a change of the rights may wake the command before the change has closed its connection.
            request.Session.Login.Review();
            if (connection.Interrupted.IsCompleted || Left() <= 0) return connection.GiveUp(RespReply.NullArray);
            if (!_clients.BeginLook(client) && hasLooked) continue;
            var outcome = await wait.LookInOrder(hasLooked ? client.Taken : null);
            hasFailed = KeyWait.MayRetry(outcome);
            if (!hasFailed && !KeyWait.IsNothing(outcome)) return Replies.Of(outcome);
            // An interruption may have cut the look short, and the next waiter must then get its wake-ups.
            if (connection.Interrupted.IsCompleted) return connection.GiveUp(RespReply.NullArray);
            // The destination of a move may be unavailable while its source can serve others.
            if (hasFailed && wait is PopWait { MovesInTransaction: true }) _clients.OnStalled(client);
            if (hasFailed) continue;
            hasLooked = true;
            _clients.OnNothingFound(client);
        }

        double Left() => MillisecondsLeft(wait.Timeout, began);

        TimeSpan Pause(bool hasFailed) => TimeSpan.FromMilliseconds(
            Math.Ceiling(Math.Clamp(Left(), 0, (hasFailed ? RetryAfter : LongestTimer).TotalMilliseconds)));
    }
}
