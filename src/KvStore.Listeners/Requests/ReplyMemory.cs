using KvStore.Core.Routing;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Runtime;
using KvStore.Node.Memory;

namespace KvStore.Listeners.Requests;

/// <summary>Reserves the large replies of one Redis command or HTTP request before they are produced. Thread-safe.</summary>
internal abstract class ReplyMemory
{
    public static readonly Problem Busy = new("BUSY", "this node has no memory for the reply; nothing was changed, try again");

    private static readonly AsyncLocal<ReplyMemory?> Flowing = new();
    private static readonly RetrySchedule Retries = new(MaxAttempts: int.MaxValue, ImmediateRetries: 2, MaxDoublings: 4);

    /// <summary>The memory for the requests that the present asynchronous method and its callees send; null for none.</summary>
    public static ReplyMemory? Current
    {
        get => Flowing.Value;
        set => Flowing.Value = value;
    }

    /// <summary>Whether its client waits during an overload, instead of being refused.</summary>
    public virtual bool IsPatient => false;

    /// <summary>Whether other requests wait for memory, and this one may wait behind them.</summary>
    public virtual bool IsContended => false;

    /// <summary>Whether a request that has waited so long in the <see cref="ByteWindow"/> should still be sent.</summary>
    public virtual bool StartsAfter(TimeSpan waited) => Continues(refusals: 0);

    /// <summary>Whether a request that has been refused so often should be sent again.</summary>
    protected abstract bool Continues(int refusals);

    /// <summary>Waits for the memory of a reply. Returns false, and holds nothing, if the request must end instead.</summary>
    /// <param name="limit">The size of the reply.</param>
    /// <param name="refusals">How often the request was refused. Many mean that its leader lacks memory, so it pauses.</param>
    /// <param name="time">The clock.</param>
    public async Task<bool> Reserve(long limit, int refusals, TimeProvider time)
    {
        if (!await Take(RequestMemory.CopiesOfReply * limit)) return false;
        if (Retries.PauseAfter(refusals) is { Ticks: > 0 } pause) await time.Delay(pause, CancellationToken.None);
        if (Continues(refusals)) return true;
        Settle(limit, isUsed: false);
        return false;
    }

    /// <summary>Ends a reservation. If it is used, the reply stays charged until the client's request ends.</summary>
    public void Settle(long limit, bool isUsed)
    {
        if (limit > 0) Return(RequestMemory.CopiesOfReply * limit, isUsed ? limit : 0);
    }

    /// <summary>Returns the same memory with a bounded wait, for a request that other clients wait behind.</summary>
    public ReplyMemory WaitingAtMost(TimeSpan longest, TimeProvider time) => new Impatient(this, longest, time);

    protected abstract Task<bool> Take(long bytes);

    protected abstract void Return(long taken, long kept);

    private sealed class Impatient(ReplyMemory memory, TimeSpan longest, TimeProvider time) : ReplyMemory
    {
        public override bool IsContended => memory.IsContended;

        protected override bool Continues(int refusals) => memory.Continues(refusals);

        protected override async Task<bool> Take(long bytes)
        {
            var taking = memory.Take(bytes);
            await taking.WaitAsync(longest, time).IgnoringFailure();
            if (taking.IsCompleted) return await taking;
            _ = ReturnIfGranted(taking, bytes);
            return false;
        }

        protected override void Return(long taken, long kept) => memory.Return(taken, kept);

        private async Task ReturnIfGranted(Task<bool> taking, long bytes)
        {
            if (await taking) memory.Return(bytes, kept: 0);
        }
    }
}
