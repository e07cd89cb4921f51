using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// A named entry of an object, with its latest version. Concurrent versions are chained behind it, newest first.
/// </summary>
internal sealed class Cell(
    ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value, CellWrite write, Cell? earlier = null, long expiresAt = 0,
    HybridTimestamp touchedAt = default, ulong inheritedHash = 0)
{
    /// <summary>The size charged for a version in addition to its name and value, in bytes.</summary>
    public const int Overhead = 16;

    public ReadOnlyMemory<byte> Name { get; } = name;

    public ReadOnlyMemory<byte> Value { get; } = value;

    public CellWrite Write { get; } = write;

    public Cell? Earlier { get; } = earlier;

    /// <summary>The expiry of this version of a hash's field, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt { get; } = expiresAt;

    /// <summary>The time of this version's latest <see cref="Touches">touch</see>, if any.</summary>
    public HybridTimestamp TouchedAt { get; } = touchedAt;

    /// <summary>The hash that a <see cref="Renames">rename</see> has given this version; otherwise 0.</summary>
    public ulong InheritedHash { get; } = inheritedHash;

    /// <summary>Returns the latest version, as commands see it.</summary>
    public Member ToMember() => new(Name, Value) { ExpiresAt = ExpiresAt };

    /// <summary>The size of all versions.</summary>
    public long Bytes { get; } =
        Overhead + name.Length + value.Length + (expiresAt == 0 ? 0 : sizeof(long)) + (earlier?.Bytes ?? 0);

    /// <summary>
    /// A hash of the name, dots and touches. Hashes are added, so the sum of a range does not depend on page boundaries.
    /// </summary>
    public ulong Hash { get; } = write == CellWrite.None
        ? 0
        : unchecked(HashOf(name.Span, write, expiresAt, touchedAt, inheritedHash) + (earlier?.Hash ?? 0));

    public static Cell Of(Member member, CellWrite write) => new(member.Name, member.Value, write, expiresAt: member.ExpiresAt);

    /// <summary>
    /// Merges two cells of the same name. A version stays unless the other side has seen its write and no longer has it. Returns
    /// null if none stays, and <paramref name="ours"/> itself if it is unchanged.
    /// </summary>
    public static Cell? Merge(Cell? ours, in KnownWrites ourKnownWrites, Cell? theirs, in KnownWrites theirKnownWrites)
    {
        if (ours is null && theirs is null) return null;
        if (ours is not null && ours.Write.Dot == theirs?.Write.Dot)
        {
            var later = (theirs.TouchedAt, theirs.ExpiresAt).CompareTo((ours.TouchedAt, ours.ExpiresAt)) > 0 ? theirs : ours;
            return later.Before(Merge(ours.Earlier, ourKnownWrites, theirs.Earlier, theirKnownWrites));
        }
        if (ours is not null && (theirs is null || ours.Write.IsAfter(theirs.Write)))
            return ours.UnlessKnown(theirKnownWrites, Merge(ours.Earlier, ourKnownWrites, theirs, theirKnownWrites));
        return theirs!.UnlessKnown(ourKnownWrites, Merge(ours, ourKnownWrites, theirs.Earlier, theirKnownWrites));
    }

    /// <summary>Walks two sequences that are sorted by name side by side.</summary>
    public static IEnumerable<(Cell? Ours, Cell? Theirs)> Pair(IEnumerable<Cell> ours, IEnumerable<Cell> theirs)
    {
        using var left = ours.GetEnumerator();
        using var right = theirs.GetEnumerator();
        var hasLeft = left.MoveNext();
        var hasRight = right.MoveNext();
        while (hasLeft || hasRight)
        {
            var order = !hasLeft ? 1 : !hasRight ? -1 : left.Current.Name.Span.SequenceCompareTo(right.Current.Name.Span);
            yield return (order <= 0 ? left.Current : null, order >= 0 ? right.Current : null);
            if (order <= 0) hasLeft = left.MoveNext();
            if (order >= 0) hasRight = right.MoveNext();
        }
    }

    private static ulong HashOf(
        ReadOnlySpan<byte> name, CellWrite write, long expiresAt, HybridTimestamp touchedAt, ulong inheritedHash)
    {
        var hash = inheritedHash == 0 ? write.Hash : inheritedHash;
        if (touchedAt != HybridTimestamp.None) hash = Mix64.Fold(Mix64.Fold(hash, touchedAt.Value), (ulong)expiresAt);
        return inheritedHash == 0 ? Mix64.Fold(hash, StableHash.Of(name)) : hash;
    }

    private Cell? UnlessKnown(in KnownWrites other, Cell? rest) => other.Covers(Write.Dot) ? rest : Before(rest);

    private Cell Before(Cell? rest) =>
        rest == Earlier ? this : new Cell(Name, Value, Write, rest, ExpiresAt, TouchedAt, InheritedHash);
}
