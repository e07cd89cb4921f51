using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Sending;

/// <summary>
/// The attempts of one request that the node makes itself, such as a call on a table. Its caller continues in a work item of its
/// own: outside the replying actor, but without leaving the event loop.
/// </summary>
internal class PendingInternalRequest(RequestSender sender, RequestKind kind, TimeSpan deadline) : PendingRequest
{
    private readonly TaskCompletionSource<IWireMessage?> _reply = new();

    protected override RequestSender Sender => sender;

    protected override bool ResumesOtherWork => true;

    protected TimeSpan Deadline => deadline;

    /// <summary>Returns the reply to the last attempt, or null after a timeout.</summary>
    public Task<IWireMessage?> Run(ClientProtocol.IClientRequest request)
    {
        Request = request;
        sender.Enqueue(this);
        return _reply.Task;
    }

    protected override RequestAttempts PlanAttempts(TimeSpan now) => new(kind, deadline);

    protected override object MessageOf(ClientProtocol.RunCommand command) => new InternalCommand(command);

    protected override void OnAttemptsEnded(ref ReplyTime time) => _reply.SetResult(LastReply);

    protected override void Fail(Exception failure) => _reply.TrySetException(failure);
}
