using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Client.Typed;

/// <summary>The reads and commands of the typed API, for either kind of bucket. Each failure throws. Thread-safe.</summary>
internal sealed class BucketKeys(KvClient client, BucketName name)
{
    private static readonly GetOptions Repairing = new() { Monotonic = true };

    public KvClient Client => client;

    public BucketName Name => name;

    public async Task<BucketDefinition> Definition(CancellationToken cancelled) =>
        await client.FindBucket(name, cancelled)
        ?? throw new KvException(
            $"There is no bucket '{name}'. Nothing was done. Create it with EnsureBucketAsync, or let the account use it.");

    public async Task<StoredValues> Read(Key key, ReadPurpose purpose, CancellationToken cancelled)
    {
        var definition = await Definition(cancelled);
        if (definition.IsStrong)
        {
            var strong = (await client.Do(name, key, new StrongOperation.Get(), cancelled)).EnsureDone();
            return new StoredValues(
                strong.Data is { } data ? [data] : [], new WatchedKey(key.Memory, strong.Version, strong.Data is not null));
        }
        var options = purpose == ReadPurpose.RepeatedTransaction ? Repairing : GetOptions.Default;
        var call = new ReadCall(new BucketKey(name, key), options, client.Options.RequestTimeout)
        {
            WantsState = true,
            WantsContext = purpose == ReadPurpose.Edit,
        };
        var read = (await client.Send(call, cancelled)).EnsureKnown();
        var state = read.State!;
        List<Sibling> siblings = [.. SiblingView.Shown(state, definition.Conflicts, client.WallMilliseconds)];
        siblings.Sort(static (one, other) => (one.Timestamp, one.Dot).CompareTo((other.Timestamp, other.Dot)));
        var watched = new WatchedKey(key.Memory, ObjectView.StampOf(state), siblings.Count > 0) { SeesHiddenValues = true };
        var allExpire = siblings.Count > 0 && siblings.TrueForAll(sibling => sibling.ExpiresAt != 0);
        return new StoredValues(siblings.ConvertAll(sibling => sibling.Value), watched)
        {
            Context = read.Context,
            ExpiresAt = allExpire ? siblings.Max(sibling => sibling.ExpiresAt) : 0,
            SiblingExpiry = siblings.Count > 0 && state.Siblings.Length > 1 ? siblings[^1].ExpiresAt : null,
        };
    }

    /// <summary>Runs a read-only command, and returns its reply or error with the states of its keys at that moment.</summary>
    public async Task<(Reply Reply, WatchedKey[] States)> Read(RedisCommand command, CancellationToken cancelled)
    {
        var keys = command.Keys;
        if (!await AreColocated(keys, cancelled))
            throw new KvException(
                $"The keys of {command.Invocation.Name} are not colocated. Nothing was changed. "
                + "Give them the same {tag}, or read each on its own.");

        // The expiry of a hash's field changes no mark, so the fields are counted.
        Invocation[] count = command.IsOnHash ? [ObjectCalls.Of("HLEN", keys[0])] : [];
        var together = Transaction.Of([], [.. keys.Select(key => ReadMark.Of(key.Memory)), .. count, command.Invocation]);
        var replies = ((Reply.List)Checked(await Send(keys[0], together, Route.Read, cancelled))).Items;
        var fields = command.IsOnHash && replies[^2] is Reply.Integer length ? length.Value : 0;
        var states = keys.Zip(replies, (key, mark) => ReadMark.Watch(key.Memory, Checked(mark)) with { Fields = fields });
        return (replies[^1], [.. states]);
    }

    /// <summary>Runs a command on one key, and returns its reply.</summary>
    public async Task<Reply> Run(Key key, Invocation command, CancellationToken cancelled) =>
        Checked(await Send(key, command, Route.Write, cancelled));

    /// <summary>Runs an application's command, and returns its reply.</summary>
    public async Task<Reply> Execute(RedisCommand command, CancellationToken cancelled)
    {
        var invocation = command.Invocation;
        if (await NeedsCoordinator(command.Keys, [invocation], cancelled)) return await Coordinate(command, cancelled);
        var reply = await Send(command.Keys[0], invocation, command.OnlyReads ? Route.Read : Route.Write, cancelled);
        if (invocation.Name == "EVAL" && reply is Reply.Error { Code: not UndeclaredKeys.ElsewhereCode } error)
            throw new KvException($"The script has failed, and keeps any writes that it made before: {error.Code} {error.Text}")
            {
                Status = WriteStatus.Unknown,
                ErrorCode = error.Code,
            };
        return Checked(reply);
    }

