namespace KvStore.Node.Settings;

/// <summary>The names that settings had in earlier releases. A former name is still read, as the same setting. Pure.</summary>
internal static class RenamedSettings
{
    /// <summary>Settings and whole sections.</summary>
    public static IReadOnlyList<(string Former, string Current)> All { get; } =
    [
        ("kv-store.doors", "kv-store.listeners"),
        ("kv-store.node.max-level", "kv-store.node.max-cluster-version"),
        ("kv-store.storage.gather-bytes", "kv-store.storage.batch-bytes"),
        ("kv-store.links.gather", "kv-store.links.linger"),
        ("kv-store.links.greet-every", "kv-store.links.handshake-interval"),
        ("kv-store.hints.at-once", "kv-store.hints.in-flight-per-node"),
        ("kv-store.anti-entropy.at-once", "kv-store.anti-entropy.max-concurrent"),
        ("kv-store.anti-entropy.second-look", "kv-store.anti-entropy.recheck-after"),
        ("kv-store.anti-entropy.keeper-interval", "kv-store.anti-entropy.maintenance-interval"),
    ];

    /// <summary>Returns the former name of a setting, or null if it was never renamed.</summary>
    public static string? FormerNameOf(string path) =>
        All.Select(name => Replace(path, name.Current, name.Former)).FirstOrDefault(former => former is not null);

    /// <summary>Returns the current name of a setting that is given by either name.</summary>
    public static string CurrentNameOf(string path) =>
        All.Select(name => Replace(path, name.Former, name.Current)).FirstOrDefault(current => current is not null) ?? path;

    private static string? Replace(string path, string from, string to) =>
        path == from || path.StartsWith(from + ".", StringComparison.Ordinal) ? to + path[from.Length..] : null;
}
