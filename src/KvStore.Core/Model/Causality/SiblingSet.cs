using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// The replicated state of a key: its siblings, each with its own dot, and the vector clock of all events that they descend from.
/// It is a dotted version vector set without the run-length form. Immutable and thread-safe.
/// <para>States form a join semilattice under <see cref="Sync"/>: replicas that have seen the same writes are equal, in any
/// order. To preserve this, request ids, expiry and timestamps affect only visibility (<see cref="SiblingView"/>), never which
/// versions are kept.</para>
/// <para>Invariants: (1) siblings are sorted by dot, without duplicates; (2) the clock covers every sibling's dot; (3) a dot that
/// the clock covers and no sibling carries is superseded; (4) only <see cref="Empty"/> has no siblings: a delete leaves a
/// tombstone; (5) a version changes under its dot (<see cref="Touches"/>) only together with the clock, so a state whose clock
/// covers another's has all such changes.</para>
/// <para>In an object with <see cref="Cells"/>, the siblings are its heads, and the same clock and merge rule apply to the
/// versions of each cell.</para>
/// <para>Based on Preguiça, Baquero, Almeida, Fonte, Gonçalves: "Dotted Version Vectors" (2012), and Riak KV.</para>
/// </summary>
internal sealed class SiblingSet
{
    /// <summary>The state of an absent key.</summary>
    public static readonly SiblingSet Empty = new(VersionVector.Empty, Array.Empty<Sibling>());

    /// <summary>Null if there is exactly one sibling, as for most keys.</summary>
    private readonly Sibling[]? _siblings;
    private readonly Sibling _only = null!;
    private EncodedState _encoded;
    private ulong _hash;

    /// <summary>The clock must cover the sibling.</summary>
    internal SiblingSet(VersionVector context, Sibling only)
    {
        Context = context;
        _only = only;
    }

    private SiblingSet(VersionVector context, Sibling[] siblings)
    {
        Context = context;
        if (siblings is [var only]) _only = only;
        else _siblings = siblings;
    }

    /// <summary>Every event that this state descends from.</summary>
    public VersionVector Context { get; }

    /// <summary>The versions that none of the others supersedes, sorted by dot; tombstones among them.</summary>
    public ReadOnlySpan<Sibling> Siblings =>
        _siblings is null ? new ReadOnlySpan<Sibling>(in _only) : new ReadOnlySpan<Sibling>(_siblings);

    /// <summary>The encoding, if <see cref="SiblingSetCodec"/> has kept it. A derived state never inherits it.</summary>
    internal ref EncodedState Encoded => ref _encoded;

    /// <summary>The fields, elements or members of an object.</summary>
    internal CellMap Cells { get; private init; } = CellMap.None;

    /// <summary>Whether it has only strings and tombstones, which every release can read.</summary>
    public bool IsPlain => Cells == CellMap.None && (_siblings is null
        ? _only.Part is null
        : Array.TrueForAll(_siblings, static sibling => sibling.Part is null));

    /// <summary>The number of versions that are not counter totals. More than one means concurrent writes.</summary>
    public int HeadCount => _siblings?.Count(static sibling => !sibling.IsTotal) ?? (_only.IsTotal ? 0 : 1);

    /// <summary>The number of versions, including tombstones.</summary>
    public int Count => _siblings?.Length ?? 1;

    /// <summary>Whether there is nothing, not even a tombstone.</summary>
    public bool IsEmpty => _siblings is [];

    /// <summary>
    /// A hash of the clock and the dots: equal states have equal hashes on every node and in every version of this program.
    /// 0 only for <see cref="Empty"/>. Values and expiry are not in it: the dots and the clock determine them.
    /// </summary>
    public ulong Hash
    {
        get
        {
            if (_hash == 0 && !IsEmpty)
                _hash = ComputeHash();
            return _hash;
        }
    }

    /// <summary>Creates a state from untrusted input.</summary>
    /// <exception cref="ArgumentException">It breaks one of the invariants.</exception>
    public static SiblingSet Of(VersionVector context, ReadOnlySpan<Sibling> siblings)
    {
        if (siblings.IsEmpty)
        {
            return context.IsEmpty
                ? Empty
                : throw new ArgumentException("A state with a non-empty clock must have at least one sibling.", nameof(siblings));
        }

        for (var i = 0; i < siblings.Length; i++)
        {
            if (i > 0 && siblings[i - 1].Dot >= siblings[i].Dot)
                throw new ArgumentException("Siblings must be unique and sorted by dot.", nameof(siblings));
            if (!context.Covers(siblings[i].Dot))
                throw new ArgumentException("The clock must cover every sibling.", nameof(context));
        }

        return new SiblingSet(context, siblings.ToArray());
    }

    /// <summary>Takes over an array of siblings that satisfy the invariants.</summary>
    internal static SiblingSet Wrap(VersionVector context, Sibling[] siblings) =>
        siblings.Length == 0 ? Empty : new SiblingSet(context, siblings);

