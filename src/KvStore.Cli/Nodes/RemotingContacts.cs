using System.Net.Sockets;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Nodes;

/// <summary>Finds the remoting ports of a cluster from the status of one node, also from outside the nodes' network.</summary>
internal static class RemotingContacts
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the contact points for the .NET client.</summary>
    /// <param name="status">The node's status.</param>
    /// <param name="entry">The HTTP address at which the command has reached the node.</param>
    /// <param name="accepts">Returns whether a HOST:PORT accepts connections.</param>
    public static async Task<IReadOnlyList<string>> Of(NodeStatus status, string entry, Func<Uri, Task<bool>> accepts)
    {
        var own = status.Address;
        var system = own[..(own.IndexOf('@', StringComparison.Ordinal) + 1)];
        List<string> places = [own[system.Length..]];
        if (await FromOutside(places[0], status.PublicAddress, entry, accepts) is { } outside) places.Insert(0, outside);
        places.AddRange(status.Members.Where(member => member.Reachable).Select(member => member.Address));
        return [.. places.Distinct().Select(place => system + place)];
    }

    public static async Task<bool> Accepts(Uri place, CancellationToken cancelled)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(place.DnsSafeHost, place.Port, cancelled).AsTask().WaitAsync(ProbeTimeout, cancelled);
            return true;
        }
        catch (Exception problem) when (problem is SocketException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Returns another address of the node's remoting port, or null if the advertised one should do.</summary>
    private static async Task<string?> FromOutside(string own, string? published, string entry, Func<Uri, Task<bool>> accepts)
    {
        if (UriOf(own) is not { } advertised || UriOf(entry) is not { } http) return null;

        // A container publishes its ports on the loopback address of its host, which another machine cannot reach.
        if (UriOf(published) is { } outside && (http.IsLoopback || !outside.IsLoopback)) return published;
        if (advertised.Host == http.Host || await accepts(advertised)) return null;

        // A tunnel or a load balancer usually forwards both ports on one host.
        return $"{http.Host}:{advertised.Port}";
    }

    private static Uri? UriOf(string? place) => Uri.TryCreate($"http://{place}", UriKind.Absolute, out var uri) ? uri : null;
}
