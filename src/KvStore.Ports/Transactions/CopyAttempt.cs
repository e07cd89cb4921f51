using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Wire;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Executes the steps of one <see cref="CopyEvaluation"/> in one transaction. Disposing of it releases its keys.
/// One owner; not thread-safe.
/// <para>Invariant: it lists keys only in a <see cref="ListingTurn"/>, and only while it holds no key. A listing waits for the
/// writes in flight, which could be waiting for that key.</para>
/// </summary>
internal sealed class CopyAttempt(
    KeyValueGateway gateway, LocalEvaluations local, List<LaneCall> calls, KeyCopies copies, KeyListing listing,
    ListingTurn? turn) : IDisposable
{
    /// <summary>The total size of the large replies that MGETs may take from one attempt.</summary>
    private const int MaxSharedReplyBytes = 4 * 1024 * 1024;

    /// <summary>Splits a group: a listing must not be older than the commands that precede its script.</summary>
    private static readonly Problem ListsInGroup = new("TRYAGAIN", "the script must run alone; nothing was changed, try again");

    private readonly OpenTransaction _transaction = new(gateway)
    {
        IsFetching = true,
        IgnoresPauses = turn is not null,
        IsInspection = calls[0].Origin is { IsInspection: true },
    };

    private long _chargedBytes;
    private bool _isHolding;

    /// <summary>The time allowed for the command, not counting its listings.</summary>
    public TimeSpan Timeout => _transaction.Timeout;

    public bool HasListed { get; private set; }

    /// <summary>Whether a script waits for a listing. If the attempt has ended, the next one must make it.</summary>
    public bool WantsListing => copies.Listings is { Wanted.Count: > 0 };

    /// <summary>The memory to which it charges its copies, patches and replies.</summary>
    public required CopyMemory Memory { get; init; }

    /// <inheritdoc cref="CopyEvaluation.RenamesInPieces"/>
    public bool RenamesInPieces { get; init; }

    /// <summary>Why the attempt has failed; null after a conflict, which has changed nothing.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>The number of calls that it has tried to commit.</summary>
    public int Proposed { get; private set; }

    /// <summary>Waits for a key, and reserves it until the attempt ends. Returns false if the attempt has failed.</summary>
    public async Task<bool> Hold(BucketKey key)
    {
        ReplyMemory.Current = Memory;
        return await Prepare([CopyPart.Holding([key.Key.Memory])], isContended: true);
    }

    /// <summary>Returns the results of the calls that are committed, or null.</summary>
    /// <param name="holds">Whether to reserve the known keys before reading them.</param>
    /// <param name="context">Called once, after any wait for the keys.</param>
    public async Task<List<CopyResult>?> Run(bool holds, Func<CommandContext> context)
    {
        ReplyMemory.Current = Memory;
        if (WantsListing && !await List()) return null;
        if (copies.Excess is { } excess) return Fail(excess);
        if (!Charge()) return null;
        if (holds && copies.LacksKeys && !await Prepare(copies.Holds(), isContended: true)) return null;
        var evaluation = new CopyEvaluation(calls.ConvertAll(call => (call.Command, call.Invocation)), copies, IsLarge)
        {
            KeepsSlots = calls[0].Origin is { KeepsSlots: true },
            RenamesInPieces = RenamesInPieces,
            HasDefaultTtl = calls[0].Bucket.DefaultTtl is not null,
            Full = gateway.Sizes.Of(calls[0].Bucket)?.WhyFull is { } reason ? ReceivedCommand.FullError(reason) : null,
        };
        var at = context();
        var began = gateway.Time.GetTimestamp();
        while (gateway.Time.GetElapsedTime(began) < Timeout)
        {
            if (WantsListing)
            {
                if (!await List()) return null;
                began = gateway.Time.GetTimestamp();
            }
            if (!await Fetch()) return null;
            switch (await local.Run(() => Advance(evaluation, at)))
            {
                case CopyStep.Commit commit:
                    Memory.IsServed = await Commit(commit, evaluation.Results);
                    return Memory.IsServed ? evaluation.Results : null;
                case CopyStep.Refuse refuse:
                    return Fail(refuse.Error);
                case CopyStep.LacksMemory:
                    Memory.OnRefused();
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

    public void Dispose() => _transaction.Abort();

    /// <summary>Makes the wanted listings. Returns false if the attempt has failed, or must leave them to the next.</summary>
    private async Task<bool> List()
    {
        if (calls.Count > 1)
        {
            Problem = ListsInGroup;
            return false;
        }
        calls[0].RunsAlone = true;
        calls[0].RunsLong = true;
        if (turn is null || _isHolding) return false;
        foreach (var request in turn.Listings.Wanted)
        {
            if (!await turn.Cover(request.Filter.Pattern)) return false;
        }
        HasListed = true;
        Problem = await new ScriptLister(listing, calls[0], turn.Listings).ListWanted();
        return Problem is null && !turn.IsOver;
    }

    /// <summary>Fetches what is missing, unless a limit is exceeded. Returns false if the attempt has failed.</summary>
    private async Task<bool> Fetch()
    {
        while (copies.Excess is null)
        {
            if (!Charge()) return false;
            if (!copies.LacksKeys) return true;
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
            _transaction.ExtendTimeout();
            calls[0].RunsLong = true;
        }
        var listed = copies.Listings?.MemoryBytes ?? 0;
        var total = (RequestMemory.CopiesOfReply * copies.FetchedBytes) + copies.MemoryOfKeys + listed;
        Problem = total > _chargedBytes ? Memory.Hold(total - _chargedBytes) : null;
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
        Problem = Memory.Hold(RequestMemory.CopiesOfWrite * commit.Bytes);
        for (var i = 0; i < results.Count && Problem is null; i++) Problem = await ReserveFor(calls[i], results[i].Reply);
        if (Problem is not null) return false;
        Proposed = results.Count;
        if (commit is { Writes: [], Checks: [] }) return await EndTurn();
        if (turn is not null || copies.Count > BatchLimits.MaxKeys) return await CommitInPieces(commit);
        return RepliesOf(await _transaction.Commit(Encode(commit.Writes), Encode(commit.Checks))) is not null;
    }

    /// <summary>As in a single call, the checks run while all changes are reserved. So does that of the listings.</summary>
    private async Task<bool> CommitInPieces(CopyStep.Commit commit)
    {
        if (!await Prepare(commit.Writes, isContended: false)) return false;
        foreach (var piece in CopyPart.InPieces(commit.Checks))
        {
            if (RepliesOf(await _transaction.Read(Encode(piece))) is null) return false;
        }
        return await EndTurn() && RepliesOf(await _transaction.Commit([], [])) is not null;
    }

    private async Task<bool> EndTurn() => turn is null || await turn.End();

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
