using System.Globalization;
using KvStore.Core.Identity;

namespace KvStore.Core.Causality;

/// <summary>
/// Identifies one write: the n-th that an incarnation minted in its partition. A dot never identifies two values. As an entry of
/// a <see cref="VersionVector"/>, it covers every event of that incarnation up to the counter.
/// </summary>
/// <param name="Incarnation">The incarnation that minted it.</param>
/// <param name="Counter">1 for an incarnation's first write; 0 is no event.</param>
internal readonly record struct Dot(Incarnation Incarnation, ulong Counter) : IComparable<Dot>
{
    // Written out for the same reason as in NodeId.
    public bool Equals(Dot other) => Incarnation == other.Incarnation && Counter == other.Counter;

    public override int GetHashCode() => unchecked((Incarnation.GetHashCode() * -1521134295) + Counter.GetHashCode());

    /// <summary>By incarnation, then by counter: the order in which a set keeps its siblings.</summary>
    public int CompareTo(Dot other)
    {
        var byIncarnation = Incarnation.CompareTo(other.Incarnation);
        return byIncarnation != 0 ? byIncarnation : Counter.CompareTo(other.Counter);
    }

    public static bool operator <(Dot a, Dot b) => a.CompareTo(b) < 0;

    public static bool operator >(Dot a, Dot b) => a.CompareTo(b) > 0;

    public static bool operator <=(Dot a, Dot b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Dot a, Dot b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Incarnation}:{Counter}");
}
