using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// A request that can be taken back until it leaves. A command that may have reached one node is not run by another, so it matters that a node which could
/// not be dialled has never got it. Owner and thread: the client's actor.
/// </summary>
internal sealed class Parcel(IWireMessage request)
{
    private IWireMessage? _request = request;

    /// <summary>To send it, or so that it is never sent. Null for whoever comes second.</summary>
    public IWireMessage? Take()
    {
        var taken = _request;
        _request = null;
        return taken;
    }
}
