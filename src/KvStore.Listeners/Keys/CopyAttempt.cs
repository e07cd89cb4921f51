using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Commands.Copies;
using KvStore.Commands.Transactions;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Listeners.Requests;
using KvStore.Listeners.Runtime;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;

namespace KvStore.Listeners.Keys;

/// <summary>
/// Executes the steps of one <see cref="CopyEvaluation"/> in one transaction. Disposing of it releases its keys and its memory.
/// One owner; not thread-safe.
/// </summary>
internal sealed class CopyAttempt(KeyValueGateway gateway, LocalEvaluations local, List<LaneCall> calls, KeyCopies copies)
    : IDisposable
{
    /// <summary>The total size of the large replies that MGETs may take from one attempt.</summary>
    private const int MaxSharedReplyBytes = 4 * 1024 * 1024;

    private readonly OpenTransaction _transaction = new(gateway);
    private readonly CopyMemory _memory = new(gateway);

    public CopyMemory Memory => _memory;

    /// <summary>Why the attempt has failed; null after a conflict, which has changed nothing.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>The number of calls that it has tried to commit.</summary>
    public int Proposed { get; private set; }

    /// <summary>Waits for a key, and reserves it until the attempt ends. Returns false if the attempt has failed.</summary>
    public async Task<bool> Hold(BucketKey key)
    {
        ReplyMemory.Current = _memory;
        var part = new CopyPart(key.Key.Memory, Transaction.Of([], [new Invocation("EXISTS", [key.Key.Memory])]));
        return RepliesOf(await _transaction.Hold(Encode([part]))) is not null;
    }

    /// <summary>Returns the results of the calls that are committed, or null.</summary>
    /// <param name="holds">Whether to reserve the known keys before reading them.</param>
    /// <param name="context">Called once, after any wait for the keys.</param>
    public async Task<List<CopyResult>?> Run(bool holds, Func<CommandContext> context)
    {
        ReplyMemory.Current = _memory;
        if (copies.Excess is { } excess) return Fail(excess);
        if (holds && copies.IsIncomplete && RepliesOf(await _transaction.Hold(Encode(copies.Holds()))) is null) return null;
        var evaluation = new CopyEvaluation(calls.ConvertAll(call => (call.Command, call.Invocation)), copies, IsLarge)
        {
            KeepsSlots = calls[0].Origin is { KeepsSlots: true },
            Full = gateway.Sizes.Of(calls[0].Bucket)?.WhyFull is { } reason ? ReceivedCommand.FullError(reason) : null,
        };
        var (at, began) = (context(), gateway.Time.GetTimestamp());
        while (gateway.Time.GetElapsedTime(began) < gateway.MaxBudget && (!copies.IsIncomplete || await Fetch()))
        {
            switch (await local.Run(() => Advance(evaluation, at)))
            {
                case CopyStep.Commit commit:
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

    private async Task<bool> Fetch()
    {
        var before = copies.FetchedBytes;
        return RepliesOf(await _transaction.Read(Encode(copies.Fetches()))) is { } replies && copies.TryAdd(replies)
            && (Problem = _memory.Hold(RequestMemory.CopiesOfReply * (copies.FetchedBytes - before))) is null;
    }

    private CopyStep Advance(CopyEvaluation evaluation, CommandContext at)
    {
        var work = new CommandMemory(gateway.Memory, replyLimit: 0, inputBytes: 0, TimeSpan.MaxValue, clock: null);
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
        return commit is { Writes: [], Checks: [] }
            || RepliesOf(await _transaction.Commit(Encode(commit.Writes), Encode(commit.Checks))) is not null;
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
