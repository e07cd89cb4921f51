using System.Globalization;
using System.Net;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Settings;
using KvStore.Transport;

namespace KvStore.Ports.Settings;

/// <summary>
/// Section <c>kv-store.listeners</c>: the listeners for clients.
/// <para>Invariants: (1) a listener that is not on loopback has TLS and authentication, unless the operator has opted out;
/// (2) once any listener has a password, none admits a client that does not log in.</para>
/// </summary>
/// <param name="Resp">The Redis listener.</param>
/// <param name="Http">The HTTP listener.</param>
/// <param name="Console">The console's endpoint; null if the console is disabled.</param>
internal sealed record ListenerSettings(RespListenerSettings Resp, HttpListenerSettings Http, IPEndPoint? Console)
{
    private const string Section = "kv-store.listeners", Escape = $"{Section}.insecure";

    /// <summary>Whether the Redis ports are opened. Only an embedded node can do without them.</summary>
    public bool OpensResp { get; init; } = true;

    /// <summary>Whether the HTTP port is opened.</summary>
    public bool OpensHttp { get; init; } = true;

    /// <summary>The DynamoDB listener; null if it is disabled.</summary>
    public DynamoDbListenerSettings? DynamoDb { get; init; }

    /// <summary>The remoting port's external address.</summary>
    public PublicAddress RemotingPublic { get; init; } = PublicAddress.None;

    /// <summary>Whether console clients on other machines need TLS and a password.</summary>
    public bool ProtectsConsole { get; init; }

    /// <summary>Whether any listener has a password.</summary>
    public bool HasPassword { get; private init; }

    /// <summary>Whether the console admits no client that does not log in, even from this machine.</summary>
    public bool ConsoleNeedsLogin { get; private init; }

    /// <summary>The idle time before TCP keepalive probes; zero for none.</summary>
    public TimeSpan KeepAlive { get; init; } = TcpKeepAlive.Default;

    /// <summary>Descriptions of the unprotected listeners that the operator has allowed outside loopback.</summary>
    public IReadOnlyList<string> Exposed { get; private init; } = [];

    /// <summary>Reads the settings and records errors in the reader. The result is valid only if there are none.</summary>
    public static ListenerSettings Read(SettingsReader reader)
    {
        const string respListener = $"{Section}.resp", httpApi = $"{Section}.http", tables = DynamoDbListenerSettings.Section;
        var resp = new RespListenerSettings(
            Endpoint(reader, respListener), reader.Int($"{respListener}.max-connections", 1, 1_000_000),
            reader.Password($"{respListener}.password"))
        {
            Public = Public(reader, respListener),
            Bucket = Bucket(reader, $"{respListener}.bucket"),
            MaySetMaxMemory = reader.Flag($"{respListener}.config-set-maxmemory"),
            SentinelName = SentinelName(reader, $"{respListener}.sentinel-name"),
        };
        resp = WithClusterPort(reader, resp);
        var http = new HttpListenerSettings(Endpoint(reader, httpApi), reader.Password($"{httpApi}.password"))
        {
            Public = Public(reader, httpApi),
        };
        var isInsecure = reader.Flag(Escape);
        var hasConsole = reader.Flag($"{Section}.console.enabled");
        var hasPassword = resp.Password.Length + http.Password.Length > 0 || (hasConsole && ConsoleSettings.HasPassword(reader));
        var dynamoDb = ReadDynamoDb(reader, hasPassword, isInsecure);
        List<(string Section, IPEndPoint Endpoint, string? UnsetSecret)> listeners =
        [
            (respListener, resp.Endpoint, resp.Password.Length == 0 ? $"{respListener}.password" : null),
            (httpApi, http.Endpoint, http.Password.Length == 0 ? $"{httpApi}.password" : null),
        ];
        if (dynamoDb is not null)
            listeners.Add((tables, dynamoDb.Endpoint, dynamoDb.AdmitsAnonymous ? $"{httpApi}.password" : null));
        var exposed = new List<string>();
        foreach (var (section, endpoint, unsetSecret) in listeners)
        {
            // Another port's password closes this one too, so the warning must not call it open.
            var missing = Missing(reader, isInsecure && hasPassword ? null : unsetSecret);
            if (IPAddress.IsLoopback(endpoint.Address) || missing.Length == 0) continue;
            if (isInsecure) exposed.Add($"{section} ({endpoint}): {missing}");
            else
                reader.Mistake($"{section}.host",
                    $"{endpoint.Address} is not loopback, and this port has {missing}. Set that, or use 127.0.0.1 or ::1. "
                    + $"If a firewall or a private network keeps others out, you can set {Escape} = on");
        }
        var console = hasConsole ? Endpoint(reader, ConsoleSettings.Section) : null;
        var isConsoleOutside = console is not null && !IPAddress.IsLoopback(console.Address);
        if (isConsoleOutside && isInsecure) exposed.Add($"{ConsoleSettings.Section} ({console}): no TLS is required");
        else if (isConsoleOutside) CheckConsole(reader, console!.Address, resp.Password);
        List<(string, IPEndPoint)> ports = [.. listeners.Select(listener => ($"{listener.Section}.port", listener.Endpoint))];
        if (resp.Cluster is { } cluster) ports.Add(($"{respListener}.cluster.port", cluster));
        CheckPorts(reader, ports);
        var keepAlive = reader.Duration(TcpKeepAlive.Setting, TimeSpan.Zero, TcpKeepAlive.Max);
        var protectsConsole = isConsoleOutside && !isInsecure;
        return new ListenerSettings(resp, http, console)
        {
            DynamoDb = dynamoDb,
            Exposed = exposed,
            KeepAlive = keepAlive,
            RemotingPublic = Public(reader, $"{Section}.remoting"),
            ProtectsConsole = protectsConsole,
            HasPassword = hasPassword,
            // The console checks no client certificates, so it would be a way around them.
            ConsoleNeedsLogin = hasPassword || protectsConsole || TlsSettings.AsksClientsIn(reader),
        };
    }

