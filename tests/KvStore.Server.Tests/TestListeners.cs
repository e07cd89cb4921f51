using Akka.Configuration;
using KvStore.Listeners.Settings;
using KvStore.Node.Settings;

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
