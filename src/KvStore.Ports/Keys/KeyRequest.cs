using KvStore.Node.Sending;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>The request that a command on one key needs. It converts the coordinator's reply for the caller.</summary>
internal abstract class KeyRequest(IKeyCaller caller) : PortRequest
{
    protected sealed override bool ResumesOtherWork => caller.IsAwaited;

    protected sealed override bool HasMemory => caller.HasMemory;

    protected sealed override ReplyMemory? Memory => caller.Memory;

    /// <summary>Returns the command's outcome. A null reply means a timeout.</summary>
    protected abstract Outcome<Reply> OutcomeOf(IWireMessage? reply, ref ReplyTime time);

    protected sealed override void OnEnded(IWireMessage? reply, ref ReplyTime time) =>
        caller.OnOutcome(OutcomeOf(reply, ref time), time.Timestamp);

    protected sealed override void OnFailed(Exception failure) => caller.OnFailure(failure);
}

/// <summary>A command that runs on its key's leader.</summary>
internal sealed class LeaderRequest(IKeyCaller caller, bool onlyReads) : KeyRequest(caller)
{
    protected override Outcome<Reply> OutcomeOf(IWireMessage? reply, ref ReplyTime time) => Problems.OfCommand(reply, onlyReads);
}
