using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Tables;

/// <summary>A read at a chosen member of the log. It gives up if that member fails, and leaves it to the leader.</summary>
internal sealed class PendingNearbyRead(RequestSender sender, TimeSpan deadline, NodeId member, Func<NodeId, bool> isHealthy)
    : PendingInternalRequest(sender, RequestKind.SingleAttempt, deadline)
{
    public override bool IsOverdue(TimeSpan now) => now >= Deadline || !isHealthy(member);

    protected override object MessageOf(ClientProtocol.RunCommand command) => new InternalCommand(command) { Member = member };
}
