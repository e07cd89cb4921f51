using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Node.Sending;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Reads keys of an available bucket as they were at one moment, without reserving them. It reads all keys in the rounds that
/// <see cref="SnapshotRule"/> describes, and only so many at a time that their values fit in memory. Owned by one command.
/// </summary>
internal sealed class SnapshotRead(
    KeyValueGateway gateway, EventualKeys space, Quorum quorum, BucketKey[] keys, RespRequest request)
{
    /// <summary>The maximum number of keys that are read concurrently.</summary>
    private const int MaxWindow = 64;

    /// <summary>The memory of one value in the reply, beside its bytes.</summary>
    private const int PartBytes = 48;

    private static readonly Problem OverBudget = Problem.Wrong(
        $"the values together have more than {RespLimits.MaxReplyBytes} bytes, which is too much for one reply; "
        + "nothing was changed. Ask for fewer keys at a time.");

    private long _bytes;

    /// <summary>Why the read has failed; null if it has only met concurrent writes.</summary>
    public Problem? Problem { get; private set; }

    private IWorkQueue Queue => gateway.Queue;

    /// <summary>Returns the reply of a command for each key, or null.</summary>
    /// <param name="command">A command that only reads.</param>
    /// <param name="isUse">Whether it counts as a use of the keys.</param>
    public async Task<Reply[]?> Run(KeyCommand command, bool isUse)
    {
        var at = gateway.CurrentContext();

        // The first round only measures the replies, so that a command with too many bytes is refused early.
        var first = new Round(quorum.ReadingOne) { OnState = Measure, UsesOwnCopies = true };
        if (await ReadAll(first) is not { } before) return null;
        _bytes = 0;
        at = gateway.CurrentContext();
        var replies = new Reply[keys.Length];
        var majority = quorum.ReadingMajority.Strict;
        if (await ReadAll(new Round(majority) { OnState = Keep, IsUse = isUse, KeepsValues = true }) is not { } read) return null;
        if (SnapshotRule.Holds(before, read)) return replies;
        if (await ReadAll(new Round(majority)) is not { } after) return null;
        return SnapshotRule.Holds(before, read, after) ? replies : null;

        void Measure(int index, SiblingSet state) => Count(space.Preview(command, state, at));

        void Keep(int index, SiblingSet state)
        {
            replies[index] = space.Evaluate(command, state, at);
            Count(replies[index]);
        }
    }

    private void Count(Reply reply)
    {
        var size = reply is Reply.Bytes value ? value.Value.Length : 0;
        if (Interlocked.Add(ref _bytes, size) <= RespLimits.MaxReplyBytes) return;

        // The rest of the window need not be read.
        Problem = OverBudget;
        request.Memory?.Close();
    }

    /// <summary>Returns the stamp of each key, or null after a problem.</summary>
    private async ValueTask<ulong[]?> ReadAll(Round round)
    {
        var stamps = new ulong[keys.Length];
        for (var from = 0; from < keys.Length; from += MaxWindow)
        {
            var count = Math.Min(MaxWindow, keys.Length - from);
            var isLast = from + count == keys.Length;
            var window = new Window(this, stamps, round, count);
            for (var i = from; i < from + count; i++) Start(i, round, window);

            // A long round yields after each window, even if it has needed no request, so that other connections run.
            var hasEnded = window.EndStart(mustYield: !isLast);
            if (!hasEnded) await window.Task.WaitAsync(request.Cancelled);
            var held = round.KeepsValues ? _bytes + ((long)PartBytes * (from + count)) : 0;
            if (Problem is null && request.Memory is { } memory && !await memory.Hold(held)) Problem = ReplyMemory.Busy;
            if (Problem is not null) return null;
        }
        return stamps;
    }

    private void Start(int index, Round round, Window window)
    {
        var key = keys[index];
        if (round.UsesOwnCopies && gateway.CachedStampOf(key, quorum.N) is { } stamp) window.OnStamp(index, stamp);
        else gateway.Send(gateway.Get(key, round.Readers, !round.IsUse), new Read(window, index), request.Cancelled);
    }

    /// <summary>One read of every key.</summary>
    private sealed record Round(Quorum Readers)
    {
        public Action<int, SiblingSet>? OnState { get; init; }

        public bool IsUse { get; init; }

        public bool KeepsValues { get; init; }

        /// <summary>Whether a small copy in this node's memory replaces a request. It does not reach the callback.</summary>
        public bool UsesOwnCopies { get; init; }
    }

    /// <summary>Completes when all its reads have ended. Thread-safe.</summary>
    private sealed class Window(SnapshotRead owner, ulong[] stamps, Round round, int count)
        : TaskCompletionSource, IThreadPoolWorkItem
    {
        /// <summary>The reads, and one for <see cref="EndStart"/>.</summary>
        private int _open = count + 1;

        public ReplyMemory? Memory { get; } = ReplyMemory.Current;

        public bool KeepsValues => round.KeepsValues;

        public void OnReply(int index, IWireMessage? reply)
        {
            if (reply is ClientProtocol.GetDone { Result: GetResult.Done } done)
            {
                round.OnState?.Invoke(index, done.State);
                OnStamp(index, ObjectView.StampOf(done.State));
                return;
            }
            owner.Problem ??= Problems.OfRead(reply);
            OnReadEnded();
        }

        public void OnStamp(int index, ulong stamp)
        {
            stamps[index] = stamp;
            OnReadEnded();
        }

        /// <summary>Is called after all reads have started. Returns true if the task need not be awaited.</summary>
        public bool EndStart(bool mustYield)
        {
            if (!mustYield) return Interlocked.Decrement(ref _open) == 0;
            OnReadEnded();
            return false;
        }

        public void Execute() => TrySetResult();

        private void OnReadEnded()
        {
            // The replies to other requests must not wait for the next round.
            if (Interlocked.Decrement(ref _open) == 0) owner.Queue.Post(this);
        }
    }

    private sealed class Read(Window window, int index) : PortRequest
    {
        protected override ReplyMemory? Memory => window.Memory;

        protected override bool KeepsReply => window.KeepsValues;

        protected override void OnEnded(IWireMessage? reply, ref ReplyTime time) => window.OnReply(index, reply);

        protected override void OnFailed(Exception failure) => window.TrySetException(failure);
    }
}
