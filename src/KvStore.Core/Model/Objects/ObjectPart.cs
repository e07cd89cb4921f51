using System.Collections.Immutable;
using KvStore.Core.Causality;

namespace KvStore.Core.Objects;

/// <summary>
/// The additional data of a <see cref="Sibling"/> that is a head (a collection's header, or a value that replaced increments) or
/// a total (the sum of one incarnation's increments).
/// </summary>
/// <param name="Type">A head's type.</param>
/// <param name="DecidedAt">For a head with cells: the time at which its type or expiry was last chosen. Each change writes a new
/// head, which inherits it.</param>
/// <param name="Tallies">For a head: how much of each total it has replaced. For a total: its own sum.</param>
/// <param name="IsTotal">Whether it is a total.</param>
internal sealed record ObjectPart(ObjectType Type, HybridTimestamp DecidedAt, ImmutableArray<Tally> Tallies, bool IsTotal)
{
    public static ObjectPart TotalOf(Tally tally) => new(ObjectType.Bytes, HybridTimestamp.None, [tally], IsTotal: true);

    /// <summary>Null for the head of a plain string.</summary>
    public static ObjectPart? HeadOf(ObjectType type, HybridTimestamp decidedAt, ImmutableArray<Tally> spent) =>
        type == ObjectType.Bytes && spent.IsEmpty ? null : new ObjectPart(type, decidedAt, spent, IsTotal: false);
}

/// <summary>The total that one incarnation has added to a counter.</summary>
/// <param name="Last">The dot of its latest increment.</param>
/// <param name="Began">The dot counter of its first increment, which distinguishes a total begun after the key was
/// reaped.</param>
/// <param name="Sum">The sum of its increments.</param>
internal readonly record struct Tally(Dot Last, ulong Began, Int128 Sum)
{
    public Dot Name => Last with { Counter = Began };

    /// <summary>Whether it is no total, and only names a version that the copy of a counter was computed from.</summary>
    public bool IsOrigin => Began == 0;

    public static Tally OfOrigin(Dot version) => new(version, Began: 0, Sum: 0);
}
