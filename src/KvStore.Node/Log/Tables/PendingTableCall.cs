using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Tables;

/// <summary>
/// The attempts of one call on a table. Its caller continues in a work item of its own: outside the replying actor, but without
/// leaving the event loop.
/// </summary>
internal class PendingTableCall(RequestSender sender, RequestKind kind, TimeSpan deadline) : PendingRequest
{
    private readonly TaskCompletionSource<IWireMessage?> _reply = new();

    protected override RequestSender Sender => sender;

    protected override bool ResumesOtherWork => true;

    protected TimeSpan Deadline => deadline;

    /// <summary>Returns the reply to the last attempt, or null after a timeout.</summary>
    public Task<IWireMessage?> Run(ClientProtocol.RunCommand command)
    {
        Request = command;
        sender.Enqueue(this);
        return _reply.Task;
    }

    protected override RequestAttempts PlanAttempts(TimeSpan now) => new(kind, deadline);

    protected override object MessageOf(ClientProtocol.RunCommand command) => new InternalCommand(command);

    protected override void OnAttemptsEnded(ref ReplyTime time) => _reply.SetResult(LastReply);

    protected override void Fail(Exception failure) => _reply.TrySetException(failure);
}

/// <summary>A read at a chosen member of the log. It gives up if that member fails, and leaves it to the leader.</summary>
internal sealed class PendingNearbyRead(RequestSender sender, TimeSpan deadline, NodeId member, Func<NodeId, bool> isHealthy)
    : PendingTableCall(sender, RequestKind.SingleAttempt, deadline)
{
    public override bool IsOverdue(TimeSpan now) => now >= Deadline || !isHealthy(member);

    protected override object MessageOf(ClientProtocol.RunCommand command) => new InternalCommand(command) { Member = member };
}
