using System.Net;

namespace KvStore.Cli.Certificates;

/// <summary>The rules for the hosts in a node certificate. A wildcard is the whole first label of a name (RFC 9525).</summary>
internal static class HostNames
{
    private const string Wildcard = "*.";

    public static bool IsValid(string host) =>
        IPAddress.TryParse(host, out _) || Uri.CheckHostName(DomainOf(host) ?? host) == UriHostNameType.Dns;

    /// <summary>Whether the host is a wildcard before a single label, which OpenSSL never matches.</summary>
    public static bool IsTooBroad(string host) =>
        DomainOf(host) is { } domain && !domain.TrimEnd('.').Contains('.', StringComparison.Ordinal);

    /// <summary>Returns the name after a wildcard, or null if there is no wildcard.</summary>
    private static string? DomainOf(string host) =>
        host.StartsWith(Wildcard, StringComparison.Ordinal) ? host[Wildcard.Length..] : null;
}
