using KvStore.Node.Settings;
using Petabridge.Cmd.Host;

namespace KvStore.Ports.Settings;

/// <summary>What the validation of the ports' settings needs to know about the console. Thread-safe.</summary>
internal static class ConsoleSettings
{
    /// <summary>The path of the console's settings.</summary>
    public static string Section => ConsoleSection.Name;

#if PETABRIDGE_CMD_PACKAGES
    public static bool HasTls => false;
#else
    public static bool HasTls => true;
#endif

    /// <summary>Whether the console has a password of its own, in either of the sections that it reads.</summary>
    public static bool HasPassword(SettingsReader reader) =>
        !string.IsNullOrEmpty(reader.OfTheRuntime($"{Section}.password"))
        || !string.IsNullOrEmpty(reader.OfTheRuntime($"{ConsoleSection.Usual}.password"));
}
