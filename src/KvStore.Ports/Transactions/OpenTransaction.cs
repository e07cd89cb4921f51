using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Overload;
using KvStore.Node.Transactions;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Wire;

namespace KvStore.Ports.Transactions;

/// <summary>
/// A listener's handle on one transaction across partitions, which this node coordinates. It serves one call at a time. Any
/// result without replies has ended the transaction. Recovery aborts one that holds a part for more than a few seconds.
/// </summary>
internal sealed class OpenTransaction(KeyValueGateway gateway)
{
    /// <summary>A call's three phases each have the request timeout, and the rest is a margin.</summary>
    private const int Timeouts = 4;

    /// <summary>The factor by which the timeout of a transaction with very many keys grows.</summary>
    private const int Extension = 4;

    /// <summary>The room for the overhead of replies, which the limit on fetched bytes does not count.</summary>
    private const int FetchMarginBytes = 1 << 20;

    private readonly TransactionPasses _passes = new(gateway);
    private Handover<TransactionCoordinator>? _open;
    private BucketKey? _shard;
    private BucketName? _internalBucket;

    /// <summary>The time allowed for each call.</summary>
    public TimeSpan Timeout { get; private set; } = gateway.MaxBudget;

    /// <summary>Whether its reads fetch copies, and so are refused as soon as their known sizes exceed that limit.</summary>
    public bool IsFetching { get; init; }

    /// <inheritdoc cref="CommandOrigin.IsInspection"/>
    public bool IsInspection { get; init; }

    /// <summary>Whether a part has a script, whose messages must precede those that the caller publishes afterwards.</summary>
    public bool HasScript { get; init; }

    /// <summary>Whether it belongs to a script that lists keys. The writes of its bucket are paused for that script.</summary>
    public bool IgnoresPauses { get; init; }

    /// <inheritdoc cref="TransactionsActor.Run.TryPlace"/>
    public Func<bool>? TryPlace { get; init; }

    /// <summary>Allows the time that very many keys need.</summary>
    public void ExtendTimeout() =>
        Timeout = TimeSpan.FromTicks(Math.Min(Extension * gateway.MaxBudget.Ticks, WireLimits.MaxBudget.Ticks));

    /// <summary>Runs a whole transaction in one call.</summary>
    /// <param name="parts">The parts, in partition order.</param>
    /// <param name="cancelled">Ends the wait, but not the transaction.</param>
    public Task<PartReplies> Run(IEnumerable<TransactionPart> parts, CancellationToken cancelled) =>
        Call(new TransactionsActor.Run([.. parts], Timeout) { TryPlace = TryPlace }, cancelled);

    /// <summary>Prepares parts. The first call waits for their keys; a later one only if that cannot deadlock.</summary>
    public Task<PartReplies> Hold(IEnumerable<TransactionPart> parts, bool isContended = true) =>
        Call(Next(new([.. parts], [], CallEnding.StayOpen) { IsContended = isContended }), CancellationToken.None);

    /// <summary>Runs parts on the committed values, and stores nothing.</summary>
    public Task<PartReplies> Read(IEnumerable<TransactionPart> parts) =>
        Call(Next(new([], [.. parts], CallEnding.StayOpen)), CancellationToken.None);

    /// <summary>Prepares parts, reads the checks, and commits all that is held. The checks' replies follow the parts'.</summary>
    public Task<PartReplies> Commit(IEnumerable<TransactionPart> parts, IEnumerable<TransactionPart> checks) =>
        Call(Next(new([.. parts], [.. checks], CallEnding.Commit)), CancellationToken.None);

    /// <summary>Releases all parts, unless the transaction has ended.</summary>
    public void Abort() => _ = Release();

    private TransactionsActor.Run Next(TransactionCall call)
    {
        if (_shard is not null && _open is null) throw new InvalidOperationException("The transaction has ended.");
        _shard ??= call.Parts.Concat(call.Reads).First().Key;
        return new TransactionsActor.Run(call.Parts, Timeout)
        {
            Call = call with { SurvivesRejection = true },
            Key = _shard.Value,
        };
    }

    private async Task Release()
    {
        if (_open is not null) await Ask(Next(new([], [], CallEnding.Abort)), gateway.NewTicket(), CancellationToken.None);
    }

    private async Task<PartReplies> Call(TransactionsActor.Run run, CancellationToken cancelled)
    {
        var result = RefusalOf(run) is { } refusal ? PartReplies.Failed(refusal) : await CallWithMemory(run, cancelled);
        if (result.Replies is null) await Release();
        return result;
    }

    /// <summary>The steps of a transaction are the node's own requests, which may change internal buckets.</summary>
    private Problem? RefusalOf(TransactionsActor.Run run)
    {
        foreach (var part in run.Parts)
        {
            if (part.Key.Bucket.IsReserved) _internalBucket = part.Key.Bucket;
        }
        var commits = run.Call is null or { Ending: CallEnding.Commit };
        return commits && _internalBucket is { } bucket ? Problem.Wrong(InternalBuckets.Refusal(bucket)) : null;
    }

