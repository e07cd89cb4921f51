using System.Net;
using KvStore.DynamoDb.Server;
using KvStore.Ports.Security;
using KvStore.Ports.Settings;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Slots;
using KvStore.Redis.Server.Sockets;
using KvStore.Transport;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KvStore.Listeners;

/// <summary>
/// Binds the listeners in Kestrel. If the node has a certificate, all of them use TLS 1.2 or 1.3; otherwise none does.
/// <para>Invariants: no client data reaches a handler before the TLS handshake completes; a handshake times out after ten
/// seconds; the number of open TLS connections is bounded.</para>
/// </summary>
internal static class ListenerBindings
{
    private const int HttpConnections = 10_000;

    /// <summary>Extra connections beyond the Redis client limit, so that rejected clients can receive an error.</summary>
    private const int Margin = 64;

    private static readonly byte[] TooManyForRedis =
        [.. "-ERR max number of clients reached; nothing was done, try another node\r\n"u8];

    private static readonly byte[] TooManyForHttp =
        [.. "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"u8];

    public static void Open(KestrelServerOptions kestrel, ListenerSettings listeners, ListenerTls? tls)
    {
        kestrel.ConfigureEndpointDefaults(listen => listen.Use(next => connection =>
        {
            if (connection.Features.Get<IConnectionSocketFeature>() is { } tcp)
                TcpKeepAlive.Apply(tcp.Socket, listeners.KeepAlive);
            return next(connection);
        }));
        if (listeners.OpensResp) kestrel.Listen(listeners.Resp.Endpoint, Redis);
        if (listeners.OpensHttp) kestrel.Listen(listeners.Http.Endpoint, Http);
        if (listeners.DynamoDb is { } tables) kestrel.Listen(tables.Endpoint, listen => Http(DynamoDbListener.Mark(listen)));
        if (listeners is not { OpensResp: true, Resp.Cluster: { } cluster }) return;
        var slots = kestrel.ApplicationServices.GetRequiredService<SlotDirectory>();
        kestrel.Listen(cluster, listen =>
        {
            listen.Use(next => connection =>
            {
                connection.Features.Set(slots);
                return next(connection);
            });
            Redis(listen);
        });

        void Http(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(LoopConnection.ForHttp);
            if (tls is not null) Secure(listen, tls, HttpConnections);
        }

        void Redis(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.None;
            if (tls is not null) Secure(listen, tls, listeners.Resp.MaxConnections + Margin);
            listen.UseConnectionHandler<RespConnectionHandler>();
        }
    }

    /// <summary>Registers the descriptor-limited listener factory. Kestrel uses the factory that was registered last.</summary>
    public static void SpareDescriptors(
        IServiceCollection services, ListenerSettings listeners, TlsSettings? tls, int openTables, EventLoop? loop = null)
    {
        services.AddSingleton<IConnectionListenerFactory>(provider => new DescriptorLimitedListeners(
            Sockets(ActivatorUtilities.CreateInstance<SocketTransportFactory>(provider)),
            FileDescriptors.OfThisProcess() with { OpenTables = openTables },
            endpoint => tls is not null ? default(ReadOnlyMemory<byte>) : IsRedis(endpoint) ? TooManyForRedis : TooManyForHttp,
            provider.GetRequiredService<ILogger<DescriptorLimitedListeners>>()));

        IConnectionListenerFactory Sockets(SocketTransportFactory kestrel) =>
            loop is null ? kestrel : new LoopListeners(loop, UsesLoop, kestrel);

        bool UsesLoop(EndPoint endpoint) => IsRedis(endpoint) || ReferenceEquals(endpoint, listeners.DynamoDb?.Endpoint);

        // By reference, because the ports of several listeners may be 0.
        bool IsRedis(EndPoint endpoint) =>
            ReferenceEquals(endpoint, listeners.Resp.Endpoint) || ReferenceEquals(endpoint, listeners.Resp.Cluster);
    }

    private static void Secure(ListenOptions listen, ListenerTls tls, int most)
    {
        listen.Use(new OpenConnections(most).Bound);
        tls.Secure(listen);
    }
}
