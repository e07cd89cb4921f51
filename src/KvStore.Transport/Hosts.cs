using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace KvStore.Transport;

/// <summary>From the names in settings and addresses to those of the network, and back.</summary>
internal static class Hosts
{
    /// <summary>All addresses of a name, those that are preferred first.</summary>
    /// <exception cref="SocketException">There is none.</exception>
    public static async Task<IReadOnlyList<IPAddress>> Resolve(string host, TransportSettings settings, CancellationToken token)
    {
        if (IPAddress.TryParse(host, out var address)) return [address];
        var family = settings.PrefersIpv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var found = (await NameLookup.Find(host, Dns.GetHostAddresses, token).ConfigureAwait(false))
            .Where(one => one.AddressFamily == family || !settings.OneFamily)
            .OrderBy(one => one.AddressFamily != family).ThenBy(IsOfTheLinkAlone).ToList();
        return found.Count > 0 ? found : throw new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>An address of an actor system, where IPv6 stands in brackets.</summary>
    public static Address AddressOf(string scheme, string system, string host, int port) =>
        new(scheme, system, IPAddress.TryParse(host, out var address) ? TextOf(address) : host, port);

    public static Address AddressOf(string scheme, string system, IPEndPoint endpoint) => new(scheme, system, TextOf(endpoint.Address), endpoint.Port);

    /// <summary>A host without its port, for who calls from a new one each time.</summary>
    public static string TextOf(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        return address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : address.ToString();
    }

    /// <summary>Where every address of a machine is listened on, its own loopback address leads there.</summary>
    public static IPAddress ToDial(IPAddress address) =>
        address.Equals(IPAddress.Any) ? IPAddress.Loopback : address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : address;

    /// <summary>A machine may have given itself such an address because nobody gave it one (169.254.0.0/16, fe80::/10): others come first.</summary>
    private static bool IsOfTheLinkAlone(IPAddress address) =>
        address.IsIPv6LinkLocal || (address.AddressFamily == AddressFamily.InterNetwork && address.GetAddressBytes() is [169, 254, ..]);
}