    /// <summary>Returns the same heads and clock with these cells. An empty state stays empty.</summary>
    internal SiblingSet With(CellMap cells)
    {
        if (cells is { IsEmpty: true, IsLarge: false })
            cells = CellMap.None;
        return cells == Cells || IsEmpty ? this
            : _siblings is null ? new SiblingSet(Context, _only) { Cells = cells }
            : new SiblingSet(Context, _siblings) { Cells = cells };
    }

    /// <summary>Whether a sibling carries the dot.</summary>
    public bool Contains(Dot dot) => Find(dot) is not null;

    /// <summary>The sibling under a dot, or null.</summary>
    public Sibling? Find(Dot dot)
    {
        if (_siblings is null)
            return _only.Dot == dot ? _only : null;
        var from = 0;
        var to = _siblings.Length;
        while (from < to)
        {
            var middle = (from + to) / 2;
            var order = _siblings[middle].Dot.CompareTo(dot);
            if (order == 0)
                return _siblings[middle];
            (from, to) = order < 0 ? (middle + 1, to) : (from, middle);
        }

        return null;
    }

    /// <summary>Whether both hold the same versions and know the same events.</summary>
    public bool StateEquals(SiblingSet other) =>
        ReferenceEquals(this, other) || (Hash == other.Hash && Context.Equals(other.Context) && SameDots(other));

    /// <summary>Whether syncing <paramref name="other"/> into this would change nothing.</summary>
    public bool Dominates(SiblingSet other)
    {
        if (StateEquals(other))
            return true;
        if (Cells != other.Cells)
            return Context.Covers(other.Context) && Sync(this, other) == this;
        return Context.Covers(other.Context) && KeepsAll(other, SeenEvents.None) && other.AddsNothingTo(this, SeenEvents.None);
    }

    /// <summary>
    /// Merges two states. A version stays unless the other side has seen it and no longer has it. Commutative, associative and
    /// idempotent. Returns one of the arguments if it already equals the result.
    /// </summary>
    public static SiblingSet Sync(SiblingSet a, SiblingSet b) => Sync(a, b, SeenEvents.None);

    /// <summary>
    /// <see cref="Sync(SiblingSet, SiblingSet)"/> for a replica that has also seen all events of <paramref name="seen"/>, for
    /// every key of its partition. A late copy of a version that it has since superseded or reaped is ignored.
    /// </summary>
    public static SiblingSet Sync(SiblingSet held, SiblingSet arriving, SeenEvents seen) =>
        Sync(held, arriving, seen, SeenEvents.None);

    /// <summary>
    /// <see cref="Sync(SiblingSet, SiblingSet, SeenEvents)"/> with the full state of another replica that has seen all events of
    /// <paramref name="seenByOther"/>. Those that it no longer holds were superseded or reaped, and are removed here too.
    /// </summary>
    public static SiblingSet Sync(SiblingSet held, SiblingSet arriving, SeenEvents seen, SeenEvents seenByOther)
    {
        if (arriving.Replaces(held, seen))
            return arriving;
        if (held.StateEquals(arriving))
            return held;
        if (held.Cells == arriving.Cells)
            return SyncHeads(held, arriving, seen, seenByOther).With(held.Cells);
        var cells = held.Cells.IsLarge || arriving.Cells.IsLarge
            ? DigestOf(held, arriving)
            : CellMap.Merge(
                held.Cells, new KnownWrites(held.Context, seen), arriving.Cells, new KnownWrites(arriving.Context, seenByOther));
        var merged = SyncHeads(held, arriving, seen, seenByOther).With(cells);
        return merged.StateEquals(held) ? held : merged.StateEquals(arriving) ? arriving : merged;
    }

    /// <summary>For readers only. A replica merges large objects by <see cref="LargeMerge"/>.</summary>
    private static CellMap DigestOf(SiblingSet a, SiblingSet b) =>
        a.Context.Covers(b.Context) ? a.Cells : b.Context.Covers(a.Context) ? b.Cells : CellMap.DigestOf(a.Cells, b.Cells);

    /// <summary>Merges the siblings and clocks. The caller adds the cells.</summary>
    internal static SiblingSet SyncHeads(SiblingSet held, SiblingSet arriving, SeenEvents seen, SeenEvents seenByOther)
    {
        if (arriving.AddsNothingTo(held, seen) && held.KeepsAll(arriving, seenByOther)
            && (held.IsEmpty || held.Context.Covers(arriving.Context)))
            return held;
        if (held.AddsNothingTo(arriving, seenByOther) && arriving.KeepsAll(held, seen)
            && arriving.Context.Covers(held.Context))
            return arriving;

        var kept = new List<Sibling>(held.Count + arriving.Count);
        foreach (var sibling in held.Siblings)
        {
            if (arriving.Find(sibling.Dot) is { } copy)
                kept.Add(sibling.Join(copy));
            else if (!arriving.Context.Covers(sibling.Dot) && !seenByOther.Covers(sibling.Dot))
                kept.Add(sibling);
        }

        foreach (var sibling in arriving.Siblings)
        {
            if (!held.Contains(sibling.Dot) && !held.Context.Covers(sibling.Dot) && !seen.Covers(sibling.Dot))
                kept.Add(sibling);
        }

        // This happens if the incoming state supersedes the held one and was itself already reaped here.
        if (kept.Count == 0)
            return Empty;
        kept.Sort(static (x, y) => x.Dot.CompareTo(y.Dot));
        return new SiblingSet(held.Context.Join(arriving.Context), [.. kept]);
    }

