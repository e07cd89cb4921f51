using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Termination;

/// <summary>
/// The members whose pods Kubernetes will not create, as after scaling from five pods to none and then to three. Their volumes
/// still have their data, so the remedy is to scale back, and not to give them up. Immutable.
/// </summary>
/// <param name="Members">Those that are not declared lost.</param>
/// <param name="Remedy">Sentences that name the command to run.</param>
internal sealed record ScaledAwayMembers(IReadOnlyList<NodeId> Members, string Remedy)
{
    /// <summary>Returns null if a larger number of replicas would bring back no member.</summary>
    public static ScaledAwayMembers? Find(Ring ring, string statefulSet, StatefulSetState set)
    {
        var beyond = (
            from member in ring.Members
            let ordinal = PodNames.OrdinalOf(statefulSet, member.Address)
            where ordinal >= set.FirstOrdinal + set.Replicas && !ring.IsLost(member.Id)
            select (member.Id, Ordinal: ordinal.GetValueOrDefault())).ToList();
        if (set.Replicas == 0 || beyond.Count == 0) return null;
        var replicas = beyond.Max(member => member.Ordinal) - set.FirstOrdinal + 1;
        return new ScaledAwayMembers(
            beyond.ConvertAll(member => member.Id),
            $"Its pod was scaled away before it had handed over its data. Keep its volume, and scale back to {replicas}: "
            + $"kubectl scale statefulset {statefulSet} --replicas {replicas}. Scale down again when the data is safe.");
    }

    /// <summary>Replaces the remedy for those of these members that are unreachable.</summary>
    public DataSafety Advise(DataSafety safety) => safety with
    {
        Problems = [.. safety.Problems.Select(problem => IsConcerned(problem) ? problem with { Remedy = Remedy } : problem)],
    };

    private bool IsConcerned(SafetyProblem problem) => problem.Kind == DataSafety.Unreachable && Members.Contains(problem.Node);
}
