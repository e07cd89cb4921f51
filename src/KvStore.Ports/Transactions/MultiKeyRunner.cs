using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Calls;
using KvStore.Node.Overload;
using KvStore.Node.PubSub;
using KvStore.Node.Transactions;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Runs a command atomically on all its keys: on their common leader, as one part for each partition, or on copies of the keys
/// if it combines those of several partitions. Thread-safe.
/// </summary>
internal sealed class MultiKeyRunner(KeyValueGateway gateway, Func<Ring> ring, KeyListing listing)
{
    /// <summary>Begins with Redis Cluster's message, which clients recognize.</summary>
    private const string Apart = "Keys in request don't hash to the same slot. Nothing was done.";

    private const string CrossSlot = "CROSSSLOT";

    private const string Together = "colocate all keys with --placement together (an option of kv up and kv bucket create)";

    public static readonly Problem InTwoBuckets = new(CrossSlot, $"{Apart} Watch and change keys of one bucket.");

    public static readonly Problem TooMany = Problem.Wrong(
        $"at most {BatchLimits.MaxKeys} keys can be processed atomically; nothing was done. Use fewer keys at a time.");

    public static readonly Problem TooLong = Problem.Wrong(
        $"an atomic operation can have at most {CommandLimits.MaxAtomicBytes} bytes; nothing was done. Send less at a time.");

    private readonly LocalEvaluations _local = new(gateway.Admission, gateway.LeaderGate.Meter, gateway.Time);
    private readonly ScriptPublisher _publisher = new(gateway.PubSub);
    private readonly MoveLanes _moves = new(gateway);
    private readonly CommandLanes _scatterLanes = new(gateway, new ScatterRunner(gateway, ring));
    private CommandLanes? _copyLanes;

    private CommandLanes CopyLanes => LazyInitializer.EnsureInitialized(
        ref _copyLanes, () => new CommandLanes(gateway, new CopyRunner(gateway, ring, _local, listing)));

    public Task<Outcome<Reply>> Run(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CancellationToken cancelled) =>
        Run(bucket, command, invocation, origin: null, cancelled);

    public async Task<Outcome<Reply>> Run(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        if (InvocationCodec.MaxSize(invocation) > CommandLimits.MaxAtomicBytes) return TooLong;
        var problem = Refuses(bucket, command.KeysIn(invocation));
        if (problem is not null)
        {
            var needsTransaction = problem.Code == CrossSlot || (command is ScatterCommand && problem == TooMany);
            if (!needsTransaction) return problem;
            if (command.KeysIn(invocation).Select(InvalidKey).FirstOrDefault(wrong => wrong is not null) is { } invalid)
                return invalid;
            if (command is ScatterCommand) return await RunScattered(bucket, command, invocation, origin, cancelled);
            if (ListMove.Of(invocation) is { } move) return await MoveApart(bucket, move, origin);
        }

        if (problem is null || command is Transaction)
        {
            if (origin?.Previous is { } previous) await previous;
            var outcome = await (problem is not null ? RunSplit(bucket, (Transaction)command, origin, cancelled)
                : MovesThroughLog(bucket, command, invocation) ? MoveColocated(bucket, command, invocation, origin, cancelled)
                : RunColocated(bucket, command, invocation, origin, cancelled));
            // Also on the cluster port, where the script gets an error that it may catch, and keeps its other changes.
            if (outcome.TryGet(out var reply, out problem) && reply is Reply.Error { Code: UndeclaredKeys.ElsewhereCode })
                return await RunOnCopies(bucket, command, invocation, origin, cancelled);
            if (problem is not { Code: CrossSlot }) return outcome;
        }

        if (origin is { KeepsSlots: true }) return problem;
        return await RunApart(bucket, command, invocation, origin, cancelled);
    }

    /// <summary>Whether the keys are valid, colocated, and few enough for one command.</summary>
    public static bool HaveOneLeader(BucketDefinition bucket, IEnumerable<ReadOnlyMemory<byte>> keys) =>
        Refuses(bucket, keys) is null;

