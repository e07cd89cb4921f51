using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// What a write makes of a state that has cells or totals, or gets them.
/// <para>Invariants: (1) every change of cells writes a head, so it has a dot, and an emptied object keeps its clock; (2) only its own incarnation replaces
/// a total, and every head carries on what is spent of them.</para>
/// </summary>
internal static class ObjectWrites
{
    /// <summary>Cells of a type that has lost are hidden, and so many go with each change.</summary>
    private const int HiddenAtOnce = 1024;

    /// <summary>A string or a delete takes the place of all cells, of the count, and of the strings that the context covers.</summary>
    public static SiblingSet Replace(SiblingSet held, VersionVector context, Sibling version) => held.IsPlain
        ? held.Update(context, version)
        : Add(
            held, context, version.With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, Spend(held))),
            stays: sibling => sibling.IsTotal || (sibling.Type == ObjectType.Bytes && !context.Covers(sibling.Dot)));

    /// <summary>As <see cref="Replace"/>, but a count that the writer has not seen stays beside his version: as a string, under the second dot.</summary>
    public static SiblingSet Put(SiblingSet held, VersionVector context, Sibling version, Dot second)
    {
        if (held.IsPlain || context.Covers(held.Context) || ObjectView.HeadOf(held) is not null || new Counter(held).Value is null)
            return Replace(held, context, version);
        var count = ObjectView.Flatten(held).Siblings[0];
        var written = Replace(held, context.Join(held.Context), version);
        return Replace(written, VersionVector.Empty, Sibling.OfValue(second, count.Value).With(default, count.Timestamp, count.ExpiresAt));
    }

    /// <summary>Writes what commands have made of an object's members, or a new object in the place of what is there.</summary>
    public static SiblingSet Write(SiblingSet held, Members members, long expiresAt, CellWrite write, RequestId mark = default)
    {
        var goesOn = members.Origin == held.Cells;
        var decidedAt = goesOn && ObjectView.HeadOf(held) is { } before && before.ExpiresAt == expiresAt ? before.DecidedAt : write.Timestamp;
        var head = Sibling.OfValue(write.Dot, default).With(mark, write.Timestamp, expiresAt).With(ObjectPart.HeadOf(members.Type, decidedAt, Spend(held)));
        var cells = goesOn
            ? Change(held, members, write)
            : CellMap.Of(type => type == members.Type ? [.. members.From(0).Select(member => new Cell(member.Name, member.Value, write))] : []);
        return Add(held, held.Context, head, stays: static sibling => sibling.IsTotal).With(cells);
    }

    /// <summary>Writes a number that was counted up to, or a counter's new expiry. Null where it is neither, and the string replaces what is there.</summary>
    /// <param name="held">The state.</param>
    /// <param name="version">The string as it is to be read.</param>
    /// <param name="history">How it came about.</param>
    /// <param name="second">Another dot, after the version's.</param>
    public static SiblingSet? Count(SiblingSet held, Sibling version, ValueHistory history, Dot second)
    {
        var counter = new Counter(held);
        var goesOn = !history.IsReplaced && counter.Value is not null;
        if ((history.Added is null && !goesOn) || Counter.NumberOf(version.Value.Span) is not { } value) return null;
        var spent = goesOn ? counter.Spent : counter.All();
        var isCarried = !history.IsReplaced && counter.Head?.ExpiresAt == version.ExpiresAt;
        var after = held;
        // A client's own write spends every total with an earlier stamp. This one has seen it, whatever the clocks say, so that head does not stay.
        var headStays = isCarried && held is { HeadCount: 1, Cells.IsEmpty: true } && counter.Head!.Request.IsNone;
        if (!headStays || history.Added is null || !spent.SequenceEqual(counter.Head!.Part?.Tallies ?? []))
        {
            // The zero that a count begins with was nobody's choice: it loses to any value that is set elsewhere.
            var start = value - (history.Added ?? 0) - (goesOn ? counter.Added : 0);
            var stamp = isCarried ? counter.Head!.Timestamp : held.IsEmpty && start == 0 && version.ExpiresAt == 0 ? HybridTimestamp.None : version.Timestamp;
            var head = Sibling.OfValue(version.Dot, Counter.TextOf(start)).With(default, stamp, version.ExpiresAt);
            after = Add(held, held.Context, head.With(ObjectPart.HeadOf(ObjectType.Bytes, HybridTimestamp.None, spent)), stays: static one => one.IsTotal);
        }
        return history.Added is { } added ? AddToTotal(after, added, second, version.Timestamp) : after;
    }

    /// <summary>
    /// The plain delete that ends a dead object, with its cells and totals, before it is reaped. Were they reaped at once, an owner that missed it would show
    /// them again under the next head. It is no later than what it ends, so it hides no write that is made meanwhile.
    /// </summary>
    public static SiblingSet End(SiblingSet held, Dot dot) =>
        Add(held, held.Context, Sibling.Tombstone(dot).With(default, SiblingView.Latest(held)!.Timestamp, expiresAt: 0), stays: static _ => false);

    private static ImmutableArray<Tally> Spend(SiblingSet held) => held.Siblings is [] or [{ Part: null or { Tallies: [] } }] ? [] : new Counter(held).All();

    private static SiblingSet AddToTotal(SiblingSet held, Int128 added, Dot dot, HybridTimestamp stamp)
    {
        var own = Array.Find(held.Siblings.ToArray(), sibling => sibling.IsTotal && sibling.Dot.Incarnation == dot.Incarnation);
        var before = own?.Part!.Tallies[0] ?? new Tally(dot, dot.Counter, 0);
        var total = Sibling.OfValue(dot, default).With(default, stamp, expiresAt: 0).With(ObjectPart.TotalOf(new Tally(dot, before.Began, before.Sum + added)));
        return Add(held, held.Context, total, stays: sibling => sibling != own);
    }

    private static CellMap Change(SiblingSet held, Members members, CellWrite write)
    {
        var (cells, written, removed) = (members.Cells, new List<Cell>(), new List<(ObjectType, ReadOnlyMemory<byte>)>());
        foreach (var name in members.Touched)
        {
            var draft = cells.Find(members.Type, name.Span);
            if (draft is null) removed.Add((members.Type, name));
            if (draft?.Write != CellWrite.None) continue;
            written.Add(new Cell(name, draft.Value, write));
            cells = cells.Replace(members.Type, draft, written[^1]);
        }
        for (var type = ObjectType.Hash; type <= ObjectType.SortedSet; type++)
        {
            for (long gone = 0, bytes = 0; type != members.Type && cells.CountOf(type) > 0 && gone < HiddenAtOnce && bytes < 1 << 20; gone++)
            {
                var hidden = cells.All(type).First();
                removed.Add((type, hidden.Name));
                (cells, bytes) = (cells.Replace(type, hidden, null), bytes + hidden.Bytes);
            }
        }
        if (!cells.IsLarge) return cells;
        written.Sort(static (a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span));
        return cells.With(new CellChange(held.Context, CellMap.Of(type => type == members.Type ? [.. written] : []), removed));
    }

    /// <summary>The state with one more sibling, and without cells.</summary>
    private static SiblingSet Add(SiblingSet held, VersionVector context, Sibling sibling, Predicate<Sibling> stays)
    {
        Invariant.Check(!held.Context.Covers(sibling.Dot));
        Sibling[] siblings = [.. Array.FindAll(held.Siblings.ToArray(), stays), sibling];
        Array.Sort(siblings, static (a, b) => a.Dot.CompareTo(b.Dot));
        return SiblingSet.Of(held.Context.Join(context).With(sibling.Dot), siblings);
    }
}
