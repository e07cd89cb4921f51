using System.Globalization;
using System.Net;

namespace KvStore.Node.Settings;

/// <summary>
/// The validated remoting settings (<c>akka.remote.dot-netty.tcp</c>). Without certificates any peer can act as a node, so the
/// port must be on loopback, require certificates, or be explicitly declared insecure.
/// </summary>
/// <param name="IsExposed">Whether the port accepts unauthenticated connections from other machines, as the operator has
/// allowed.</param>
internal sealed record RemotingSettings(bool IsExposed)
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Escape = "kv-store.cluster.insecure";

    /// <summary>The port settings, which are validated here.</summary>
    internal static IReadOnlyList<string> Ports { get; } = [$"{Tcp}.port", $"{Tcp}.public-port"];

    internal static RemotingSettings Read(SettingsReader reader)
    {
        foreach (var path in Ports)
            if (reader.OfTheRuntime(path) is { } port
                && !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                reader.Mistake(path, $"'{port}' is not a port from 0 to 65535{Advice(port)}");
        var insecure = reader.Flag(Escape);
        var isOpen = Listens(reader) && !AsksForCertificates(reader);
        var host = reader.OfTheRuntime($"{Tcp}.hostname") ?? "";
        if (!isOpen || IsLoopback(host)) return new RemotingSettings(false);
        if (!insecure)
            reader.Mistake($"{Tcp}.hostname",
                $"'{host}' is not loopback, and there is no TLS, so anyone who reaches this port is trusted as a node. "
                + $"Use 127.0.0.1, or set kv-store.tls (inside another program {Tcp}.enable-ssl = on). "
                + $"If a firewall or a private network keeps others out, you can set {Escape} = on");
        return new RemotingSettings(true);
    }

    internal static bool AdvertisesWildcard(SettingsReader reader) =>
        (reader.OfTheRuntime($"{Tcp}.public-hostname") is { Length: > 0 } name ? name : reader.OfTheRuntime($"{Tcp}.hostname"))
        is null or "" or "0.0.0.0" or "::" or "[::]";

    /// <summary>Explains a value that the container platform set, because the user would not know its origin.</summary>
    private static string Advice(string port) => port.Contains("://", StringComparison.Ordinal)
        ? ". Kubernetes and Docker set this variable for a service called 'cluster'. "
            + "Unset it (in a pod: enableServiceLinks: false)"
        : "";

    private static bool Listens(SettingsReader reader) => reader.OfTheRuntime("akka.actor.provider") is { } provider
        && provider != "local" && !provider.Contains("LocalActorRefProvider", StringComparison.Ordinal);

    private static bool AsksForCertificates(SettingsReader reader) => IsOn(reader.OfTheRuntime($"{Tcp}.enable-ssl"))
        && IsOn(reader.OfTheRuntime($"{Tcp}.ssl.require-mutual-authentication") ?? "on")
        && !IsOn(reader.OfTheRuntime($"{Tcp}.ssl.suppress-validation"));

    /// <summary>An empty host means the machine's host name, so it is not loopback.</summary>
    private static bool IsLoopback(string host) => host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsOn(string? flag) => flag is "on" or "true" or "yes";
}