    public LoginPort RespLogin() => LoginAt("redis", $"{Section}.resp", Resp.Password, HasPassword);

    public LoginPort HttpLogin() => LoginAt("http", $"{Section}.http", Http.Password, HasPassword);

    public LoginPort ConsoleLogin(string password) => LoginAt("console", ConsoleSettings.Section, password, ConsoleNeedsLogin);

    private static LoginPort LoginAt(string name, string section, string password, bool needsLogin) =>
        new(name, password, admitsAnonymous: !needsLogin)
        {
            Advice = needsLogin && password.Length == 0
                ? "This port has no password of its own, but requires a login because another port does. "
                    + $"Log in with an account, or set {section}.password and restart the node."
                : null,
        };

    /// <summary>Rejects a console outside loopback that lacks TLS or a password. It checks no client certificates.</summary>
    private static void CheckConsole(SettingsReader reader, IPAddress address, string redisPassword)
    {
        var hasPassword = redisPassword.Length > 0 || reader.Password($"{ConsoleSettings.Section}.password").Length > 0;
        var needsLogin = hasPassword || NodeSettings.ReadDefaultAccount(reader) == DefaultAccountMode.Off;
        var missing = !ConsoleSettings.HasTls ? "no TLS in a build with the packages of Petabridge.Cmd"
            : !TlsSettings.IsWanted(reader) ? "no TLS (kv-store.tls.certificate, key and ca)"
            : !needsLogin ? $"no password ({ConsoleSettings.Section}.password, or kv-store.accounts.default = off)"
            : null;
        if (missing is null) return;
        reader.Mistake($"{ConsoleSettings.Section}.host",
            $"{address} is not loopback, and the console has {missing}. Change that, or use 127.0.0.1 or ::1. "
            + $"If a firewall or a private network keeps others out, you can set {Escape} = on");
    }

    /// <summary>
    /// Returns null if the port is disabled. It has no password of its own, so it admits <c>default</c> only where the other
    /// ports would do so without one.
    /// </summary>
    private static DynamoDbListenerSettings? ReadDynamoDb(SettingsReader reader, bool hasPassword, bool isInsecure)
    {
        const string section = DynamoDbListenerSettings.Section;
        var endpoint = Endpoint(reader, section);
        var mayBeOpen = IPAddress.IsLoopback(endpoint.Address) || isInsecure || TlsSettings.AsksClientsIn(reader);
        var settings = new DynamoDbListenerSettings(
            endpoint, Public(reader, section), reader.Flag($"{section}.wait-for-indexes"), mayBeOpen && !hasPassword)
        {
            EchoesProtection = reader.Flag($"{section}.accept-encryption-and-recovery"),
            Origins = AllowedOrigins.Read(reader, $"{section}.allowed-origins"),
        };
        return reader.Flag($"{section}.enabled") ? settings : null;
    }

    /// <summary>
    /// Adds the cluster port, which shares the Redis port's host, password and TLS, and so needs no security check.
    /// </summary>
    private static RespListenerSettings WithClusterPort(SettingsReader reader, RespListenerSettings resp)
    {
        const string section = $"{Section}.resp.cluster";
        var port = reader.Int($"{section}.port", 0, IPEndPoint.MaxPort);
        var outside = Public(reader, section);
        return reader.Flag($"{section}.enabled")
            ? resp with
            {
                Cluster = new IPEndPoint(resp.Endpoint.Address, port),
                ClusterPublic = outside with { Host = outside.Host ?? resp.Public.Host },
            }
            : resp;
    }

