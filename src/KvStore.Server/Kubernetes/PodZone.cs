using Akka.Configuration;
using KvStore.Node.Settings;

namespace KvStore.Server.Kubernetes;

/// <summary>Makes the zone of a node's pod its rack.</summary>
internal static class PodZone
{
    private const string RackPath = "kv-store.node.rack";

    /// <summary>Returns the setting of the rack, or nothing if there is no zone label or the rack is already set.</summary>
    /// <param name="api">The Kubernetes API.</param>
    /// <param name="configuration">The node's settings.</param>
    /// <param name="podFolder">
    /// A folder that lasts as long as the pod. The zone is kept there, so that a container can restart while the API is down.
    /// </param>
    /// <exception cref="SettingsException">The zone is unknown. A node that joined without it could never get a rack.</exception>
    public static async Task<Config> AsRack(KubernetesApi api, Config configuration, string podFolder)
    {
        if (api.Settings.ZoneLabel.Length == 0 || configuration.GetString(RackPath).Length > 0) return Config.Empty;
        var file = Path.Combine(podFolder, "kv-zone");
        var zone = File.Exists(file) ? await File.ReadAllTextAsync(file) : "";
        if (zone.Length == 0)
        {
            zone = await Read(api);
            await Keep(file, zone);
        }
        return ConfigurationFactory.ParseString($"{RackPath} = {EnvironmentSettings.Quoted(zone)}");
    }

    private static async Task<string> Read(KubernetesApi api)
    {
        try
        {
            return await api.ReadZone();
        }
        catch (KubernetesException failure)
        {
            throw new SettingsException(
                [$"{KubernetesSettings.ZoneLabelPath}: the zone of this pod is unknown, because {failure.Message}. "
                    + "The pod's service account must be allowed to get pods and nodes, and the node must have the label"]);
        }
    }

    private static async Task Keep(string file, string zone)
    {
        try
        {
            await File.WriteAllTextAsync(file, zone);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Without a writable folder, the next start asks the API again.
        }
    }
}
