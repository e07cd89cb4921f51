using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// The identity under which a replica mints dots: one uninterrupted period in which a node stores a partition, as primary or
/// fallback. A clock entry <c>(incarnation, n)</c> covers every event of the incarnation up to n on that key, so anything that
/// may lose data (a start without the clean-stop marker, or dropping any data) begins a new incarnation. It appears in dots and
/// clocks, and never affects placement.
/// </summary>
/// <param name="Node">The node that stores the partition.</param>
/// <param name="Tenure">An increasing number that is unique within the node across all partitions and restarts. The high half is
/// the node's durable start number, and the low half counts incarnations since that start.</param>
internal readonly record struct Incarnation(NodeId Node, ulong Tenure) : IComparable<Incarnation>
{
    /// <summary>
    /// Returns the incarnation with this serial number since the start number <paramref name="start"/> was made durable.
    /// </summary>
    public static Incarnation Of(NodeId node, uint start, uint serial) => new(node, ((ulong)start << 32) | serial);

    /// <summary>The node's start number when this incarnation began.</summary>
    public uint Start => (uint)(Tenure >> 32);

    // Written out for the same reason as in NodeId.
    public bool Equals(Incarnation other) => Node == other.Node && Tenure == other.Tenure;

    public override int GetHashCode() => unchecked((Node.GetHashCode() * -1521134295) + Tenure.GetHashCode());

    public int CompareTo(Incarnation other) =>
        Node != other.Node ? Node.CompareTo(other.Node) : Tenure.CompareTo(other.Tenure);

    public static bool operator <(Incarnation a, Incarnation b) => a.CompareTo(b) < 0;

    public static bool operator >(Incarnation a, Incarnation b) => a.CompareTo(b) > 0;

    public static bool operator <=(Incarnation a, Incarnation b) => a.CompareTo(b) <= 0;

    public static bool operator >=(Incarnation a, Incarnation b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Node.Short()}/{Start}.{(uint)Tenure}");
}
