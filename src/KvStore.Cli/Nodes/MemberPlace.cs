namespace KvStore.Cli.Nodes;

/// <summary>Locates a member's HTTP port for a client that has reached the cluster at another address.</summary>
internal static class MemberPlace
{
    /// <summary>Returns HOST:PORT, or null if the member advertises no valid address.</summary>
    /// <param name="advertised">The HTTP address that the member advertises.</param>
    /// <param name="remoting">The member's remoting address.</param>
    /// <param name="entry">The HTTP address at which the client has reached the cluster.</param>
    public static string? Of(string? advertised, string? remoting, string entry)
    {
        if (UriOf(advertised) is not { } http) return null;
        // Containers advertise the ports of their host, which another container cannot reach. They all use one port inside.
        return http.IsLoopback && UriOf(entry) is { IsLoopback: false } first && UriOf(remoting) is { IsLoopback: false } host
            ? $"{host.Host}:{first.Port}"
            : advertised;
    }

    private static Uri? UriOf(string? place) => Uri.TryCreate($"http://{place}", UriKind.Absolute, out var uri) ? uri : null;
}
