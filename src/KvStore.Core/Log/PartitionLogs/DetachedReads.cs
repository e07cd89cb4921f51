using KvStore.Core.Calls;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The <see cref="DetachedRead"/>s that the driver is running. Owned by a <see cref="PartitionLog"/>.
/// <para>Invariant: each gets exactly one reply or returns to the queue, and sees only chosen batches.</para>
/// </summary>
internal sealed class DetachedReads(LogMember member, LogOptions options, LogOutput output)
{
    private readonly List<DetachedRead> _running = [];

    public void Start(LogCall call, in LogView view)
    {
        if (!member.State.IsComplete)
        {
            output.Reply(call, call.Failure(CommandFailure.Unreachable));
            return;
        }
        _running.Add(new DetachedRead(call, member, view, options));
        output.Effects.Add(new LogEffect.Read(_running[^1]));
    }

    /// <summary>The sender repeats a read that has failed, and a member with damaged rows then relays it.</summary>
    /// <returns>The call if it has met a lock, and must return to the leader's queue to wait; otherwise null.</returns>
    public LogCall? End(DetachedRead read, bool isDone)
    {
        if (!_running.Remove(read)) return null;
        if (isDone && read.Result.Answer is LogAnswer.KeyReserved)
        {
            read.Call.ContinueAfter(read.Result);
            return read.Call;
        }
        output.Reply(read.Call, isDone ? read.Result : read.Call.Failure(CommandFailure.Unreachable));
        return null;
    }

    public void FailAll(CommandFailure reason)
    {
        foreach (var read in _running) output.Reply(read.Call, read.Call.Failure(reason));
        _running.Clear();
    }
}
