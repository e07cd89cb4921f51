using System.Collections.Immutable;

namespace KvStore.Core.Placement;

/// <summary>
/// The effect of a set of staged changes. It is shown to the operator, and then committed with that result or not at all.
/// </summary>
/// <param name="Base">The ring that the plan is based on. A commit is refused if the plan no longer applies to the current
/// ring.</param>
/// <param name="Changes">The staged changes.</param>
/// <param name="Next">The ring to propose: the members as they will be, the next owners, every move waiting.</param>
/// <param name="Moves">The moves, interleaved by receiver.</param>
/// <param name="Warnings">Warnings for the operator to read before committing.</param>
internal sealed record RingPlan(
    Ring Base,
    ImmutableArray<RingChange> Changes,
    Ring Next,
    ImmutableArray<PartitionMove> Moves,
    ImmutableArray<string> Warnings)
{
    /// <summary>The number of partitions whose owner changes.</summary>
    public int OwnersChanged => Next.Owners.Zip(Next.NextOwners).Count(pair => pair.First != pair.Second);

    /// <summary>The estimated number of bytes to copy.</summary>
    public long Bytes => Moves.Sum(move => move.Bytes);

    /// <summary>Set if a member that the plan declares lost may have writes that no reachable member has.</summary>
    public MissingQuorum? MissingQuorum { get; init; }

    /// <summary>Whether acknowledged writes may be lost: such a plan is committed only when the operator accepts that.</summary>
    public bool IsAtRisk => Rewinds || MissingQuorum is not null || Moves.Any(move => move.IsAtRisk);

    /// <summary>
    /// Whether it lets strong data continue without a majority. The decisions of transactions are only at risk if a move is.
    /// </summary>
    public bool Rewinds => Next.Buckets.HasStrong && Next.Rewinds.Count > Base.Rewinds.Count;
}
