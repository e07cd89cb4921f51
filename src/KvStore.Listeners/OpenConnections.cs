using Microsoft.AspNetCore.Connections;

namespace KvStore.Listeners;

/// <summary>
/// Limits one listener's connections, including those still in the TLS handshake. An excess connection is closed silently,
/// because no error can be sent before the handshake. Thread-safe.
/// </summary>
internal sealed class OpenConnections(int most)
{
    private int _open;

    public ConnectionDelegate Bound(ConnectionDelegate next) => async connection =>
    {
        try
        {
            if (Interlocked.Increment(ref _open) <= most) await next(connection);
            else connection.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    };
}
