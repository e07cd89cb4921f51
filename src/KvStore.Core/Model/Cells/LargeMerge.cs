using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// A replica's merge of two states, either of which may be large. It runs immediately if its cost is proportional to the received
/// data, and otherwise needs a <see cref="CellFetch"/>. A received digest is never stored: its clock is merged only together with
/// its cells.
/// </summary>
/// <param name="Held">The replica's state, opened for reading.</param>
/// <param name="Arriving">A small state, or a digest.</param>
/// <param name="Seen">The events that the replica has seen in its partition.</param>
/// <param name="SeenByOther">The events that the sender has seen, if it reported them.</param>
internal readonly record struct LargeMerge(SiblingSet Held, SiblingSet Arriving, SeenEvents Seen, SeenEvents SeenByOther)
{
    /// <summary>The cells of another key that the arriving state takes over, if this replica has exactly those.</summary>
    public CellMap? Source { get; init; }

    public KnownWrites OurKnownWrites => new(Held.Context, Seen);

    public KnownWrites TheirKnownWrites => new(Arriving.Context, SeenByOther);

    public bool NeedsFetch => IsLarge && !KeepsCells && !HasBase && !Replaces && Source is null;

    private bool IsLarge => Held.Cells.IsLarge || Arriving.Cells.IsLarge;

    /// <summary>
    /// Whether the held cells stay unchanged. Every change has a dot, so an older clock adds nothing. With equal clocks, one side
    /// may still hold cells that the other knows to be reaped.
    /// </summary>
    private bool KeepsCells => Held.Cells.Sum == Arriving.Cells.Sum && !Held.Cells.IsEmpty
        || (SeenByOther == SeenEvents.None && Held.Context.Covers(Arriving.Context) && !Arriving.Context.Covers(Held.Context));

    private bool HasBase => Arriving.Cells.Change?.FollowsFrom(Held.Context) == true;

    /// <summary>Whether the sender has seen every held write, so that only the cells that it sent remain.</summary>
    private bool Replaces => !Arriving.Cells.IsLarge && TheirKnownWrites.Covers(Held.Context);

    /// <summary>Returns the merged state; <see cref="Held"/> itself if nothing changes or a fetch is needed.</summary>
    public SiblingSet Result() => !IsLarge ? SiblingSet.Sync(Held, Arriving, Seen, SeenByOther)
        : KeepsCells ? With(Held.Cells)
        : HasBase ? With(Arriving.Cells.Change!.ApplyTo(Held.Cells, OurKnownWrites, TheirKnownWrites))
        : Replaces ? With(CellMap.Of(Survivors))
        : Source is { } source ? With(WithConcurrentCells(Arriving.Cells.Change!.ApplyToSource(source)))
        : Held;

    /// <summary>The merged heads and clock over cells that are merged already.</summary>
    public SiblingSet With(CellMap cells) => SiblingSet.SyncHeads(Held, Arriving, Seen, SeenByOther).With(cells);

    /// <summary>Adds the held versions that a rename has not seen. Only then does it read the cells that it replaces.</summary>
    private CellMap WithConcurrentCells(CellMap renamed)
    {
        if (TheirKnownWrites.Covers(Held.Context)) return renamed;
        foreach (var type in ObjectTypes.WithCells)
        {
            foreach (var ours in Held.Cells.All(type))
            {
                if (Cell.Merge(ours, OurKnownWrites, theirs: null, TheirKnownWrites) is not { } concurrent) continue;
                var theirs = renamed.Find(type, ours.Name.Span);
                renamed = renamed.Replace(type, theirs, Cell.Merge(concurrent, OurKnownWrites, theirs, TheirKnownWrites));
            }
        }
        return renamed;
    }

    private Cell[] Survivors(ObjectType type)
    {
        var kept = new List<Cell>();
        foreach (var theirs in Arriving.Cells.All(type))
        {
            var isNew = theirs.Earlier is null && !OurKnownWrites.Covers(theirs.Write.Dot);
            if ((isNew
                ? theirs
                : Cell.Merge(Held.Cells.Find(type, theirs.Name.Span), OurKnownWrites, theirs, TheirKnownWrites)) is { } cell)
                kept.Add(cell);
        }
        return [.. kept];
    }
}
