using Akka.Configuration;
using Akka.Configuration.Hocon;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Embedding;

/// <summary>
/// The defaults of a node in another program's actor system: the part of hocon/reference.conf that the node cannot work without.
/// The rest of that file tunes Akka.NET for a standalone node, and would change how the program's own cluster behaves.
/// </summary>
internal static class EmbeddedConfiguration
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>Settings and whole sections. docs/clients/embedding.md gives the reason for each.</summary>
    private static readonly string[] Required =
    [
        KnownSettings.Section,
        "akka.actor.provider", "akka.actor.serializers", "akka.actor.serialization-bindings",
        "akka.actor.serialization-identifiers", "akka.persistence.journal.kv", "akka.persistence.snapshot-store.kv",
        $"{Tcp}.transport-class", $"{Tcp}.hostname", $"{Tcp}.port", $"{Tcp}.maximum-frame-size",
        "akka.remote.adapters.kv-guard", $"{Tcp}.applied-adapters",
        "akka.remote.retry-gate-closed-for", "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout",
    ];

    public static Config Defaults { get; } = Create();

    private static Config Create()
    {
        var reference = ConfigurationFiles.ParseReference();
        KeepRequired(reference.Root.GetObject(), "");
        return ConfigurationFactory.ParseString(
            $"akka.cluster.downing-provider-class = \"{typeof(EmbeddedDowning).FullName}, KvStore.Node\"")
            .WithFallback(ConfigurationFiles.WithAkkaExtensions(reference));
    }

    private static void KeepRequired(HoconObject section, string prefix)
    {
        foreach (var (key, value) in section.Items.ToList())
        {
            var path = prefix + key;
            if (Required.Any(required => required.StartsWith(path + ".", StringComparison.Ordinal)))
                KeepRequired(value.GetObject(), path + ".");
            else if (!Required.Contains(path)) section.Items.Remove(key);
        }
    }
}
