using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>Keeps a write's waits and retries from using up its time to live. Pure.</summary>
internal static class RelativeExpiry
{
    /// <summary>Returns the request with a later expiry, if its client has given a duration.</summary>
    public static T Postponed<T>(T request, TimeSpan waited) where T : class, IWireMessage
    {
        IWireMessage postponed = request switch
        {
            ClientProtocol.Put { HasRelativeExpiry: true } put => put with { ExpiresAt = Later(put.ExpiresAt) },
            ClientProtocol.StrongKeyRequest { HasRelativeExpiry: true, Command: var write } strong =>
                strong with { Command = write with { ExpiresAt = Later(write.ExpiresAt) } },
            _ => request,
        };
        return (T)postponed;

        long Later(long time) => time + Math.Min((long)waited.TotalMilliseconds, long.MaxValue - time);
    }
}
