using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// Applies writes to collections and counters. A <em>cell</em> is one field, element or member. A <em>total</em> is a sibling
/// that sums one incarnation's increments. Any other sibling is a <em>head</em>: a collection's header, a string or a tombstone.
/// <para>Invariants: (1) every change of cells writes a head, so that it has a dot and an emptied object keeps its version
/// vector; (2) only its own incarnation updates a total; (3) each head records how much of each total was overwritten (spent), so
/// those increments never count again.</para>
/// </summary>
internal static class ObjectWrites
{
    /// <summary>The maximum number of hidden cells, those of a type that lost a conflict, that one change removes.</summary>
    private const int MaxHiddenRemovals = 1024;

    /// <summary>
    /// Writes a string or tombstone that replaces all cells, the counter, and the strings that the context covers.
    /// </summary>
    public static SiblingSet Replace(SiblingSet held, VersionVector context, Sibling version) => held.IsPlain
        ? held.Update(context, version)
        : Add(
            held, context, version.With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, OverwrittenTotals(held))),
            stays: sibling => sibling.IsTotal || (sibling.Type == ObjectType.Bytes && !context.Covers(sibling.Dot)));

    /// <summary>
    /// As <see cref="Replace"/>, but a counter that the writer has not seen in full stays. It keeps its dots, so that a client
    /// that has read it can still replace it. Only a value that no head can show is copied to a string under the second dot.
    /// </summary>
    public static SiblingSet Put(SiblingSet held, VersionVector context, Sibling version, Dot second)
    {
        if (held.IsPlain || !held.Discard(context).Any() || ObjectView.HeadOf(held) is not null)
            return Replace(held, context, version);

        held = WithoutCopiesSeenBy(context, held);
        var counter = new Counter(held);
        if (counter.Value is null)
        {
            var keepsCounter = counter.HasSiblingUnseenBy(context);
            return keepsCounter ? AddBesideCounter(held, context, version) : Replace(held, context, version);
        }
        if (counter.IsSeenBy(context)) return Replace(held, context, version);
        var hasSeenString = held.Siblings.ToArray().Any(one => counter.IsBeside(one) && context.Covers(one.Dot));
        if (version.IsTombstone && !hasSeenString)
            return SiblingSet.Wrap(held.Context.With(second), held.Siblings.ToArray()).With(held.Cells);

        // Increments that are stamped later than the new string would be added to it.
        var beside = AddBesideCounter(held, context, version);
        if (counter.CanBecomeSibling && new Counter(beside).Latest is null) return beside;

        var written = Add(
            held, context, version.With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, counter.All())),
            stays: one => one.IsTotal || (counter.IsBeside(one) && !context.Covers(one.Dot)));
        return Add(written, VersionVector.Empty, counter.CopyAs(second), stays: static _ => true);
    }

    /// <summary>Writes the commands' changes to an object's members, or a new object that replaces the current value.</summary>
    public static SiblingSet Write(
        SiblingSet held, Members members, long expiresAt, CellWrite write, RequestId mark = default,
        bool isExpiryProvisional = false)
    {
        var continues = members.Origin == held.Cells;
        var (decidedAt, touchedAt) = (continues ? ObjectView.HeadOf(held) : null) switch
        {
            { } before when before.ExpiresAt == expiresAt => (before.DecidedAt, before.TouchedAt),
            { } before => (before.DecidedAt, write.Timestamp.After(before.ExpirySetAt)),
            _ => (write.Timestamp, isExpiryProvisional ? Sibling.ProvisionalExpiry : HybridTimestamp.None),
        };
        // An export notices a replacement by this time. A step of one tick lets concurrent choices of a type or expiry still win.
        if (continues && members.IsRearranged && held.Cells.IsLarge) decidedAt = new HybridTimestamp(decidedAt.Value + 1);
        var head = new Sibling(write.Dot, default, isTombstone: false)
        {
            Request = mark, Timestamp = write.Timestamp, ExpiresAt = expiresAt, TouchedAt = touchedAt,
            Part = ObjectPart.HeadOf(members.Type, decidedAt, OverwrittenTotals(held)),
        };
        var cells = continues && !members.IsRebuilt ? Change(held, members, write)
            : members.TakesPagesTo(held.Cells) ? Rename(held, members, write)
            : CellMap.None.WithAll(members.Type, [.. members.Cells.All(members.Type).Select(cell =>
                continues && cell.Write != CellWrite.None ? cell : Cell.Of(cell.ToMember(), write))]);
        return Add(held, held.Context, head, stays: static sibling => sibling.IsTotal).With(cells);
    }

    /// <summary>
    /// Writes a counter's increment or new expiry. Returns null if the write is neither, and the string must replace the value.
    /// </summary>
    /// <param name="held">The state, to which the caller has applied a new expiry (<see cref="Touches"/>).</param>
    /// <param name="version">The string that readers are to see.</param>
    /// <param name="history">The way in which the commands derived it.</param>
    /// <param name="second">A second dot, later than the version's.</param>
    public static SiblingSet? WriteCounter(SiblingSet held, Sibling version, ValueHistory history, Dot second)
    {
        var counter = new Counter(held);
        var continues = !history.IsReplaced && counter.Value is not null;
        if ((history.Added is null && !continues) || Counter.NumberOf(version.Value.Span) is not { } value) return null;
        var spent = continues ? counter.Spent : counter.All();
        var isCarried = !history.IsReplaced && counter.Head is not null && counter.ExpiresAt == version.ExpiresAt;
        var expirySetAt = isCarried ? counter.ExpirySetAt
            : version.ExpiresAt == 0 ? HybridTimestamp.None : version.Timestamp;
        var after = held;
        // The head of a SET loses its request ID, and so becomes a base. If possible it keeps its dot, which a
        // concurrent touch needs.
        var headStays = isCarried && held is { HeadCount: 1, Cells.IsEmpty: true }
            && counter.Head!.ExpiresAt == version.ExpiresAt;
        if (!headStays || history.Added is null || !spent.SequenceEqual(counter.Head!.Part?.Tallies ?? []))
        {
            // A new counter's implicit zero gets no timestamp, so that it loses to any concurrently set value.
            var start = value - (history.Added ?? 0) - (continues ? counter.Added : 0);
            var stamp = isCarried ? counter.Head!.Timestamp
                : held.IsEmpty && start == 0 ? HybridTimestamp.None
                : version.Timestamp;
            var head = new Sibling(version.Dot, Counter.TextOf(start), isTombstone: false)
            {
                Timestamp = stamp, ExpiresAt = version.ExpiresAt, TouchedAt = expirySetAt,
            };
            after = Add(
                held, held.Context, head.With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, spent)),
                stays: static one => one.IsTotal);
        }
        else if (!counter.Head!.Request.IsNone)
            after = SiblingSet.Wrap(held.Context, Array.ConvertAll(held.Siblings.ToArray(), static one => one.WithoutRequest()));
        return history.Added is { } added ? AddToTotal(after, added, second, version, expirySetAt) : after;
    }

    /// <summary>
    /// Replaces a dead object, its cells and its totals with a plain tombstone before it is reaped. If they were reaped directly,
    /// a primary that missed the reap would show them again under the next head. The tombstone is no later than the object, so it
    /// hides no concurrent write.
    /// </summary>
    public static SiblingSet End(SiblingSet held, Dot dot) =>
        Add(
            held, held.Context, Sibling.Tombstone(dot).With(default, SiblingView.Latest(held)!.Timestamp, expiresAt: 0),
            stays: static _ => false);

    /// <summary>The head beside a copy has replaced the same increments, so they stay spent.</summary>
    private static SiblingSet WithoutCopiesSeenBy(VersionVector context, SiblingSet held)
    {
        var counter = new Counter(held);
        var kept = Array.FindAll(held.Siblings.ToArray(), version => !counter.IsCopySeenBy(version, context));
        return kept.Length == held.Count ? held : SiblingSet.Wrap(held.Context, kept).With(held.Cells);
    }

    /// <summary>Adds a version that replaces no more increments, as if it were written at a replica that lacks them.</summary>
    private static SiblingSet AddBesideCounter(SiblingSet held, VersionVector context, Sibling version)
    {
        var part = ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, [.. new Counter(held).Replaced()]);
        return Add(held, context, version.With(part), Stays);

        bool Stays(Sibling sibling) =>
            sibling.IsTotal || Counter.IsBase(sibling) || (sibling.Type == ObjectType.Bytes && !context.Covers(sibling.Dot));
    }

    private static ImmutableArray<Tally> OverwrittenTotals(SiblingSet held) =>
        held.Siblings is [] or [{ Part: null or { Tallies: [] } }] ? [] : new Counter(held).All();

    private static SiblingSet AddToTotal(SiblingSet held, Int128 added, Dot dot, Sibling version, HybridTimestamp expirySetAt)
    {
        var own = Array.Find(held.Siblings.ToArray(), sibling => sibling.IsTotal && sibling.Dot.Incarnation == dot.Incarnation);
        var before = own?.Part!.Tallies[0] ?? new Tally(dot, dot.Counter, 0);
        var total = new Sibling(dot, default, isTombstone: false)
        {
            ExpiresAt = expirySetAt == HybridTimestamp.None ? 0 : version.ExpiresAt, TouchedAt = expirySetAt,
            Timestamp = version.Timestamp, Part = ObjectPart.TotalOf(new Tally(dot, before.Began, before.Sum + added)),
        };
        return Add(held, held.Context, total, stays: sibling => sibling != own);
    }

    private static CellMap Change(SiblingSet held, Members members, CellWrite write)
    {
        var cells = members.Cells;
        var written = new List<Cell>();
        var removed = new List<(ObjectType, ReadOnlyMemory<byte>)>();
        HashSet<Cell>? withNewExpiry = null;
        foreach (var name in members.Touched)
        {
            var draft = cells.Find(members.Type, name.Span);
            if (draft is null) removed.Add((members.Type, name));
            else if (draft.TouchedAt != HybridTimestamp.None && (withNewExpiry ??= []).Add(draft)) written.Add(draft);
            if (draft?.Write != CellWrite.None) continue;
            written.Add(Cell.Of(draft.ToMember(), write));
            cells = cells.Replace(members.Type, draft, written[^1]);
        }
        for (var type = ObjectType.Hash; type <= ObjectTypes.Last; type++)
        {
            for (long gone = 0, bytes = 0;
                type != members.Type && cells.CountOf(type) > 0 && gone < MaxHiddenRemovals && bytes < 1 << 20; gone++)
            {
                var hidden = cells.All(type).First();
                removed.Add((type, hidden.Name));
                cells = cells.Replace(type, hidden, null);
                bytes += hidden.Bytes;
            }
        }
        if (!cells.IsLarge) return cells;
        written.Sort(static (a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span));
        return cells.With(new CellChange(held.Context, CellMap.Of(type => type == members.Type ? [.. written] : []), removed)
        {
            Cuts = [.. members.Cuts.Select(range => (members.Type, range))],
        });
    }

    /// <summary>Takes over the cells of another key, with the changes that the batch has made to them at either key.</summary>
    private static CellMap Rename(SiblingSet held, Members members, CellWrite write)
    {
        var source = members.Origin!;
        List<Cell> written = [];
        List<(ObjectType, ReadOnlyMemory<byte>)> removed = [];
        var byName = Comparer<ReadOnlyMemory<byte>>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span));
        foreach (var name in new SortedSet<ReadOnlyMemory<byte>>(members.Touched, byName))
        {
            if (members.Find(name.Span) is { } member) written.Add(Cell.Of(member, write));
            else removed.Add((members.Type, name));
        }

        var change = new CellChange(held.Context, CellMap.None.WithAll(members.Type, [.. written]), removed)
        {
            Cuts = [.. members.Cuts.Select(range => (members.Type, range))],
            Rename = new CellRename(source.Pages!.Key, source.Sum, write),
        };
        return change.ApplyToSource(source).With(change);
    }

    /// <summary>The state with one more sibling, and without cells.</summary>
    private static SiblingSet Add(SiblingSet held, VersionVector context, Sibling sibling, Predicate<Sibling> stays)
    {
        Invariant.Check(!held.Context.Covers(sibling.Dot));
        if (held.Siblings is [var only] && !stays(only))
            return new SiblingSet(held.Context.Join(context).With(sibling.Dot), sibling);
        Sibling[] siblings = [.. Array.FindAll(held.Siblings.ToArray(), stays), sibling];
        Array.Sort(siblings, static (a, b) => a.Dot.CompareTo(b.Dot));
        return SiblingSet.Wrap(held.Context.Join(context).With(sibling.Dot), siblings);
    }
}
