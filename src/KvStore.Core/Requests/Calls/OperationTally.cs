namespace KvStore.Core.Calls;

/// <summary>The counts of the replica responses behind a reply.</summary>
/// <param name="Primaries">Responses from primaries; while a partition moves, the lower count of the old and the new set.</param>
/// <param name="Fallbacks">Responses from fallbacks, which later reads may not query.</param>
/// <param name="Durable">Durable acknowledgments; 0 for reads.</param>
/// <param name="Hints">Copies kept for unreachable primaries; 0 for reads.</param>
/// <param name="Failed">Replicas that refused, failed or did not respond.</param>
public readonly record struct OperationTally(int Primaries, int Fallbacks, int Durable, int Hints, int Failed)
{
    public override string ToString() =>
        $"primaries {Primaries}, fallbacks {Fallbacks}, durable {Durable}, hints {Hints}, failed {Failed}";
}
