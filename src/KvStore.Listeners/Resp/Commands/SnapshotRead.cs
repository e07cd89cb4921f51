using KvStore.Commands;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Requests;
using KvStore.Node.Sending;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Resp.Commands;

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
        var majority = quorum.ReadingMajority.Strict;
        var at = gateway.CurrentContext();

        // The first round only measures the replies, so that a command with too many bytes is refused early.
        if (await ReadAll(quorum.ReadingOne, isUse: false, keepsValues: false, Measure) is not { } before) return null;
        _bytes = 0;
        at = gateway.CurrentContext();
        var replies = new Reply[keys.Length];
        if (await ReadAll(majority, isUse, keepsValues: true, Keep) is not { } read) return null;
        if (SnapshotRule.Holds(before, read)) return replies;
        if (await ReadAll(majority, isUse: false, keepsValues: false, onState: null) is not { } after) return null;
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
    private async ValueTask<ulong[]?> ReadAll(Quorum readers, bool isUse, bool keepsValues, Action<int, SiblingSet>? onState)
    {
        var stamps = new ulong[keys.Length];
        for (var from = 0; from < keys.Length; from += MaxWindow)
        {
            var count = Math.Min(MaxWindow, keys.Length - from);
            var window = new Window(this, stamps, onState, count) { KeepsValues = keepsValues };
            for (var i = from; i < from + count; i++)
                gateway.Send(gateway.Get(keys[i], readers, isInspection: !isUse), new Read(window, i), request.Cancelled);
            await window.Task.WaitAsync(request.Cancelled);
            var held = keepsValues ? _bytes + ((long)PartBytes * (from + count)) : 0;
            if (Problem is null && request.Memory is { } memory && !await memory.Hold(held)) Problem = ReplyMemory.Busy;
            if (Problem is not null) return null;
        }
        return stamps;
    }

    /// <summary>Completes when all its reads have ended. Thread-safe.</summary>
    private sealed class Window(SnapshotRead owner, ulong[] stamps, Action<int, SiblingSet>? onState, int count)
        : TaskCompletionSource, IThreadPoolWorkItem
    {
        private int _open = count;

        public ReplyMemory? Memory { get; } = ReplyMemory.Current;

        public bool KeepsValues { get; init; }

        public void OnReply(int index, IWireMessage? reply)
        {
            if (reply is ClientProtocol.GetDone { Result: GetResult.Done } done)
            {
                stamps[index] = ObjectView.StampOf(done.State);
                onState?.Invoke(index, done.State);
            }
            else
            {
                owner.Problem ??= Problems.OfRead(reply);
            }

            // The replies to other requests must not wait for the next round.
            if (Interlocked.Decrement(ref _open) == 0) owner.Queue.Post(this);
        }

        public void Execute() => TrySetResult();
    }

    private sealed class Read(Window window, int index) : PortRequest
    {
        protected override ReplyMemory? Memory => window.Memory;

        protected override bool KeepsReply => window.KeepsValues;

        protected override void OnEnded(IWireMessage? reply, ref ReplyTime time) => window.OnReply(index, reply);

        protected override void OnFailed(Exception failure) => window.TrySetException(failure);
    }
}
