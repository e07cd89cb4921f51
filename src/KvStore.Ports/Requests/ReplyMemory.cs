using KvStore.Core.Routing;
using KvStore.Node.Memory;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Requests;

/// <summary>Reserves the large replies of one Redis command or HTTP request before they are produced. Thread-safe.</summary>
internal abstract class ReplyMemory : IReplyMemory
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

    /// <summary>The longest wait of a large request for admission; null for no limit.</summary>
    public virtual TimeSpan? MaxWait => null;

    /// <summary>Whether the client still awaits the reply. If not, it may have written a newer value elsewhere.</summary>
    public bool IsAwaited => Continues(refusals: 0);

    /// <summary>Whether a request that has been refused so often should be sent again.</summary>
    protected abstract bool Continues(int refusals);

    public async Task<bool> Reserve(long limit, int refusals, TimeProvider time)
    {
        if (!await Take(RequestMemory.CopiesOfReply * limit)) return false;
        if (Retries.PauseAfter(refusals) is { Ticks: > 0 } pause) await time.Delay(pause, CancellationToken.None);
        if (Continues(refusals)) return true;
        Settle(limit, isUsed: false);
        return false;
    }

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
