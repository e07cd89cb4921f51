using Akka.Configuration;
using Akka.Remote.Hosting;
using KvStore.Node;
using KvStore.Ports.Settings;

namespace KvStore.Hosting;

/// <summary>Finds the option behind a setting, for the node's messages. Immutable.</summary>
/// <param name="given">The paths that the options have set.</param>
/// <param name="withOptions">The configuration just after the options were added.</param>
/// <param name="hidden">Finds the application's HOCON that has no effect.</param>
internal sealed class NodeOptionNames(IReadOnlySet<string> given, Config withOptions, IReadOnlyList<HiddenSettings> hidden)
{
    private static readonly Dictionary<string, string> Options = new()
    {
        ["kv-store.storage.directory"] = nameof(KvStoreOptions.DataDirectory),
        ["kv-store.storage.in-memory"] = nameof(KvStoreOptions.InMemory),
        ["kv-store.cluster.initial-nodes"] = nameof(KvStoreOptions.InitialNodes),
        ["kv-store.cluster.join-automatically"] = nameof(KvStoreOptions.JoinAutomatically),
        ["kv-store.cluster.membership"] = nameof(KvStoreOptions.AutomaticMembership),
        ["kv-store.cluster.remove-after"] = nameof(KvStoreOptions.RemoveAfter),
        ["kv-store.cluster.replaces"] = nameof(KvStoreOptions.Replaces),
        ["kv-store.cluster.sites"] = nameof(KvStoreOptions.Sites),
        ["kv-store.cluster.insecure"] = nameof(KvStoreOptions.Insecure),
        ["kv-store.restore.plan"] = nameof(KvStoreOptions.RestorePlan),
        ["kv-store.restore.source"] = nameof(KvStoreOptions.RestoreSource),
        ["kv-store.node.rack"] = nameof(KvStoreOptions.Rack),
        ["kv-store.limits.memory-bytes"] = nameof(KvStoreOptions.MemoryBytes),
        ["kv-store.listeners.insecure"] = nameof(KvStoreOptions.Insecure),
        ["kv-store.listeners.http.port"] = nameof(KvStoreOptions.HttpPort),
        ["kv-store.listeners.http.host"] = nameof(KvStoreOptions.ListenAddress),
        ["kv-store.listeners.http.password"] = nameof(KvStoreOptions.Password),
        ["kv-store.listeners.resp.port"] = nameof(KvStoreOptions.RedisPort),
        ["kv-store.listeners.resp.host"] = nameof(KvStoreOptions.ListenAddress),
        ["kv-store.listeners.resp.password"] = nameof(KvStoreOptions.Password),
        ["kv-store.listeners.dynamodb.port"] = nameof(KvStoreOptions.DynamoDbPort),
        ["kv-store.listeners.dynamodb.host"] = nameof(KvStoreOptions.ListenAddress),
        ["kv-store.tls.certificate"] = $"{nameof(KvStoreOptions.Tls)}.{nameof(KvStoreTlsOptions.Certificate)}",
        ["kv-store.tls.key"] = $"{nameof(KvStoreOptions.Tls)}.{nameof(KvStoreTlsOptions.Key)}",
        ["kv-store.tls.ca"] = $"{nameof(KvStoreOptions.Tls)}.{nameof(KvStoreTlsOptions.Authority)}",
        [$"{ConsoleSettings.Section}.port"] = nameof(KvStoreOptions.ConsolePort),
    };

    /// <summary>WithRemoting adds plain HOCON, so these are named whatever has set them.</summary>
    private static readonly Dictionary<string, string> RemotingOptions = new()
    {
        ["akka.remote.dot-netty.tcp.hostname"] = nameof(RemoteOptions.HostName),
        ["akka.remote.dot-netty.tcp.port"] = nameof(RemoteOptions.Port),
    };

    /// <summary>Returns null if a setting has no option, or if its value comes from the application's own HOCON.</summary>
    public string? OptionOf(Config effective, string path)
    {
        if (RemotingOptions.TryGetValue(path, out var remoting)) return $"{nameof(RemoteOptions)}.{remoting} (WithRemoting)";
        if (!Options.TryGetValue(path, out var option)) return null;
        if (hidden.Any(section => section.PathsIn(effective).Contains(path))) return null;
        var withoutHocon = given.Contains(path) ? withOptions : Kv.DefaultConfig();
        var isFromHocon = $"{effective.GetValue(path)}" != $"{withoutHocon.GetValue(path)}";
        return isFromHocon ? null : $"{nameof(KvStoreOptions)}.{option}";
    }
}
