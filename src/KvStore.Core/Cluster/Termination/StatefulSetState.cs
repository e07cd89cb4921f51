namespace KvStore.Core.Termination;

/// <summary>What the Kubernetes API reports about the StatefulSet that runs the nodes. Immutable.</summary>
/// <param name="FirstOrdinal">The ordinal of its first pod, usually 0.</param>
/// <param name="Replicas">The wanted number of pods. It is 0 if the StatefulSet has been deleted.</param>
/// <param name="Terminating">Its pods that have been deleted, but still exist.</param>
/// <param name="Now">The time of the API server, which also sets the times of the pods.</param>
internal sealed record StatefulSetState(
    int FirstOrdinal, int Replicas, IReadOnlyList<TerminatingPod> Terminating, DateTimeOffset Now)
{
    public static readonly StatefulSetState Deleted = new(FirstOrdinal: 0, Replicas: 0, Terminating: [], Now: default);

    /// <summary>Whether Kubernetes will not create a pod with this ordinal again.</summary>
    public bool IsScaledAway(int ordinal) => ordinal < FirstOrdinal || ordinal >= FirstOrdinal + Replicas;
}

/// <param name="Ordinal">The number at the end of the pod's name.</param>
/// <param name="DeletedAt">When its deletion was requested, in whole seconds.</param>
/// <param name="KilledAt">When its grace period ends.</param>
internal sealed record TerminatingPod(int Ordinal, DateTimeOffset DeletedAt, DateTimeOffset KilledAt);