    /// <summary>Whether a command on colocated keys is or contains a move that a log must decide.</summary>
    public bool MovesThroughLog(BucketDefinition bucket, ParsedCommand command, Invocation invocation)
    {
        var moves = command is Transaction transaction
            ? transaction.Commands.Any(static step => step.Invocation.IsMove)
            : invocation.IsMove;
        return moves && MoveLanes.IsNeeded(ring(), bucket, FirstKeyOf(bucket, command, invocation));
    }

    private static BucketKey FirstKeyOf(BucketDefinition bucket, ParsedCommand command, Invocation invocation) =>
        new(bucket.Name, Key.Create(command.KeysIn(invocation).First()));

    private async Task<Outcome<Reply>> MoveColocated(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        var outcome = await (command is Transaction transaction
            ? RunSplit(bucket, transaction, origin, cancelled)
            : _moves.Run(FirstKeyOf(bucket, command, invocation), invocation));
        // The transaction has not begun, and such a bucket allows a move on each side of a network partition.
        var runsWithoutMajority = outcome.Problem?.Text == TransactionsActor.NoMajority && !bucket.SplitBrainProtection;
        return runsWithoutMajority ? await RunColocated(bucket, command, invocation, origin, cancelled) : outcome;
    }

    /// <summary>Moves an element between lists that are not colocated.</summary>
    private Task<Outcome<Reply>> MoveApart(BucketDefinition bucket, ListMove move, CommandOrigin? origin)
    {
        origin?.Partitions = 2;
        return new ListMover(gateway, ring, _moves).Move(bucket, move);
    }

    /// <summary>
    /// Runs a command such as MSET or MGET across partitions. Only MGET needs copies of its keys. A read reserves and stores
    /// nothing unless it meets a writer.
    /// </summary>
    private async Task<Outcome<Reply>> RunScattered(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        // The cluster port's rule on slots does not apply to MGET.
        var outcome = await (invocation.Name == "MGET"
            ? RunOnCopies(bucket, command, invocation, origin is { KeepsSlots: true } ? null : origin, cancelled)
            : _scatterLanes.Run(
                new LaneCall(bucket, command, invocation, origin, cancelled) { ArrivedAt = gateway.Time.GetTimestamp() }));
        return outcome.Problem is { Code: "UNKNOWN" } lost && !CommandTable.Find(invocation.Name)!.IsWrite
            ? new Problem("TRYAGAIN", $"{lost.Cause}; nothing was changed, try again")
            : outcome;
    }

    /// <summary>Runs a command on copies of its keys, unless it renames a large collection.</summary>
    private async Task<Outcome<Reply>> RunApart(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        for (var attempt = 0; attempt < StagedRename.MaxAttempts; attempt++)
        {
            // This also finds out that the source of a failed attempt has become small, or is gone.
            var copied = await RunOnCopies(bucket, command, invocation, origin, cancelled);
            if (copied.Problem?.Code != CopyLimits.NeedsPieces.Code) return copied;
            origin?.Partitions = 2;

            // The first attempt lets other clients use the source. Later ones reserve it, so that writers cannot starve them.
            var rename = new StagedRename(gateway, ring(), bucket, invocation) { ReservesSource = attempt > 0 };
            if (await rename.Run(cancelled) is { } renamed) return renamed;
        }
        return StagedRename.Interrupted;
    }

    private Task<Outcome<Reply>> RunOnCopies(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        var call = new LaneCall(bucket, command, invocation, origin, cancelled) { ArrivedAt = gateway.Time.GetTimestamp() };
        return CopyLanes.Run(call);
    }

