using Akka.Configuration;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace KvStore.TestSupport.InProcess;

/// <summary>A node's listeners, opened by the same code as in the server.</summary>
internal static class TestListeners
{
    /// <summary>Opens the Redis and HTTP ports on free ports of loopback, and whatever the settings add.</summary>
    public static Task<WebApplication> Open(KvNode node, string settings = "") =>
        Open(node, Parse($"kv-store.listeners {{ resp.port = 0, http.port = 0, console.enabled = off }}\n{settings}"), tls: null);

    public static Task<WebApplication> Open(KvNode node, ListenerSettings settings, TlsSettings? tls)
    {
        var log = NodeLog.Current;
        return new ListenerHost(node, settings, tls)
        {
            Configure = builder => builder.Logging.AddProvider(new LineLogger(log.Add)),
        }.Start();
    }

    /// <summary>Returns the port of an enabled listener. Their order is Redis, HTTP, DynamoDB, Redis Cluster.</summary>
    public static int PortOf(WebApplication listeners, int index) => new Uri(listeners.Urls.ElementAt(index)).Port;

    /// <summary>Like <see cref="Read"/>, for settings over the defaults.</summary>
    public static ListenerSettings Parse(string settings) =>
        Read(ConfigurationFiles.Parse(settings).WithFallback(ConfigurationFiles.Reference));

    /// <summary>Reads only the listeners' settings, and throws if they are invalid.</summary>
    public static ListenerSettings Read(Config config)
    {
        var reader = new SettingsReader(config);
        var settings = ListenerSettings.Read(reader);
        reader.ThrowIfAny();
        return settings;
    }
}
