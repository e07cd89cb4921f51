using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Filters the requests of clients that connect through Akka.Remote. Such a client may request the ring; any other request must
/// name this cluster, because the client's address for this node may once have belonged to another cluster. Pure.
/// </summary>
internal static class ClientFilter
{
    /// <param name="message">The received message.</param>
    /// <param name="localCluster">This node's cluster.</param>
    /// <param name="reply">The reply to send if the request is rejected.</param>
    /// <returns>The request to run, or null if there is none.</returns>
    public static IWireMessage? Open(IWireMessage message, ClusterId localCluster, out IWireMessage? reply)
    {
        reply = null;
        if (message is ClientProtocol.GetRing) return message;
        if (message is not ClientProtocol.Addressed addressed)
        {
            if (IdOf(message) is { } bare)
                reply = new ClientProtocol.BadRequest(bare,
                    "The request names no cluster. Nothing was done. "
                    + "Send it in ClientProtocol.Addressed, with the cluster's id from the ring.");
            return null;
        }
        if (Read(addressed.Request) is not { } request)
        {
            reply = NotUnderstood(addressed.Request);
            return null;
        }
        if (IdOf(request) is not { } id) return null;
        if (addressed.Cluster == localCluster) return request;
        reply = new ClientProtocol.OtherCluster(id, localCluster);
        return null;
    }

    /// <summary>Returns the reply to a request that cannot be decoded, or null if its request id is unknown.</summary>
    public static ClientProtocol.BadRequest? NotUnderstood(ReadOnlyMemory<byte> request) =>
        WireCodec.RequestOf(request) is { IsNone: false } id
            ? new ClientProtocol.BadRequest(id,
                "This node cannot read the request: it is from a later release than the node, or damaged. "
                + "Nothing was done; upgrade all nodes to the client's release, or use a client of the nodes' release.")
            : null;

    /// <summary>Returns the id of a request, or null for any other message.</summary>
    public static RequestId? IdOf(IWireMessage message) => message switch
    {
        ClientProtocol.IClientRequest request => request.Request,
        ClientProtocol.ChangeBucket change => change.Request,
        AnnouncementProtocol.Watch watch => watch.Request,
        _ => null,
    };

    private static IWireMessage? Read(ReadOnlyMemory<byte> request)
    {
        try
        {
            return WireCodec.DecodeNumbered(request);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
