using System.Runtime.CompilerServices;
using KvStore.Core.Identity;

namespace KvStore.Core.Causality;

/// <summary>
/// The vector clock: for each incarnation, the highest counter whose events up to it are known. Immutable, and shared freely.
/// A join returns one of its arguments whenever that one already covers the other, so that equal states allocate nothing.
/// <para>Invariants: (1) entries are sorted by incarnation, one for each; (2) no counter is 0.</para>
/// <para>After Mattern, "Virtual Time and Global States of Distributed Systems" (1988), with incarnations for processes.</para>
/// </summary>
internal sealed class VersionVector : IEquatable<VersionVector>
{
    /// <summary>The vector that covers no event.</summary>
    public static readonly VersionVector Empty = new(Array.Empty<Dot>());

    /// <summary>Null if there is exactly one entry, as for most keys.</summary>
    private readonly Dot[]? _entries;
    private readonly Dot _only;

    private VersionVector(Dot only) => _only = only;

    private VersionVector(Dot[] entries)
    {
        if (entries is [var only]) _only = only;
        else _entries = entries;
    }

    /// <summary>The number of incarnations.</summary>
    public int Count => _entries?.Length ?? 1;

    /// <summary>Whether it has no entries.</summary>
    public bool IsEmpty => _entries is [];

    /// <summary>Its entries, sorted by incarnation.</summary>
    public ReadOnlySpan<Dot> Entries => _entries is null ? new ReadOnlySpan<Dot>(in _only) : new ReadOnlySpan<Dot>(_entries);

    /// <summary>The highest counter known of an incarnation; 0 when none is.</summary>
    public ulong this[Incarnation incarnation]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            if (_entries is not null)
                return Search(_entries, incarnation);
            return _only.Incarnation == incarnation ? _only.Counter : 0;
        }
    }

    /// <summary>Creates a vector from untrusted entries.</summary>
    /// <exception cref="ArgumentException">They are unsorted, repeat an incarnation, or have a counter of 0.</exception>
    public static VersionVector FromSorted(ReadOnlySpan<Dot> entries)
    {
        if (entries.IsEmpty)
            return Empty;
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i].Counter == 0 || (i > 0 && entries[i - 1].Incarnation >= entries[i].Incarnation))
                throw new ArgumentException("A version vector's entries must be sorted, unique and above zero.", nameof(entries));
        }

        return new VersionVector(entries.ToArray());
    }

    /// <summary>Takes over an array of entries that satisfy the invariants.</summary>
    internal static VersionVector Wrap(Dot[] entries) => entries.Length == 0 ? Empty : new VersionVector(entries);

    /// <summary>Returns the vector that covers one incarnation's events up to a dot.</summary>
    public static VersionVector Of(Dot dot)
    {
        Invariant.Check(dot.Counter > 0);
        return new VersionVector(dot);
    }

    /// <summary>Whether it covers the event.</summary>
    public bool Covers(Dot dot) => this[dot.Incarnation] >= dot.Counter;

    /// <summary>Whether it covers every event that <paramref name="other"/> covers.</summary>
    public bool Covers(VersionVector other)
    {
        if (ReferenceEquals(this, other))
            return true;
        if (other._entries is null)
            return Covers(other._only);
        var i = 0;
        foreach (ref readonly var entry in other.Entries)
        {
            while (i < Entries.Length && Entries[i].Incarnation < entry.Incarnation)
                i++;
            if (i == Entries.Length || Entries[i].Incarnation != entry.Incarnation || Entries[i].Counter < entry.Counter)
                return false;
        }

        return true;
    }

    /// <summary>Returns the least vector that covers both.</summary>
    public VersionVector Join(VersionVector other)
    {
        if (Covers(other))
            return this;
        if (other.Covers(this))
            return other;
        var joined = new Dot[Entries.Length + other.Entries.Length];
        int i = 0, j = 0, n = 0;
        while (i < Entries.Length && j < other.Entries.Length)
        {
            var mine = Entries[i];
            var theirs = other.Entries[j];
            var order = mine.Incarnation.CompareTo(theirs.Incarnation);
            joined[n++] = order < 0 || (order == 0 && mine.Counter >= theirs.Counter) ? mine : theirs;
            i += order <= 0 ? 1 : 0;
            j += order >= 0 ? 1 : 0;
        }

        n += CopyRest(Entries, i, joined, n);
        n += CopyRest(other.Entries, j, joined, n);
        return new VersionVector(joined.AsSpan(0, n).ToArray());
    }

    /// <summary>Returns the vector that also covers one incarnation's events up to a dot.</summary>
    public VersionVector With(Dot dot) => Covers(dot) ? this
        : IsEmpty || (_entries is null && _only.Incarnation == dot.Incarnation) ? new VersionVector(dot)
        : Join(Of(dot));

    /// <summary>Returns the vector without one incarnation's entry.</summary>
    public VersionVector Without(Incarnation incarnation) =>
        this[incarnation] == 0 ? this : Wrap(Array.FindAll(Entries.ToArray(), entry => entry.Incarnation != incarnation));

    public bool Equals(VersionVector? other) =>
        other is not null && (ReferenceEquals(this, other) || Entries.SequenceEqual(other.Entries));

    public override bool Equals(object? obj) => Equals(obj as VersionVector);

    public override int GetHashCode() => (int)Fold(0);

    public override string ToString() => "{" + string.Join(", ", Entries.ToArray()) + "}";

    internal ulong Fold(ulong hash)
    {
        foreach (ref readonly var entry in Entries)
            hash = Mix64.Fold(hash, entry);
        return hash;
    }

    /// <summary>A binary search: this runs once per sibling, and a state may have as many siblings as clock entries.</summary>
    private static ulong Search(Dot[] entries, Incarnation incarnation)
    {
        var from = 0;
        var to = entries.Length;
        while (from < to)
        {
            var middle = (from + to) / 2;
            var order = entries[middle].Incarnation.CompareTo(incarnation);
            if (order == 0)
                return entries[middle].Counter;
            if (order < 0)
                from = middle + 1;
            else
                to = middle;
        }

        return 0;
    }

    private static int CopyRest(ReadOnlySpan<Dot> source, int from, Dot[] target, int at)
    {
        source[from..].CopyTo(target.AsSpan(at));
        return source.Length - from;
    }
}
