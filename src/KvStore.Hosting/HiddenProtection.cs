using Akka.Configuration;
using KvStore.Listeners.Palettes;
using KvStore.Node;
using KvStore.Node.Settings;

namespace KvStore.Hosting;

/// <summary>
/// Finds security settings that have no effect. HOCON that is appended after <c>WithKvStore</c> ranks below the node's defaults.
/// A password in it would be ignored, and a port on loopback would then admit everyone without an error.
/// </summary>
internal static class HiddenProtection
{
    /// <summary>It also applies to .NET clients, which connect through remoting.</summary>
    private const string DefaultAccount = "kv-store.accounts.default";

    private const string BoundaryPath = "kv-store-hosting.above-defaults";

    private static readonly string[] PortSettings =
    [
        "kv-store.listeners.resp.password", "kv-store.listeners.http.password", $"{ConsoleListener.Section}.password",
        "kv-store.tls.certificate", "kv-store.tls.client-certificates", "kv-store.tls.client-ca",
    ];

    /// <summary>
    /// Follows the node's defaults. It identifies the layers that are appended later, even those with a copy of the defaults.
    /// </summary>
    public static Config Boundary { get; } = ConfigurationFactory.ParseString($"{BoundaryPath} = on");

    /// <summary>Throws a <see cref="SettingsException"/> that names each hidden setting, but not its value.</summary>
    public static void RequireNone(Config config, bool opensPorts)
    {
        string[] paths = opensPorts ? [DefaultAccount, .. PortSettings] : [DefaultAccount];
        List<string> mistakes = [.. paths.Where(path => IsHidden(config, path)).Select(Describe)];
        if (mistakes.Count > 0) throw new SettingsException(mistakes);
    }

    /// <summary>Returns whether the path is that of a port's security setting, and the defaults hide its value.</summary>
    public static bool Includes(Config config, string path) => PortSettings.Contains(path) && IsHidden(config, path);

    private static bool IsHidden(Config config, string path)
    {
        var byDefault = Kv.DefaultConfig().GetString(path, "");
        if (config.GetString(path, byDefault) != byDefault) return false;
        return LayersBelowDefaults(config).Any(layer => layer.GetString(path, byDefault) != byDefault);
    }

    private static IEnumerable<Config> LayersBelowDefaults(Config config)
    {
        for (var layer = config; layer is not null; layer = layer.Fallback)
            if (!Kv.HasDefaults(layer) || !layer.HasPath(BoundaryPath)) yield return layer;
    }

    private static string Describe(string path) =>
        $"{path} has no effect, because its HOCON was appended after WithKvStore and ranks below the node's defaults. "
        + "Add that HOCON before WithKvStore, or with HoconAddMode.Prepend";
}
