using KvStore.Core.Termination;

namespace KvStore.Server.Kubernetes;

/// <summary>
/// What a node reads from Kubernetes. The chart's roles grant exactly these requests. Every method throws
/// <see cref="KubernetesException"/> if a request fails. Thread-safe.
/// </summary>
internal sealed class KubernetesApi(KubernetesConnection connection, KubernetesSettings settings)
{
    private const string Namespace = "/api/v1/namespaces/{namespace}";
    private const string Pods = $"{Namespace}/pods";

    public KubernetesSettings Settings => settings;

    public async Task<StatefulSetState> ReadStatefulSet()
    {
        var (set, _) = await connection.Get<Resource<StatefulSetSpec>>(
            $"/apis/apps/v1/namespaces/{{namespace}}/statefulsets/{settings.StatefulSet}");
        if (set.Metadata.DeletionTimestamp is not null) return StatefulSetState.Deleted;

        // Since Kubernetes 1.33, a namespace loses its pods before its other objects. No pod would return for the others.
        var (ownNamespace, _) = await connection.Get<Resource<object>>(Namespace);
        if (ownNamespace.Metadata.DeletionTimestamp is not null) return StatefulSetState.Deleted;

        var selector = string.Join(',', set.Spec.Selector.MatchLabels?.Select(label => $"{label.Key}={label.Value}") ?? []);
        var (pods, now) = await connection.Get<PodList>($"{Pods}?labelSelector={Uri.EscapeDataString(selector)}");
        var terminating = pods.Items.Select(pod => TerminationOf(pod.Metadata)).OfType<TerminatingPod>();
        return new StatefulSetState(set.Spec.Ordinals?.Start ?? 0, set.Spec.Replicas, [.. terminating], now);
    }

    /// <summary>Returns the value of the zone label on the Kubernetes node that runs this pod.</summary>
    public async Task<string> ReadZone()
    {
        var (pod, _) = await connection.Get<Resource<PodSpec>>($"{Pods}/{settings.Pod}");
        var (node, _) = await connection.Get<Resource<object>>($"/api/v1/nodes/{pod.Spec.NodeName}");
        return node.Metadata.Labels?.GetValueOrDefault(settings.ZoneLabel) is { Length: > 0 } zone
            ? zone
            : throw new KubernetesException($"the Kubernetes node {pod.Spec.NodeName} has no label {settings.ZoneLabel}");
    }

    /// <summary>Despite its name, <c>deletionTimestamp</c> is the end of the grace period.</summary>
    private TerminatingPod? TerminationOf(Metadata pod)
    {
        if (pod.DeletionTimestamp is not { } killedAt) return null;
        if (PodNames.OrdinalOf(settings.StatefulSet, pod.Name) is not { } ordinal) return null;
        return new TerminatingPod(ordinal, killedAt.AddSeconds(-pod.DeletionGracePeriodSeconds), killedAt);
    }

    private sealed record Resource<TSpec>(Metadata Metadata, TSpec Spec);

    private sealed record Metadata(
        string Name, Dictionary<string, string>? Labels, DateTimeOffset? DeletionTimestamp, long DeletionGracePeriodSeconds);

    private sealed record StatefulSetSpec(int Replicas, Ordinals? Ordinals, Selector Selector);

    private sealed record Ordinals(int Start);

    private sealed record Selector(Dictionary<string, string>? MatchLabels);

    private sealed record PodSpec(string NodeName);

    private sealed record PodList(List<Resource<PodSpec>> Items);
}
