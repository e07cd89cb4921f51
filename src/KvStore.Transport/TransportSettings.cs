using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace KvStore.Transport;

/// <summary>
/// The settings in <c>akka.remote.dot-netty.tcp</c>, with the keys, units and defaults of Akka.NET's own transport. That
/// transport's thread pools and batching have no counterpart here, so their keys are ignored.
/// </summary>
internal sealed record TransportSettings
{
    private const string Section = "akka.remote.dot-netty.tcp";
    private const int LeastFrame = 32_000, GreatestFrame = 1 << 30;

    /// <summary>The host to listen on.</summary>
    public required string Hostname { get; init; }

    public required int Port { get; init; }

    /// <summary>
    /// Whether to listen from the start. If false, the port is only reserved until this system first connects through
    /// Akka.Remote, whose peer may need to connect back. Outbound <c>DirectConnection</c> connections need no listening port.
    /// </summary>
    public required bool ListensAtOnce { get; init; }

    /// <summary>The host advertised to peers, which may differ from the one listened on.</summary>
    public required string PublicHostname { get; init; }

    public required int? PublicPort { get; init; }

    /// <summary>Whether a name's IPv6 addresses come first.</summary>
    public required bool PrefersIpv6 { get; init; }

    /// <summary>Whether a host's addresses of the other IP family are ignored.</summary>
    public required bool OneFamily { get; init; }

    public required int Backlog { get; init; }

    public required int MaxFrameBytes { get; init; }

    /// <summary>The frame size limit: the largest payload plus Akka.Remote's envelope.</summary>
    public int GreatestPayload => MaxFrameBytes + 64;

    /// <summary>The number of queued bytes per connection above which writes are rejected.</summary>
    public required int HighWaterMark { get; init; }

    public required int SendBuffer { get; init; }

    public required int ReceiveBuffer { get; init; }

    public required bool NoDelay { get; init; }

    /// <summary>The idle time before TCP keepalive probes; zero for none.</summary>
    public required TimeSpan KeepAlive { get; init; }

    /// <summary>The timeout for connecting, including the TLS handshake.</summary>
    public required TimeSpan ConnectWithin { get; init; }

    /// <summary>The timeout for an inbound peer to identify itself.</summary>
    public required TimeSpan HandshakeTimeout { get; init; }

    /// <summary>The timeout for a closing connection to flush its queue and for the peer to close its side.</summary>
    public required TimeSpan FlushWithin { get; init; }

    /// <summary>The maximum number of concurrent inbound connections. Further ones are closed.</summary>
    public required int MaxCallers { get; init; }

    /// <summary>The maximum number of unidentified inbound connections. A further one evicts the oldest.</summary>
    public required int MaxPendingHandshakes { get; init; }

    /// <summary>The function of a <see cref="StreamFilterSetup"/>.</summary>
    public Func<Stream, Stream> Filter { get; init; } = stream => stream;

    /// <exception cref="ConfigurationException">A value cannot be used.</exception>
    public static TransportSettings Read(Config own, Config all)
    {
        Require(own.GetString("transport-protocol", "tcp") == "tcp", "transport-protocol", "must be 'tcp'");
        Require(own.GetString("byte-order", "little-endian") == "little-endian", "byte-order", "must be 'little-endian'");
        var frame = own.GetByteSize("maximum-frame-size") ?? 128_000;
        Require(
            frame is >= LeastFrame and <= GreatestFrame, "maximum-frame-size",
            $"must be {LeastFrame:N0} to {GreatestFrame:N0} bytes; it is {frame:N0}");
        var hostname = Text(own, "hostname") ?? IPAddress.Any.ToString();
        return new TransportSettings
        {
            Hostname = hostname,
            Port = own.GetInt("port", 2552),
            ListensAtOnce = own.GetBoolean("listen-at-once", true),
            PublicHostname = Text(own, "public-hostname") ?? hostname,
            PublicPort = own.GetInt("public-port") > 0 ? own.GetInt("public-port") : null,
            PrefersIpv6 = own.GetBoolean("dns-use-ipv6"),
            OneFamily = own.GetBoolean("enforce-ip-family"),
            Backlog = own.GetInt("backlog", 4096),
            MaxFrameBytes = (int)frame,
            HighWaterMark = Size(own, "write-buffer-high-water-mark", otherwise: 16 << 20),
            SendBuffer = SocketBuffer(own, "send-buffer-size"),
            ReceiveBuffer = SocketBuffer(own, "receive-buffer-size"),
            NoDelay = own.GetBoolean("tcp-nodelay", true),
            KeepAlive = own.GetBoolean("tcp-keepalive", true)
                ? all.GetTimeSpan(TcpKeepAlive.Setting, TcpKeepAlive.Default)
                : TimeSpan.Zero,
            ConnectWithin = own.GetTimeSpan("connection-timeout", TimeSpan.FromSeconds(15)),
            HandshakeTimeout = own.GetTimeSpan("greeting-timeout", TimeSpan.FromSeconds(15)),
            FlushWithin = all.GetTimeSpan("akka.remote.flush-wait-on-shutdown", TimeSpan.FromSeconds(2)),
            MaxCallers = own.GetInt("max-callers", 4096),
            MaxPendingHandshakes = own.GetInt("max-strangers", 256),
        };
    }

    /// <summary>Applies the socket options. Call it before using the socket.</summary>
    public void Apply(Socket socket)
    {
        socket.NoDelay = NoDelay;
        TcpKeepAlive.Apply(socket, KeepAlive);
        if (SendBuffer > 0) socket.SendBufferSize = SendBuffer;
        if (ReceiveBuffer > 0) socket.ReceiveBufferSize = ReceiveBuffer;
    }

    private static string? Text(Config config, string key) =>
        config.GetString(key) is { } text && !string.IsNullOrWhiteSpace(text) ? text : null;

    /// <summary>
    /// Treats Akka.NET's default as unset, so that the kernel sizes the buffer. TCP sends at most one buffer per round trip.
    /// </summary>
    private static int SocketBuffer(Config config, string key)
    {
        var size = Size(config, key, otherwise: 0);
        return size != 256_000 ? size : 0;
    }

    private static int Size(Config config, string key, int otherwise)
    {
        var size = config.GetByteSize(key);
        return size is > 0 and <= GreatestFrame ? (int)size : otherwise;
    }

    private static void Require(bool holds, string key, string rule)
    {
        if (!holds) throw new ConfigurationException($"{Section}.{key} {rule}. Remoting was not started.");
    }
}
