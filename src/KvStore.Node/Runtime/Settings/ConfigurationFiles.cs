using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.DistributedData;

namespace KvStore.Node.Settings;

/// <summary>
/// Loads a node's configuration: its own file, which overrides the embedded hocon/reference.conf, which overrides Akka.NET's
/// defaults. A file may <c>include</c> others by a relative path.
/// </summary>
internal static class ConfigurationFiles
{
    /// <summary>Marks the configuration of a standalone node. It is not a setting for users.</summary>
    private const string Standalone = "kv-standalone";

    /// <summary>
    /// The defaults of a standalone node, whose actor system exists only for it and terminates when it stops. A program that
    /// embeds a node uses <c>Kv.DefaultConfig</c>.
    /// </summary>
    public static Config Reference { get; } = WithAkkaExtensions(
        ParseReference().WithFallback(ConfigurationFactory.ParseString($"{Standalone} = on")));

    /// <summary>Parses a string in the same way as a node's file.</summary>
    /// <exception cref="FormatException">The text is not valid HOCON.</exception>
    public static Config Parse(string text) => HoconReader.ReadText(text).ToConfig();

    /// <summary>Whether the configuration is based on <see cref="Reference"/>.</summary>
    internal static bool IsStandalone(Config config) => config.HasPath(Standalone);

    /// <summary>Returns a new copy of hocon/reference.conf.</summary>
    internal static Config ParseReference() =>
        ConfigurationFactory.FromResource("reference.conf", typeof(ConfigurationFiles).Assembly);

    /// <summary>
    /// Adds the defaults of the Akka.NET extensions that a node uses. They load these themselves only at first use, and until
    /// then a starting node cannot deserialize their messages from other nodes.
    /// </summary>
    internal static Config WithAkkaExtensions(Config config) =>
        config.WithFallback(ClusterSharding.DefaultConfig()).WithFallback(DistributedData.DefaultConfig())
            .WithFallback(DistributedPubSub.DefaultConfig()).WithFallback(ClusterClientReceptionist.DefaultConfig());

    /// <summary>Reads a file without applying any defaults.</summary>
    /// <exception cref="SettingsException">The file is missing or is not valid HOCON. The message gives the location.</exception>
    internal static HoconSettings Own(string file, Func<string, string?> variable)
    {
        if (Directory.Exists(file)) throw new SettingsException([$"{file}: is a folder. Give the file in it"]);
        try
        {
            return HoconReader.ReadFile(Path.GetFullPath(file), variable);
        }
        catch (FormatException problem)
        {
            throw new SettingsException([problem.Message]);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException([$"{file}: {problem.Message}"]);
        }
    }
}
