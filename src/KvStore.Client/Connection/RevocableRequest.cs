using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// A request that can be withdrawn until it is sent. A command that may have reached one node is not run by another, so the
/// client needs to know that a node it could not connect to never received it. Owned by the client's actor, and used only from
/// it.
/// </summary>
internal sealed class RevocableRequest(IWireMessage request, TimeSpan? startBy)
{
    private IWireMessage? _request = request;

    /// <summary>The time on the client's clock from which the node must not start it; null if the node cannot be told.</summary>
    public TimeSpan? StartBy => startBy;

    public bool IsTaken => _request is null;

    public bool TryWithdraw() => Take() is not null;

    /// <summary>Takes the request, either to send it or to withdraw it. Returns null if it was already taken.</summary>
    public IWireMessage? Take()
    {
        var taken = _request;
        _request = null;
        return taken;
    }
}