    /// <summary>
    /// Returns the state after a write. The new version supersedes exactly those that <paramref name="context"/> covers, and is a
    /// sibling of the rest. Its dot must be new to the set, and minted by the incarnation that holds the set.
    /// </summary>
    public SiblingSet Update(VersionVector context, Sibling version)
    {
        Invariant.Check(IsPlain && !Context.Covers(version.Dot));
        if (context.Covers(Context))
            return new SiblingSet(context.With(version.Dot), version);
        Sibling[] kept = [.. Discard(context), version];
        Array.Sort(kept, static (x, y) => x.Dot.CompareTo(y.Dot));
        return new SiblingSet(Context.Join(context).With(version.Dot), kept);
    }

    /// <summary>The versions that a context does not cover: those that a write based on it leaves in place.</summary>
    public IEnumerable<Sibling> Discard(VersionVector context) =>
        (_siblings ?? [_only]).Where(sibling => !context.Covers(sibling.Dot));

    /// <summary>
    /// Returns the state without the values of expired versions; this instance if there are none. Never store or replicate the
    /// result: it has the hash of the original, so anti-entropy could not repair values that a wrong clock removed.
    /// </summary>
    public SiblingSet DropExpiredBytes(long wallMilliseconds)
    {
        var any = false;
        foreach (var sibling in Siblings)
            any |= !sibling.IsTombstone && sibling.IsDeadAt(wallMilliseconds);
        if (!any || !IsPlain)
            return this;
        return new SiblingSet(
            Context,
            Array.ConvertAll(Siblings.ToArray(), one => one.IsDeadAt(wallMilliseconds) ? one.AsTombstone() : one));
    }

    /// <summary>Returns the same versions without the bytes of plain strings. Never store or replicate the result.</summary>
    internal SiblingSet WithoutValues() =>
        IsPlain ? Wrap(Context, Array.ConvertAll(Siblings.ToArray(), static one => one.WithoutValue())) : this;

    /// <summary>Whether every version is a tombstone or expired. False for <see cref="Empty"/>.</summary>
    public bool IsDeadAt(long wallMilliseconds)
    {
        foreach (var sibling in ObjectView.Flatten(this).Siblings)
        {
            if (!sibling.IsDeadAt(wallMilliseconds))
                return false;
        }

        return !IsEmpty;
    }

    /// <summary>Returns the size of all values, plus the cells that are sent with the state.</summary>
    public long ValueBytes()
    {
        var bytes = Cells.IsLarge ? Cells.Change?.Bytes ?? 0 : Cells.Bytes;
        foreach (var sibling in Siblings)
            bytes += sibling.Value.Length;
        return bytes;
    }

    public override string ToString() => $"[{string.Join(", ", (object[])Siblings.ToArray())}] {Context}";

    /// <summary>
    /// The usual merge: this state is one new write by a node that had seen all of <paramref name="held"/>. A write in
    /// <paramref name="seen"/> is not new even if the key is absent, because it may have been deleted and reaped.
    /// </summary>
    private bool Replaces(SiblingSet held, in SeenEvents seen) =>
        _siblings is null && Cells == held.Cells && Context.Covers(held.Context)
        && !held.Context.Covers(_only.Dot) && !seen.Covers(_only.Dot);

    /// <summary>Whether none of this set's siblings survives as something new on the other side.</summary>
    private bool AddsNothingTo(SiblingSet other, SeenEvents seen)
    {
        foreach (var sibling in Siblings)
        {
            if (!other.Context.Covers(sibling.Dot) && !seen.Covers(sibling.Dot))
                return false;
        }

        return true;
    }

    /// <summary>Whether all of this set's siblings survive a sync with the other side.</summary>
    private bool KeepsAll(SiblingSet other, SeenEvents seenByOther)
    {
        foreach (var sibling in Siblings)
        {
            if (!other.Contains(sibling.Dot) && (other.Context.Covers(sibling.Dot) || seenByOther.Covers(sibling.Dot)))
                return false;
        }

        return true;
    }

    private bool SameDots(SiblingSet other)
    {
        if (Count != other.Count)
            return false;
        for (var i = 0; i < Siblings.Length; i++)
        {
            if (Siblings[i].Dot != other.Siblings[i].Dot)
                return false;
        }

        return true;
    }

    private ulong ComputeHash()
    {
        var hash = Context.Fold(Mix64.Fold(0, (ulong)Context.Count));
        foreach (var sibling in Siblings)
            hash = Mix64.Fold(hash, sibling.Dot);
        hash = unchecked(hash + Cells.Sum);
        return hash == 0 ? 1 : hash;
    }
}
