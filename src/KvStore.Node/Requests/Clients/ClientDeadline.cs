using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>Passes the deadline of a client's attempt on to the request, so that it also holds in the node's queues.</summary>
internal static class ClientDeadline
{
    /// <param name="request">A request whose deadline has not passed.</param>
    /// <param name="startBy">The deadline on the monotonic clock.</param>
    /// <param name="now">The monotonic clock.</param>
    public static IWireMessage Apply(IWireMessage request, TimeSpan startBy, TimeSpan now)
    {
        var left = startBy - now;
        if (request is ClientProtocol.ILeaderRequest change) change.StartBy = now + (left < change.Budget ? left : change.Budget);
        return request switch
        {
            ClientProtocol.Get get when left < get.Budget => get with { Budget = left },
            ClientProtocol.ListKeys list when left < list.Budget => list with { Budget = left },
            _ => request,
        };
    }
}
