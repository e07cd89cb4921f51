namespace KvStore.Benchmarks.Moves;

/// <summary>A join of a fourth node or a replacement of the third, with or without writes.</summary>
internal sealed record MoveCase(bool IsJoin, bool HasWrites)
{
    public double TargetSeconds(double copySeconds) => HasWrites ? (12 * copySeconds) + 30 : (4 * copySeconds) + 15;

    public override string ToString() => $"{(IsJoin ? "join" : "replacement")}, {(HasWrites ? "under writes" : "idle")}";
}
