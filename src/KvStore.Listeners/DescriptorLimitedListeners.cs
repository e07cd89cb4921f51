using System.Net;
using KvStore.Ports.Runtime;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace KvStore.Listeners;

/// <summary>
/// A listener factory that rejects clients whose sockets would use a reserved descriptor (<see cref="FileDescriptors"/>). A
/// rejected client gets an error if its protocol allows, and is disconnected before the next connection is accepted.
/// </summary>
/// <param name="sockets">The underlying socket listener factory.</param>
/// <param name="descriptors">The process's descriptor limits.</param>
/// <param name="farewell">Returns the rejection message for an endpoint; empty if its protocol cannot send one yet.</param>
/// <param name="log">Receives a warning at most once a minute.</param>
internal sealed partial class DescriptorLimitedListeners(
    IConnectionListenerFactory sockets, FileDescriptors descriptors, Func<EndPoint, ReadOnlyMemory<byte>> farewell,
    ILogger<DescriptorLimitedListeners> log)
    : IConnectionListenerFactory
{
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private long _loggedAt;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(this, await sockets.BindAsync(endpoint, cancellationToken), farewell(endpoint));

    private bool IsSpared(ConnectionContext connection) =>
        connection.Features.Get<IConnectionSocketFeature>() is not { } feature
        || feature.Socket.Handle < descriptors.FirstReserved;

    private async ValueTask Refuse(ConnectionContext connection, ReadOnlyMemory<byte> words)
    {
        var time = ListenerRuntime.Machine.Time;
        var before = Interlocked.Read(ref _loggedAt);
        var isTimeToLog = before == 0 || time.GetElapsedTime(before) > Silence;
        if (isTimeToLog && Interlocked.CompareExchange(ref _loggedAt, time.GetTimestamp(), before) == before)
            LogRefusal(log, descriptors.FirstReserved, descriptors.Most);
        // Close gracefully, because an abort would discard the message.
        try
        {
            await connection.Transport.Output.WriteAsync(words);
        }
        catch (IOException)
        {
            // The client has already left.
        }
        await connection.DisposeAsync();
    }

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Clients are refused: {Taken} of the {Most} files and sockets that this process may have open are in use, "
            + "and the rest are reserved for the node. Connected clients are still served. "
            + "Close connections, or start the node with a higher limit (ulimit -n, LimitNOFILE).")]
    private static partial void LogRefusal(ILogger log, long taken, long most);

    private sealed class Listener(DescriptorLimitedListeners owner, IConnectionListener socket, ReadOnlyMemory<byte> words)
        : IConnectionListener
    {
        public EndPoint EndPoint => socket.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                var connection = await socket.AcceptAsync(cancellationToken);
                if (connection is null || owner.IsSpared(connection)) return connection;
                await owner.Refuse(connection, words);
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => socket.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => socket.DisposeAsync();
    }
}
