using Akka.Configuration;
using KvStore.Node;

namespace KvStore.Hosting;

/// <summary>Turns a node's options into settings. An option that is not set yields to the application's HOCON.</summary>
internal static class NodeOptionSettings
{
    /// <summary>The defaults that differ from a standalone node's. An unused port is 0, which conflicts with no other.</summary>
    private static readonly Dictionary<string, object?> DefaultValues = new()
    {
        ["storage.directory"] = KvStoreOptions.DefaultDirectory,
        ["cluster.initial-nodes"] = KvStoreOptions.DefaultInitialNodes,
        ["listeners.console.enabled"] = false,
        ["listeners.http.port"] = 0,
        ["listeners.resp.port"] = 0,
    };

    public static Config Defaults { get; } =
        OptionsHocon.ConfigOf("kv-store", DefaultValues.Select(setting => (setting.Key, setting.Value)));

    /// <summary>Returns the settings under <c>kv-store</c> to add above a configuration. Null leaves one unchanged.</summary>
    public static IEnumerable<(string Path, object? Value)> Of(KvStoreOptions options, Config config)
    {
        if (options.InitialNodesOption.Given is < 1)
            throw new ArgumentException("KvStoreOptions.InitialNodes must be at least 1.");
        return
        [
            WithDefault("storage.directory", options.DataDirectoryOption.Given),
            WithDefault("cluster.initial-nodes", options.InitialNodesOption.Given),
            WithDefault("listeners.console.enabled", On(options.ConsolePort is not null)),
            WithDefault("listeners.http.port", options.HttpPort), WithDefault("listeners.resp.port", options.RedisPort),
            ("listeners.dynamodb.enabled", On(options.DynamoDbPort is not null)),
            ("listeners.dynamodb.port", options.DynamoDbPort),
            Host("listeners.http", options.HttpPort), Host("listeners.resp", options.RedisPort),
            Host("listeners.dynamodb", options.DynamoDbPort),
            ("listeners.http.password", options.Password), ("listeners.resp.password", options.Password),
            ("cluster.join-automatically", options.JoinAutomaticallyOption.Given), ("cluster.replaces", options.Replaces),
            ("cluster.membership", options.AutomaticMembership ? "automatic" : null),
            ("cluster.sites", options.Sites is { Count: > 0 } sites ? sites : null),
            ("cluster.remove-after", options.RemoveAfter is { } wait ? $"{(long)wait.TotalMilliseconds}ms" : null),
            ("restore.plan", Text(options.RestorePlan)), ("restore.source", Text(options.RestoreSource)),
            ("cluster.insecure", On(options.Insecure)), ("listeners.insecure", On(options.Insecure)),
            ("storage.in-memory", On(options.InMemory)), ("node.rack", options.Rack),
            ("limits.memory-bytes", options.MemoryBytes), ("tls.certificate", Text(options.Tls?.Certificate)),
            ("tls.key", Text(options.Tls?.Key)), ("tls.ca", Text(options.Tls?.Authority)),
        ];

        (string, object?) WithDefault(string path, object? given) =>
            (path, given ?? (Own(config, path) is null ? DefaultValues[path] : null));

        // A port that only HOCON opens keeps the host of HOCON.
        (string, object?) Host(string section, int? port) =>
            ($"{section}.host", port is null ? null : options.ListenAddressOption.Given);
    }

    /// <summary>Returns the application's value of a setting, or null. It may have added the node's defaults itself.</summary>
    private static string? Own(Config config, string path)
    {
        var value = config.GetString($"kv-store.{path}");
        return Kv.HasDefaults(config) && value == Kv.DefaultConfig().GetString($"kv-store.{path}") ? null : value;
    }

    private static bool? On(bool flag) => flag ? true : null;

    private static string? Text(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
