using System.Collections.Immutable;
using KvStore.Core.Causality;

namespace KvStore.Core.Objects;

/// <summary>What a <see cref="Sibling"/> says beyond a string: it is the head of an object with cells, a counter's total, or a head after totals.</summary>
/// <param name="Type">Of a head.</param>
/// <param name="DecidedAt">Of a head with cells: when its type or expiry was last chosen. Each change renews the head, and carries this on.</param>
/// <param name="Tallies">Of a head: how much of each total does not count any more. Of a total: itself.</param>
/// <param name="IsTotal">Whether it is a total.</param>
internal sealed record ObjectPart(ObjectType Type, HybridTimestamp DecidedAt, ImmutableArray<Tally> Tallies, bool IsTotal)
{
    public static ObjectPart TotalOf(Tally tally) => new(ObjectType.Bytes, HybridTimestamp.None, [tally], IsTotal: true);

    /// <summary>Null for the head of a plain string.</summary>
    public static ObjectPart? HeadOf(ObjectType type, HybridTimestamp decidedAt, ImmutableArray<Tally> spent) =>
        type == ObjectType.Bytes && spent.IsEmpty ? null : new ObjectPart(type, decidedAt, spent, IsTotal: false);
}

/// <summary>All that one incarnation has added to a counter.</summary>
/// <param name="Last">Its latest addition.</param>
/// <param name="Began">The counter of its first: a total that begins after the key was reaped is another one.</param>
/// <param name="Sum">Of its additions.</param>
internal readonly record struct Tally(Dot Last, ulong Began, Int128 Sum)
{
    public Dot Name => Last with { Counter = Began };
}
