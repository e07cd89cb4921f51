using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>Builds the store's own requests to a partition's leader, which the coordinator routes like any command.</summary>
internal static class PartitionRequests
{
    /// <summary>These functions are idempotent, so they need no request id of their own.</summary>
    private static readonly RequestId AnyRequest = new(1, 1);

    public static InternalCommand To(
        PartitionId partition, RowRequest request, RequestContext context, TimeSpan? budget = null) =>
        new(new ClientProtocol.RunCommand(
            AnyRequest, PartitionKeys.Of(partition, context.Ring.PartitionCount), request.Encode(),
            budget ?? context.Timeouts.Request));

    /// <summary>Returns the function's reply, or null if the request has failed.</summary>
    public static ReadOnlyMemory<byte>? ReplyIn(object message) =>
        message is ClientProtocol.CommandDone { Result: RequestResult.Done } done ? done.Answer : default(ReadOnlyMemory<byte>?);
}
