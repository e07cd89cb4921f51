using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using KvStore.Core.Gossip;

namespace KvStore.Ports.Settings;

/// <summary>
/// The address at which external clients reach a listener. <c>public-address</c> sets it to HOST or HOST:PORT when the address or
/// port is translated. The default is the bound address.
/// </summary>
/// <param name="Host">Null if not set.</param>
/// <param name="Port">Null for the bound port.</param>
internal sealed partial record PublicAddress(string? Host, int? Port)
{
    /// <summary>No public address is set.</summary>
    public static readonly PublicAddress None = new(null, null);

    public static bool TryParse(string text, [NotNullWhen(true)] out PublicAddress? address)
    {
        address = null;
        if (text.Length == 0) address = None;
        if (text.Length > NodeDescription.MaxAddressLength || Form().Match(text) is not { Success: true } match)
            return address is not null;
        var port = match.Groups[2].Success ? int.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture) : default(int?);
        if (port is null or (> 0 and <= IPEndPoint.MaxPort)) address = new PublicAddress(match.Groups[1].Value, port);
        return address is not null;
    }

    /// <summary>Returns the address that the node announces; empty if external clients cannot reach the listener.</summary>
    /// <param name="listener">The bound endpoint.</param>
    /// <param name="node">The node's host, as the other nodes know it.</param>
    public string Of(IPEndPoint listener, string node)
    {
        var port = Port ?? listener.Port;
        if (Host is not null) return $"{Host}:{port}";
        if (listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any))
            return IPAddress.TryParse(node, out var address) ? new IPEndPoint(address, port).ToString() : $"{node}:{port}";
        // A loopback listener is reachable only locally. Announce it only if the node itself is on loopback too.
        return IPAddress.IsLoopback(listener.Address) && !IsLoopback(node)
            ? "" : new IPEndPoint(listener.Address, port).ToString();
    }

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    [GeneratedRegex(@"^(\[[0-9a-fA-F:.]+\]|[^\s:/@\[\]]+)(?::(\d{1,5}))?\z")]
    private static partial Regex Form();
}