    /// <summary>A part that lacks memory rejects the call, which is repeated once that memory is reserved.</summary>
    private async Task<PartReplies> CallWithMemory(TransactionsActor.Run run, CancellationToken cancelled)
    {
        var memory = ReplyMemory.Current;
        var ticket = gateway.NewTicket();
        var larger = ImmutableDictionary<Key, int>.Empty;
        var common = memory is null ? 0 : Math.Min(gateway.FirstReplyLimit(), gateway.Memory.SmallReplyBytes);
        var count = run.Parts.Length + (run.Call?.Reads.Length ?? 0);
        var sizes = ImmutableDictionary<Key, long>.Empty;
        while (true)
        {
            var ended = await Ask(run with { ReplyLimitOf = LimitOf, IsInspection = IsInspection }, ticket, cancelled);
            var lacks = ended?.Outcome is TransactionOutcome.Rejected refused ? ReplyShortage.In(refused.Reply) : null;
            ticket.SettleReply(isUsed: lacks is null);
            if (lacks is not { } shortage) return ResultOf(run, ended);
            // The other parts are often similar, and each would cost another attempt.
            common = Math.Max(common, Math.Min(shortage.NextLimit, CommandLimits.MaxAtomicBytes / count));
            var key = Key.Create(shortage.Part);
            // A part that lacks memory for its work reports no size.
            if (shortage.Bytes != CommandMemory.HeavyLimit) sizes = sizes.SetItem(key, shortage.Bytes);
            if (IsFetching && sizes.Values.Sum() > CopyLimits.MaxFetchedBytes + FetchMarginBytes)
                return PartReplies.Failed(Problem.Wrong(CopyLimits.TooLarge.Text));
            if (shortage.NextLimit > larger.GetValueOrDefault(key))
            {
                larger = larger.SetItem(key, shortage.NextLimit);
                ticket.Refusals = 0;
            }
            if (larger.Values.Sum(bytes => (long)bytes) > gateway.Memory.MaxRequestBytes)
                return PartReplies.Failed(Problem.Wrong($"the reply {gateway.Memory.NeedsTooMuch("Nothing was changed")}"));
            var total = ((long)common * count) + larger.Values.Sum(bytes => Math.Max(0L, bytes - common));
            var isReserved = await ticket.ReserveReply(memory!, total, gateway.Time);
            if (!isReserved) return PartReplies.Failed(ReplyMemory.Busy);
        }

        int LimitOf(BucketKey part) => Math.Max(common, larger.GetValueOrDefault(part.Key));
    }

    private static PartReplies ResultOf(TransactionsActor.Run run, TransactionsActor.Ended? ended) => ended switch
    {
        null when run.Call?.Ending == CallEnding.StayOpen =>
            PartReplies.Of(new TransactionOutcome.NotDone(CommandFailure.TooFewPrimaries)),
        null => PartReplies.Failed(Problems.OfCommand(answer: null, onlyReads: false)),
        { Refusal: { } refusal } => PartReplies.Failed(new Problem("TRYAGAIN", refusal)),
        _ => PartReplies.Of(ended.Outcome),
    };

    /// <summary>Lends the transaction to the actor. Returns null after a timeout, which leaves it to recovery.</summary>
    private async Task<TransactionsActor.Ended?> Ask(TransactionsActor.Run run, PortTicket ticket, CancellationToken cancelled)
    {
        // A large transaction waits like a large command. An open one must not, because it may hold keys.
        if (run.Call is null)
            await ticket.TakeBytes(ticket.ReplyBytes + run.Parts.Sum(static part => (long)part.Commands.Length));
        if (ticket.HasBytes && cancelled.IsCancellationRequested)
        {
            ticket.Dispose();
            throw new OperationCanceledException(cancelled);
        }
        if (await EnterGate(run) is { } paused)
        {
            ticket.Dispose();
            return new TransactionsActor.Ended(Outcome: null) { Refusal = paused.Text };
        }
        var isObserved = gateway.HasTrackingClients() || gateway.Announcements.Events.WantsChanges(run.Key.Bucket);
        run = run with { Open = _open, AwaitsFinish = HasScript || isObserved };
        _open = null;
        var ended = await AskAsLoad(run, ticket).WaitAsync(cancelled);
        _open = ended?.Open;
        return ended;
    }

    private ValueTask<Problem?> EnterGate(TransactionsActor.Run run) => IgnoresPauses
        ? default
        : _passes.Enter(run.Parts.Select(static part => part.Key.Bucket).Distinct(), Timeouts * run.Timeout);

    /// <summary>A call counts as load until it ends, even if its client has left.</summary>
    private async Task<TransactionsActor.Ended?> AskAsLoad(TransactionsActor.Run run, PortTicket ticket)
    {
        TransactionsActor.Ended? ended = null;
        ticket.OnSent();
        try
        {
            ended = await gateway.Time.Ask<TransactionsActor.Ended>(gateway.Coordinator, run, Timeouts * run.Timeout);
            return ended;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
        finally
        {
            if (ended?.Open is null) _passes.End();
            ticket.EndAttempt(isServed: ended?.Outcome is TransactionOutcome.Done);
        }
    }
}