    /// <summary>Runs commands atomically. Returns false if a watched key has changed, in which case none has run.</summary>
    public async Task<bool> Commit(
        IReadOnlyList<Key> keys, WatchedKey[] watched, IReadOnlyList<Invocation> commands, CancellationToken cancelled)
    {
        var route = await NeedsCoordinator(keys, commands, cancelled) ? Route.Coordinator : Route.Write;
        var reply = Checked(await Send(keys[0], Transaction.Of(watched, commands), route, cancelled));
        if (ObjectCalls.Leaves(reply).OfType<Reply.Error>().FirstOrDefault() is { } error)
            throw ResultExtensions.Failure(
                WriteStatus.Unknown,
                $"A write of the transaction failed, and the others were applied: {error.Text.TrimEnd('.')}.");
        return !ObjectCalls.IsNothing(reply);
    }

    /// <summary>Throws if the reply is an error.</summary>
    public static Reply Checked(Reply reply)
    {
        if (reply is not Reply.Error error) return reply;
        var outcome = CommandOutcome.Of(error);
        throw new KvException(outcome.Problem) { Status = outcome.Status, ErrorCode = error.Code };
    }

    /// <summary>Runs one command as a transaction.</summary>
    private async Task<Reply> Coordinate(RedisCommand command, CancellationToken cancelled)
    {
        try
        {
            var replies = await Send(command.Keys[0], Transaction.Of([], [command.Invocation]), Route.Coordinator, cancelled);
            return Checked(((Reply.List)Checked(replies)).Items[0]);
        }
        catch (KvException failure) when (command.OnlyReads && failure.Status == WriteStatus.Unknown)
        {
            throw new KvException(
                $"{command.Invocation.Name} got no reply in time, or its reply exceeds {CommandLimits.MaxAtomicBytes} bytes. "
                + "Nothing was changed. Try again, with fewer keys if they are large.",
                failure);
        }
    }

    private async Task<bool> AreColocated(IReadOnlyList<Key> keys, CancellationToken cancelled)
    {
        var bucket = await Definition(cancelled);
        return keys.All(key => bucket.KeepsTogether(keys[0], key));
    }

    /// <summary>Outside a strong bucket, a move that only one replica has stored could be made again after a failover.</summary>
    private async Task<bool> NeedsCoordinator(
        IReadOnlyList<Key> keys, IReadOnlyList<Invocation> commands, CancellationToken cancelled)
    {
        if (!await AreColocated(keys, cancelled)) return true;
        return commands.Any(static command => command.IsMove) && !(await Definition(cancelled)).IsStrong;
    }

    /// <summary>Returns the reply, which may be an error.</summary>
    private async Task<Reply> Send(Key key, Invocation command, Route route, CancellationToken cancelled)
    {
        KvClient.CheckSize(command);
        var encoded = InvocationCodec.Encode(command);
        if (route == Route.Coordinator) encoded = (byte[])[InvocationFormat.Spanning, .. encoded.Span];
        var call = new CommandCall(new BucketKey(name, key), encoded, client.Options.RequestTimeout)
        {
            IsRead = route == Route.Read,
            IsRaw = true,
            Name = command.Name,
        };
        var outcome = await client.Send(call, cancelled);
        if (outcome.Status == WriteStatus.Done && ReplyCodec.TryRead(outcome.Raw, out var reply)) return reply;
        var failed = outcome.Status == WriteStatus.Done ? CommandOutcome.LostReply : outcome;
        throw ResultExtensions.Failure(failed.Status, failed.Problem);
    }

    private enum Route
    {
        /// <summary>To the key's leader. Any attempt may be repeated.</summary>
        Read,

        /// <summary>To the key's leader.</summary>
        Write,

        /// <summary>To a node that coordinates a transaction.</summary>
        Coordinator,
    }
}

/// <summary>What a read of the typed API is for.</summary>
internal enum ReadPurpose
{
    Value,

    /// <summary>A write with the causal context will follow.</summary>
    Edit,

    /// <summary>The replicas are repaired first, because their differences may have failed the transaction's check.</summary>
    RepeatedTransaction,
}
