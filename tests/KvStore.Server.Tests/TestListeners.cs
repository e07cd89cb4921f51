using Akka.Configuration;
using KvStore.Node.Settings;
using KvStore.Listeners.Settings;

namespace KvStore.Server.Tests;

internal static class TestListeners
{
    /// <summary>Reads only the listeners' settings, and throws if they are invalid.</summary>
    public static ListenerSettings Read(Config config)
    {
        var reader = new SettingsReader(config);
        var settings = ListenerSettings.Read(reader);
        reader.ThrowIfAny();
        return settings;
    }
}