    /// <summary>A command that uses no key has no leader, and runs on this node.</summary>
    private async Task<Outcome<Reply>> RunColocated(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    {
        var first = command.KeysIn(invocation).FirstOrDefault();
        if (first.IsEmpty)
        {
            var (keys, reply) = await RunHere(bucket, command, invocation);
            if (keys.Undeclared.Missing is not [var undeclared, ..])
            {
                if (keys.Undeclared.Elsewhere is { } elsewhere) return elsewhere;
                if (keys.EffectsOrNull is not { } effects) return reply;
                _publisher.OnAcknowledged(bucket.Name, effects);
                return reply;
            }

            first = undeclared;
        }

        var key = new BucketKey(bucket.Name, Key.Create(first));
        var running = origin is { IsInspection: true }
            ? gateway.Inspect(key, invocation, cancelled)
            : gateway.Run(key, invocation, cancelled);
        return Problems.OfCommand(await running, command.IsRead);
    }

    /// <summary>Evaluates a command without keys, under the same rules for memory as at a leader.</summary>
    private async ValueTask<(KeyValues Keys, Reply Reply)> RunHere(
        BucketDefinition bucket, ParsedCommand command, Invocation invocation)
    {
        var replies = ReplyMemory.Current;
        var reserved = 0;
        using var ticket = gateway.NewTicket();
        while (true)
        {
            var limit = replies is null ? 0 : Math.Max(reserved, gateway.Memory.SmallReplyBytes);
            var memory = gateway.NewCommandMemory(limit);
            try
            {
                var keys = new KeyValues { Work = new WorkBudget { Memory = memory } };
                var reply = await _local.Run(() => keys.Run(command, invocation, gateway.CurrentContext() with
                {
                    Placement = bucket.Placement, ReceiversOf = gateway.PubSub.ReceiversOf,
                })) ?? new Reply.Error("BUSY", AdmissionGate.Refusal);
                var fits = memory.TryKeep(CommandMemory.SizeOf(reply), writtenBytes: 0, key: default);
                ticket.SettleReply(isUsed: fits);
                if (fits) return (keys, reply);
                if (memory.TooLarge is { } tooLarge) return (new KeyValues(), tooLarge);
                reserved = Math.Max(reserved, new ReplyShortage(memory.Needs).NextLimit);
            }
            finally
            {
                memory.Release();
            }
            var isReserved = replies is not null && await ticket.ReserveReply(replies, reserved, gateway.Time);
            if (!isReserved) return (new KeyValues(), new Reply.Error(ReplyMemory.Busy.Code, ReplyMemory.Busy.Text));
        }
    }

    /// <summary>Runs a transaction whose keys are not colocated. Refuses it if one command combines such keys.</summary>
    private async Task<Outcome<Reply>> RunSplit(
        BucketDefinition bucket, Transaction transaction, CommandOrigin? origin, CancellationToken cancelled)
    {
        foreach (var (invocation, command) in transaction.Commands)
        {
            if (command is MultiKeyCommand && Refuses(bucket, command.KeysIn(invocation)) is { } problem) return problem;
        }

        var current = ring();
        PartitionId PartitionOf(ReadOnlyMemory<byte> key) => current.PartitionOf(bucket.TokenOf(Key.Create(key)));
        if (transaction.Keys.Count > BatchLimits.MaxKeys
            && transaction.Keys.Distinct(BytesComparer.Instance).CountBy(PartitionOf)
                .Any(keys => keys.Value > BatchLimits.MaxKeys))
            return TooMany;
        var split = transaction.Split(PartitionOf);
        origin?.Partitions = split.PartCount;
        var runner = new CrossPartitionRunner(gateway)
        {
            IsInspection = origin is { IsInspection: true },
            TryPlace = origin?.TryPlace,
        };
        return await runner.Run(bucket, split, cancelled);
    }

    private static Problem? InvalidKey(ReadOnlyMemory<byte> name) =>
        Key.TryCreate(name, out _, out var wrong) ? null : Problem.Wrong($"{wrong} Nothing was changed.");

    /// <summary>Returns the reason why one leader cannot process the keys atomically, or null if it can.</summary>
    private static Problem? Refuses(BucketDefinition bucket, IEnumerable<ReadOnlyMemory<byte>> keys)
    {
        var first = default(Key);
        var count = 0;
        foreach (var name in keys.Distinct(BytesComparer.Instance))
        {
            if (!Key.TryCreate(name, out var key, out _)) return InvalidKey(name);
            if (++count == 1) first = key;
            else if (!bucket.KeepsTogether(first, key))
                return new Problem(CrossSlot, $"{Apart} {Advice(bucket)}");
            else if (count > BatchLimits.MaxKeys) return TooMany;
        }

        return null;
    }

    private static string Advice(BucketDefinition bucket) =>
        bucket.Placement == KeyPlacement.Tag ? $"Give the keys the same {{tag}}, or {Together}."
        : $"Bucket '{bucket.Name}' places each key independently. Use a bucket that places keys by their {{tag}}, or {Together}.";
}
