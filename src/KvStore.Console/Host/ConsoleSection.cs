using Akka.Configuration;

namespace Petabridge.Cmd.Host;

/// <summary>
/// Chooses the section of the console's settings. It is <c>petabridge.cmd</c>, unless the application also has the Petabridge.Cmd
/// host, which reads that section: the two would then bind the same port. Thread-safe.
/// </summary>
internal static class ConsoleSection
{
    /// <summary>The section of a console that is alone in its application.</summary>
    public const string Usual = "petabridge.cmd";

    private const string BesidePetabridge = "kv-console";

    /// <summary>Petabridge.Cmd listens on 9110 by default.</summary>
    private const int PortBesidePetabridge = 9111;

    /// <summary>The path of the section.</summary>
    public static string Name { get; } = HasOtherHost() ? BesidePetabridge : Usual;

    /// <summary>Moves default settings from <see cref="Usual"/> to <see cref="Name"/>, and drops all other sections.</summary>
    public static Config DefaultsFrom(Config defaults)
    {
        var settings = defaults.GetConfig(Usual).Root.GetObject().Items;
        var lines = settings.Select(setting => $"{Name}.{setting.Key} = \"{setting.Value.GetString()}\"");
        if (Name == BesidePetabridge) lines = lines.Append($"{Name}.port = {PortBesidePetabridge}");
        return ConfigurationFactory.ParseString(string.Join('\n', lines));
    }

    /// <summary>
    /// Returns the password, or an empty string. One in <see cref="Usual"/> still counts beside Petabridge.Cmd, so that adding
    /// that package does not leave the console open.
    /// </summary>
    public static string PasswordIn(Config config)
    {
        var own = config.GetString($"{Name}.password");
        return string.IsNullOrEmpty(own) ? config.GetString($"{Usual}.password") ?? "" : own;
    }

#if PETABRIDGE_CMD_PACKAGES
    private static bool HasOtherHost() => false;
#else
    private static bool HasOtherHost() => Type.GetType("Petabridge.Cmd.Host.PetabridgeCmd, Petabridge.Cmd.Host") is not null;
#endif
}
