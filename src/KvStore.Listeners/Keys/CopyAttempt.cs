using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Copies;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Listeners.Requests;
using KvStore.Listeners.Runtime;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Wire;

namespace KvStore.Listeners.Keys;

/// <summary>
/// Executes the steps of one <see cref="CopyEvaluation"/> in one transaction. Disposing of it releases its keys and its memory.
/// One owner; not thread-safe.
/// </summary>
internal sealed class CopyAttempt(
    KeyValueGateway gateway, LocalEvaluations local, List<LaneCall> calls, KeyCopies copies, KeyListing listing,
    ListingIsolation isolation) : IDisposable
{
    /// <summary>The total size of the large replies that MGETs may take from one attempt.</summary>
    private const int MaxSharedReplyBytes = 4 * 1024 * 1024;

    /// <summary>The factor by which the timeout of a script with very many keys grows.</summary>
    private const int Extension = 4;

    /// <summary>Splits a group: a listing must not be older than the commands that precede its script.</summary>
    private static readonly Problem ListsInGroup = new("TRYAGAIN", "the script must run alone; nothing was changed, try again");

    /// <summary>How often an attempt that holds keys checks the progress of its listing.</summary>
    private static readonly TimeSpan ListingCheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly OpenTransaction _transaction = new(gateway)
    {
        IsFetching = true,
        IsInspection = calls[0].Origin is { IsInspection: true },
    };

    private readonly CopyMemory _memory = new(gateway);
    private long _chargedBytes, _heldAt;
    private bool _isHolding;

    /// <summary>Returns the bucket's listing lock.</summary>
    public required Func<ReadOnlyMemory<byte>> ListingLock { get; init; }

    /// <summary>The time allowed for the command, not counting its listings.</summary>
    public TimeSpan Timeout => _transaction.Timeout;

    public bool HasListed { get; private set; }

    public CopyMemory Memory => _memory;

    /// <summary>Why the attempt has failed; null after a conflict, which has changed nothing.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>The number of calls that it has tried to commit.</summary>
    public int Proposed { get; private set; }

    /// <summary>Waits for a key, and reserves it until the attempt ends. Returns false if the attempt has failed.</summary>
    public async Task<bool> Hold(BucketKey key)
    {
        ReplyMemory.Current = _memory;
        return await Prepare([CopyPart.Holding([key.Key.Memory])], isContended: true);
    }

    /// <summary>Returns the results of the calls that are committed, or null.</summary>
    /// <param name="holds">Whether to reserve the known keys before reading them.</param>
    /// <param name="context">Called once, after any wait for the keys.</param>
    public async Task<List<CopyResult>?> Run(bool holds, Func<CommandContext> context)
    {
        ReplyMemory.Current = _memory;
        var listingLock = isolation.TakesLock ? copies.Use(ListingLock()) : null;
        if (copies.Excess is { } excess) return Fail(excess);
        if (!Charge()) return null;
        if (holds && copies.LacksKeys && !await Prepare(isolation.FirstHolds(copies), isContended: true)) return null;
        _heldAt = gateway.Time.GetTimestamp();
        var evaluation = new CopyEvaluation(calls.ConvertAll(call => (call.Command, call.Invocation)), copies, IsLarge)
        {
            Lock = listingLock,
            KeepsSlots = calls[0].Origin is { KeepsSlots: true },
            HasDefaultTtl = calls[0].Bucket.DefaultTtl is not null,
            Full = gateway.Sizes.Of(calls[0].Bucket)?.WhyFull is { } reason ? ReceivedCommand.FullError(reason) : null,
        };
        var (at, began) = (context(), gateway.Time.GetTimestamp());
        while (gateway.Time.GetElapsedTime(began) < Timeout)
        {
            if (copies.Listings is { Wanted.Count: > 0 } listings)
            {
                if (!await List(listings)) return null;
                began = gateway.Time.GetTimestamp();
            }
            if (!await Fetch()) return null;
            switch (await local.Run(() => Advance(evaluation, at)))
            {
                case CopyStep.Commit commit:
                    if (!await MayCommit(evaluation, commit)) return null;
                    _memory.IsServed = await Commit(commit, evaluation.Results);
                    return _memory.IsServed ? evaluation.Results : null;
                case CopyStep.Refuse refuse:
                    return Fail(refuse.Error);
                case CopyStep.LacksMemory:
                    _memory.OnRefused();
                    Problem = CopyMemory.Exhausted;
                    return null;
                case CopyStep.Restart:
                    return null;
                case null:
                    return Fail(new Reply.Error("BUSY", AdmissionGate.Refusal));
            }
        }
        return null;
    }

    public void Dispose()
    {
        _transaction.Abort();
        _memory.Dispose();
    }

    private async Task<bool> List(KeyListings listings)
    {
        if (calls.Count > 1)
        {
            Problem = ListsInGroup;
            return false;
        }
        calls[0].RunsAlone = true;
        calls[0].RunsLong = true;
        HasListed = true;
        var began = gateway.Time.GetTimestamp();
        var lister = new ScriptLister(listing, calls[0], listings, gateway.Time);
        var listed = lister.ListWanted();
        var continues = isolation.TakesLock ? await HoldDuring(listed, lister) : !_isHolding;
        if (!continues) _transaction.Abort();
        Problem = await listed ?? Problem;
        isolation.OnListed(gateway.Time.GetElapsedTime(began), lister.SlowestPage);
        return continues && Problem is null;
    }

    /// <summary>Returns false if the attempt must release its keys, because the listing and a transaction may deadlock.</summary>
    private async Task<bool> HoldDuring(Task listed, ScriptLister lister)
    {
        while (lister.WaitsFor < isolation.Patience)
        {
            if (gateway.Time.GetElapsedTime(_heldAt) >= ListingIsolation.RenewAfter)
            {
                if (isolation.UsesOnlyListedKeys || !await Prepare(copies.Holds(), isContended: false)) break;
                _heldAt = gateway.Time.GetTimestamp();
            }
            await listed.WaitAsync(ListingCheckInterval, gateway.Time).IgnoringFailure();
            if (listed.IsCompleted) return true;
        }
        isolation.OnInterrupted();
        return false;
    }

    /// <summary>Returns false if the evaluation's listings may be out of date, or the attempt has failed.</summary>
    private async Task<bool> MayCommit(CopyEvaluation evaluation, CopyStep.Commit commit)
    {
        var verdict = isolation.Judge(evaluation.Used, writes: commit.Writes.Count > 0, copies);
        if (verdict == ListingVerdict.Confirm) await ConfirmListings();
        if (verdict != ListingVerdict.CommitIfUnchanged) return verdict == ListingVerdict.Commit;
        // The lock's holder may already be ordered before a listed key, although its own new keys are not prepared yet.
        if (RepliesOf(await _transaction.Read(Encode([CopyPart.Holding([ListingLock()])]))) is null) return false;
        var repeated = isolation.Listings.Repeated();
        return await List(repeated) && isolation.Listings.HasSameKeysAs(repeated);
    }

    /// <summary>Ends the attempt. The listing could otherwise wait for a transaction that waits for one of its keys.</summary>
    private async Task ConfirmListings()
    {
        _transaction.Abort();
        HasListed = true;
        var repeated = isolation.Listings.Repeated();
        Problem = await new ScriptLister(listing, calls[0], repeated, gateway.Time).ListWanted();
        isolation.Confirm(repeated);
    }

    /// <summary>Fetches what is missing, unless a limit is exceeded. Returns false if the attempt has failed.</summary>
    private async Task<bool> Fetch()
    {
        while (copies.Excess is null)
        {
            if (!Charge()) return false;
            if (!copies.LacksKeys) return true;
            // Each new listing may have new keys, whose writers would otherwise starve the script.
            if (isolation.TakesLock && !await Prepare(copies.NewHolds([]), isContended: true)) return false;
            var replies = RepliesOf(await _transaction.Read(Encode(copies.Fetches())));
            if (replies is null || !copies.TryAdd(replies)) return false;
        }
        return true;
    }

    /// <summary>Charges what has been found since the last call, and allows time for it. Returns false without memory.</summary>
    private bool Charge()
    {
        if (copies.Count > BatchLimits.MaxKeys)
        {
            _transaction.Timeout = TimeSpan.FromTicks(Math.Min(Extension * gateway.MaxBudget.Ticks, WireLimits.MaxBudget.Ticks));
            calls[0].RunsLong = true;
        }
        var listed = copies.Listings?.MemoryBytes ?? 0;
        var total = (RequestMemory.CopiesOfReply * copies.FetchedBytes) + copies.MemoryOfKeys + listed;
        Problem = total > _chargedBytes ? _memory.Hold(total - _chargedBytes) : null;
        _chargedBytes = total;
        return Problem is null;
    }

    private CopyStep Advance(CopyEvaluation evaluation, CommandContext at)
    {
        var work = gateway.NewCommandMemory(replyLimit: 0);
        try
        {
            var step = evaluation.Advance(at, work);
            return work.TooLarge is { } tooLarge ? new CopyStep.Refuse(tooLarge) : step;
        }
        finally
        {
            work.Release();
        }
    }

    private async Task<bool> Commit(CopyStep.Commit commit, List<CopyResult> results)
    {
        Problem = _memory.Hold(RequestMemory.CopiesOfWrite * commit.Bytes);
        for (var i = 0; i < results.Count && Problem is null; i++) Problem = await ReserveFor(calls[i], results[i].Reply);
        if (Problem is not null) return false;
        Proposed = results.Count;
        if (commit is { Writes: [], Checks: [] }) return true;
        if (copies.Count > BatchLimits.MaxKeys) return await CommitInPieces(commit);
        return RepliesOf(await _transaction.Commit(Encode(commit.Writes), Encode(commit.Checks))) is not null;
    }

    /// <summary>As in a single call, the checks run while all changes are reserved.</summary>
    private async Task<bool> CommitInPieces(CopyStep.Commit commit)
    {
        if (!await Prepare(commit.Writes, isContended: false)) return false;
        foreach (var piece in CopyPart.InPieces(commit.Checks))
        {
            if (RepliesOf(await _transaction.Read(Encode(piece))) is null) return false;
        }
        return RepliesOf(await _transaction.Commit([], [])) is not null;
    }

    private async Task<bool> Prepare(List<CopyPart> parts, bool isContended)
    {
        foreach (var piece in CopyPart.InPieces(parts))
        {
            if (RepliesOf(await _transaction.Hold(Encode(piece), isContended)) is null) return false;
            _isHolding = true;
        }
        return true;
    }

    /// <summary>MGETs share larger replies, or each would wait for busy keys in a transaction of its own.</summary>
    private bool IsLarge(Reply reply)
    {
        var share = calls.TrueForAll(static call => call.Command is ScatterCommand) ? MaxSharedReplyBytes / calls.Count : 0;
        return CommandMemory.SizeOf(reply) > Math.Max(share, gateway.Memory.SmallReplyBytes);
    }

    /// <summary>Charges a large reply to its connection. A client that does not read delays its lane only briefly.</summary>
    private async ValueTask<Problem?> ReserveFor(LaneCall call, Reply reply)
    {
        var missing = CommandMemory.SizeOf(reply) - call.ReservedBytes;
        if (call.Memory is not { } memory || missing <= gateway.Memory.SmallReplyBytes) return null;
        var reserving = memory.Reserve(missing, refusals: 1, gateway.Time);
        await reserving.WaitAsync(gateway.Memory.MaxWait, gateway.Time).IgnoringFailure();
        if (!reserving.IsCompleted || !await reserving) return ReplyMemory.Busy;
        memory.Settle(missing, isUsed: true);
        call.ReservedBytes += missing;
        return null;
    }

    private IReadOnlyList<Reply.List>? RepliesOf(PartReplies result)
    {
        Problem = result.Rejection is Reply.Error error ? new Problem(error.Code, error.Text) : result.Problem;
        return result.Replies;
    }

    private List<CopyResult>? Fail(Reply.Error error)
    {
        Problem = new Problem(error.Code, error.Text);
        return null;
    }

    private List<TransactionPart> Encode(List<CopyPart> parts) => parts.ConvertAll(part =>
        new TransactionPart(new BucketKey(calls[0].Bucket.Name, Key.Create(part.Key)), InvocationCodec.Encode(part.Commands)));
}
