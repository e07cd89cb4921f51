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

    public static TimeSpan TimeToStart(ClientProtocol.IClientRequest request, TimeSpan now) =>
        request is ClientProtocol.ILeaderRequest { StartBy: { } startBy } ? startBy - now : request.Budget;

    /// <summary>Returns a request with the time that it has left after a wait.</summary>
    public static ClientProtocol.IClientRequest After(ClientProtocol.IClientRequest request, TimeSpan waited)
    {
        var budget = request.Budget - waited;
        return request switch
        {
            ClientProtocol.Get get => get with { Budget = budget },
            ClientProtocol.Put put => put with { Budget = budget },
            ClientProtocol.RunCommand command => command with { Budget = budget },
            ClientProtocol.StrongKeyRequest strong => strong with { Budget = budget },
            ClientProtocol.ListKeys list => list with { Budget = budget },
            _ => request,
        };
    }
}
