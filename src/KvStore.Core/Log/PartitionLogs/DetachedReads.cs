using KvStore.Core.Calls;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The <see cref="DetachedRead"/>s that the driver is running. Owned by a <see cref="PartitionLog"/>.
/// <para>Invariant: each gets exactly one reply, and sees only chosen batches.</para>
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
    public void End(DetachedRead read, bool isDone)
    {
        if (_running.Remove(read)) output.Reply(read.Call, isDone ? read.Result : read.Call.Failure(CommandFailure.Unreachable));
    }

    public void FailAll(CommandFailure reason)
    {
        foreach (var read in _running) output.Reply(read.Call, read.Call.Failure(reason));
        _running.Clear();
    }
}