    /// <summary>Rejects conflicting endpoints. The console is not checked: after a conflict, the node runs without it.</summary>
    private static void CheckPorts(SettingsReader reader, List<(string Path, IPEndPoint At)> listeners)
    {
        const string remoting = "akka.remote.dot-netty.tcp";
        foreach (var (place, (path, listener)) in listeners.Index())
        {
            foreach (var other in listeners.Take(place)
                .Where(other => reader.AreGood(other.Path, path) && Meet(other.At, listener)))
                reader.Mistake(path, $"{listener.Port} is also {other.Path}. Give each its own port");
        }
        if (!ushort.TryParse(
            reader.OfTheRuntime($"{remoting}.port"), NumberStyles.None, CultureInfo.InvariantCulture, out var port))
            return;
        // Other host names are resolved only when remoting starts.
        var host = reader.OfTheRuntime($"{remoting}.hostname") is { Length: > 0 } given ? given : "0.0.0.0";
        if (!IPAddress.TryParse(host == "localhost" ? "127.0.0.1" : host, out var address)) return;
        var nodes = new IPEndPoint(address, port);
        foreach (var (path, listener) in listeners)
            if (reader.AreGood(path) && Meet(listener, nodes))
                reader.Mistake(path, $"{port} is also {remoting}.port. Give each its own port");
    }

    private static bool Meet(IPEndPoint one, IPEndPoint other) =>
        one.Port != 0 && one.Port == other.Port
        && (one.Address.Equals(other.Address) || IsEvery(one.Address) || IsEvery(other.Address));

    private static bool IsEvery(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>
    /// Describes the protection that a listener lacks for use outside loopback, and the settings for it; empty if none.
    /// </summary>
    private static string Missing(SettingsReader reader, string? unsetSecret)
    {
        var missing = new List<string>();
        if (!TlsSettings.IsWanted(reader)) missing.Add("no TLS (kv-store.tls.certificate, key and ca)");
        if (unsetSecret is not null && !TlsSettings.AsksClientsIn(reader)
            && NodeSettings.ReadDefaultAccount(reader) != DefaultAccountMode.Off)
            missing.Add(
                $"no authentication ({unsetSecret}, or kv-store.tls.client-certificates = required, "
                + "or kv-store.accounts.default = off)");
        return string.Join(" and ", missing);
    }

    private static BucketName Bucket(SettingsReader reader, string path)
    {
        if (BucketName.TryCreate(reader.Text(path), out var bucket, out var wrong)) return bucket;
        if (reader.AreGood(path)) reader.Mistake(path, wrong.TrimEnd('.'));
        return BucketName.Default;
    }

    private static string SentinelName(SettingsReader reader, string path)
    {
        var name = reader.Text(path);
        if (name.Length > 64 || name.Any(letter => letter is <= ' ' or > '~'))
            reader.Mistake(path, $"'{name}' is not a name of at most 64 ASCII characters without spaces");
        return name;
    }

    private static PublicAddress Public(SettingsReader reader, string section)
    {
        var text = reader.Text($"{section}.public-address");
        if (PublicAddress.TryParse(text, out var address)) return address;
        reader.Mistake(
            $"{section}.public-address",
            $"'{text}' is not of the form HOST or HOST:PORT, as clients reach this port from outside");
        return PublicAddress.None;
    }

    private static IPEndPoint Endpoint(SettingsReader reader, string section)
    {
        var host = reader.Text($"{section}.host");
        var port = reader.Int($"{section}.port", 0, IPEndPoint.MaxPort);
        if (!IPAddress.TryParse(host, out var address)) reader.Mistake($"{section}.host", $"'{host}' is not an IP address");
        return new IPEndPoint(address ?? IPAddress.Loopback, port);
    }
}

/// <summary>Section <c>kv-store.listeners.resp</c>.</summary>
internal sealed record RespListenerSettings(IPEndPoint Endpoint, int MaxConnections, string Password)
{
    /// <summary>The endpoint for Redis Cluster clients; null if the cluster port is disabled.</summary>
    public IPEndPoint? Cluster { get; init; }

    /// <summary>The cluster port's external address.</summary>
    public PublicAddress ClusterPublic { get; init; } = PublicAddress.None;

    /// <summary>The initial bucket of each connection.</summary>
    public BucketName Bucket { get; init; } = BucketName.Default;

    /// <summary>The master's name for Sentinel clients; empty if discovery is off.</summary>
    public string SentinelName { get; init; } = "";

    /// <summary>Whether CONFIG SET may change a bucket's size limit.</summary>
    public bool MaySetMaxMemory { get; init; }

    /// <summary>The Redis port's external address.</summary>
    public PublicAddress Public { get; init; } = PublicAddress.None;
}

/// <summary>Section <c>kv-store.listeners.http</c>.</summary>
internal sealed record HttpListenerSettings(IPEndPoint Endpoint, string Password)
{
    /// <summary>The HTTP port's external address.</summary>
    public PublicAddress Public { get; init; } = PublicAddress.None;
}
