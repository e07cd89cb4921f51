using System.Text.RegularExpressions;
using KvStore.Core.Termination;
using KvStore.Node.Settings;

namespace KvStore.Server.Kubernetes;

/// <summary>Section <c>kv-store.kubernetes</c>, for a node that runs in a StatefulSet.</summary>
/// <param name="StatefulSet">The name of the StatefulSet.</param>
/// <param name="Ordinal">The ordinal of this node's pod.</param>
/// <param name="ZoneLabel">The label of the Kubernetes node that names this node's rack, or empty.</param>
internal sealed partial record KubernetesSettings(string StatefulSet, int Ordinal, string ZoneLabel)
{
    public const string StatefulSetPath = "kv-store.kubernetes.stateful-set";
    public const string ZoneLabelPath = "kv-store.kubernetes.zone-label";

    public string Pod => $"{StatefulSet}-{Ordinal}";

    /// <summary>Returns null if the node is not in a StatefulSet. Records errors in the reader.</summary>
    /// <param name="reader">The node's settings.</param>
    /// <param name="hostName">The machine's name. Kubernetes sets it to the pod's name.</param>
    public static KubernetesSettings? Read(SettingsReader reader, string hostName)
    {
        var statefulSet = reader.Text(StatefulSetPath);
        var zoneLabel = reader.Text(ZoneLabelPath);
        if (statefulSet.Length == 0)
        {
            if (zoneLabel.Length > 0) reader.Mistake(ZoneLabelPath, $"needs {StatefulSetPath}");
            return null;
        }
        if (ObjectName().IsMatch(statefulSet) && PodNames.OrdinalOf(statefulSet, hostName) is { } ordinal)
            return new KubernetesSettings(statefulSet, ordinal, zoneLabel);
        reader.Mistake(
            StatefulSetPath,
            $"'{statefulSet}' is not the StatefulSet of the pod '{hostName}'. Correct the name, or remove the setting");
        return null;
    }

    [GeneratedRegex(@"^[a-z0-9-]+\z")]
    private static partial Regex ObjectName();
}
