using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// One batch's delta to the cells of a large object. A replica may apply it only if its clock covers the delta's base.
/// </summary>
/// <param name="BaseContext">The base: the clock of the state that the batch changed.</param>
/// <param name="Written">The cells whose versions were replaced by a new one.</param>
/// <param name="Removed">The cells that were removed.</param>
internal sealed record CellChange(
    VersionVector BaseContext, CellMap Written, IReadOnlyList<(ObjectType Type, ReadOnlyMemory<byte> Name)> Removed)
{
    /// <summary>Up to this many names are removed one by one, and more in one pass.</summary>
    public const int FewRemoved = 8;

    /// <summary>The ranges in which all cells were removed. Later commands of the batch may have written some again.</summary>
    public IReadOnlyList<(ObjectType Type, CellSpan Range)> Cuts { get; init; } = [];

    /// <summary>The rename whose cells are the base; null if the key's own cells are.</summary>
    public CellRename? Rename { get; init; }

    public long Bytes => Written.Bytes + (Rename?.Bytes ?? 0)
        + Removed.Sum(static cell => (long)cell.Name.Length + Cell.Overhead)
        + Cuts.Sum(static cut => (long)cut.Range.First.Length + cut.Range.Last.Length + Cell.Overhead);

    /// <summary>Whether a state of its key with this clock has its base.</summary>
    public bool FollowsFrom(VersionVector clock) => Rename is null && clock.Covers(BaseContext);

    /// <summary>Returns the result of a rename, given exactly the cells that its source had.</summary>
    internal CellMap ApplyToSource(CellMap source)
    {
        Invariant.Check(source.Sum == Rename!.SourceSum, "all replicas rename the same cells");
        var cells = source.RenamedBy(Rename.Write);
        foreach (var (type, range) in Cuts) cells = cells.Cut(type, range);
        foreach (var (type, name) in Removed) cells = cells.Set(type, name.Span, null);
        foreach (var type in ObjectTypes.WithCells)
        {
            foreach (var cell in Written.All(type)) cells = cells.Set(type, cell.Name.Span, cell);
        }
        return cells;
    }

    /// <summary>Merges only the listed cells. A merge of the full states would also leave all others unchanged.</summary>
    internal CellMap ApplyTo(CellMap held, KnownWrites ourKnownWrites, KnownWrites theirKnownWrites)
    {
        // A replica that has concurrent writes must look at each cell, because those survive the removal.
        var hasConcurrentWrites = !BaseContext.Covers(ourKnownWrites.Clock);
        foreach (var (type, range) in Cuts)
        {
            held = hasConcurrentWrites
                ? RemoveKnown(held, type, [range], ourKnownWrites, theirKnownWrites)
                : held.Cut(type, range);
        }

        if (Removed.Count > FewRemoved)
        {
            foreach (var names in Removed.Where(static cell => cell.Type != ObjectType.Hash).GroupBy(static cell => cell.Type))
            {
                var ranges = CellSpan.OfEach(names.Select(static cell => cell.Name));
                held = RemoveKnown(held, names.Key, ranges, ourKnownWrites, theirKnownWrites);
            }
        }
        foreach (var (type, name) in Removed)
        {
            if (Removed.Count <= FewRemoved || type == ObjectType.Hash) Merge(type, name.Span, null);
        }
        foreach (var type in ObjectTypes.WithCells)
        {
            foreach (var cell in Written.All(type)) Merge(type, cell.Name.Span, cell);
        }
        return held;

        void Merge(ObjectType type, ReadOnlySpan<byte> name, Cell? theirs)
        {
            var ours = held.Find(type, name);
            held = held.Replace(type, ours, Cell.Merge(ours, ourKnownWrites, theirs, theirKnownWrites));
        }
    }

    private CellMap RemoveKnown(
        CellMap held, ObjectType type, CellSpan[] ranges, KnownWrites ourKnownWrites, KnownWrites theirKnownWrites) =>
        held.Filter(type, ranges, ours =>
        {
            // A cell that was written again is left to that merge. A replica that has the new version would otherwise lose it.
            var isWritten = Written.Find(type, ours.Name.Span) is not null;
            return isWritten ? ours : Cell.Merge(ours, ourKnownWrites, theirs: null, theirKnownWrites);
        });
}

/// <summary>The part of a <see cref="CellChange"/> that takes over the cells of another key.</summary>
/// <param name="Source">That key. The same write replaces its content.</param>
/// <param name="SourceSum">The hash sum of its cells. A replica that has other cells must fetch the result instead.</param>
/// <param name="Write">The write that all cells get.</param>
internal sealed record CellRename(Key Source, ulong SourceSum, CellWrite Write)
{
    /// <summary>The maximum size of its encoding.</summary>
    public long Bytes => Source.Length + ClockCodec.MaxDot + 4 * ClockCodec.MaxVarint;
}
