using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// One period of a node's leadership of a partition. Terms are ordered by number, then by node, so two candidates never have the
/// same term.
/// </summary>
internal readonly record struct Term(ulong Number, NodeId Leader) : IComparable<Term>
{
    /// <summary>Precedes all terms. A message without a term is not subject to any promise.</summary>
    public static readonly Term None;

    public bool IsNone => Number == 0;

    /// <summary>Returns a bound above this term, and below every term with a higher number.</summary>
    public Term Above() => new(Number + 1, NodeId.None);

    public static Term Max(Term a, Term b) => a > b ? a : b;

    // Written out for the same reason as in NodeId.
    public bool Equals(Term other) => Number == other.Number && Leader == other.Leader;

    public override int GetHashCode() => unchecked((Number.GetHashCode() * -1521134295) + Leader.GetHashCode());

    public int CompareTo(Term other) => Number != other.Number ? Number.CompareTo(other.Number) : Leader.CompareTo(other.Leader);

    public static bool operator <(Term a, Term b) => a.CompareTo(b) < 0;

    public static bool operator >(Term a, Term b) => a.CompareTo(b) > 0;

    public static bool operator <=(Term a, Term b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Term a, Term b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}@{Leader}");
}
