using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// The version of a ring configuration, carried by every replica message. Epochs are ordered by generation first. A ring that is
/// recovered after losing its majority starts a new generation, which outranks every epoch of the old one.
/// </summary>
/// <param name="Generation">1 for a cluster that was never recovered; raised only by recovery.</param>
/// <param name="Number">Increases by one with each agreed ring, also across generations. The first ring is 1.</param>
internal readonly record struct RingEpoch(uint Generation, ulong Number) : IComparable<RingEpoch>
{
    /// <summary>The epoch of a node that has never been admitted. It precedes all rings.</summary>
    public static readonly RingEpoch None;

    /// <summary>The ring that a cluster is created with.</summary>
    public static readonly RingEpoch First = new(1, 1);

    /// <summary>Whether there is no ring yet.</summary>
    public bool IsNone => Number == 0;

    /// <summary>The epoch that follows this one in the same generation.</summary>
    public RingEpoch Next() => this with { Number = Number + 1 };

    // Written out for the same reason as in NodeId.
    public bool Equals(RingEpoch other) => Generation == other.Generation && Number == other.Number;

    public override int GetHashCode() => unchecked((Generation.GetHashCode() * -1521134295) + Number.GetHashCode());

    public int CompareTo(RingEpoch other) =>
        Generation != other.Generation ? Generation.CompareTo(other.Generation) : Number.CompareTo(other.Number);

    public static bool operator <(RingEpoch a, RingEpoch b) => a.CompareTo(b) < 0;

    public static bool operator >(RingEpoch a, RingEpoch b) => a.CompareTo(b) > 0;

    public static bool operator <=(RingEpoch a, RingEpoch b) => a.CompareTo(b) <= 0;

    public static bool operator >=(RingEpoch a, RingEpoch b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Generation}.{Number}");
}
