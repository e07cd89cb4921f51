using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Cells;

/// <summary>
/// Merges another replica's state of a large object into the local one, at a cost proportional to the difference: it compares the
/// hash sums of ranges, and requests the cells of those that differ. Its driver repeatedly calls <see cref="Next"/> and executes
/// the step. The key accepts no changes meanwhile. Not thread-safe.
/// <para>Invariants: (1) all replies describe the same state of the holder; (2) merged cells are staged in pages that no record
/// references, and take effect only at the end, together with the clock; (3) a step's time and memory do not grow with the
/// object.</para>
/// </summary>
internal sealed class CellFetch
{
    /// <summary>The fixed cost of merging one range, in bytes, since it changes a page or two.</summary>
    private const int PieceBytes = 512;

    private readonly IPageStore _store;
    private readonly long _stepBytes;
    private readonly Stack<CellRange> _toQuery = [];
    private readonly Stack<(CellRange Range, ArraySegment<Cell> Cells)> _toMerge = [];
    private LargeMerge _merge;
    private CellMap _cells;
    private ulong _sourceHash;
    private long _unwritten;

    internal CellFetch(BucketKey key, LargeMerge merge, IPageStore store, long stepBytes)
    {
        Key = key;
        Cause = merge.Arriving;
        _merge = merge;
        _cells = merge.Held.Cells;
        _store = store;
        _stepBytes = stepBytes;
        if (!Cause.Cells.IsLarge) QueueAllCells();
        else for (var type = ObjectType.Hash; type < ObjectType.Stream; type++) _toQuery.Push(new CellRange(type));
    }

    public BucketKey Key { get; }

    /// <summary>The state that could not be merged at once.</summary>
    internal SiblingSet Cause { get; }

    internal bool HasStagedPages { get; private set; }

    /// <summary>The merged state, once the fetch is done.</summary>
    internal SiblingSet Result => _merge.With(_cells);

    /// <summary>Whether the holder still had every write that its digest covered.</summary>
    internal bool HasCause => _merge.Arriving.Context.Covers(Cause.Context);

    /// <summary>Whether it removes the cells that the holder has seen in its partition and no longer has.</summary>
    internal bool RemovesReapedCells => _merge.SeenByOther != SeenEvents.None;

    /// <exception cref="CellsException">A local page is unreadable.</exception>
    public FetchStep Next()
    {
        while (_unwritten < _stepBytes && _toMerge.TryPop(out var piece)) Merge(piece.Range, piece.Cells);
        if (_toMerge.Count == 0 && _toQuery.Count == 0) return new FetchStep.Done();
        if (_unwritten >= _stepBytes) return StagePages();
        var queries = new List<CellRangeQuery>();
        for (var bytes = 0;
            queries.Count < CellSource.MaxQueries && bytes < CellSource.MessageBytes && _toQuery.TryPop(out var range);)
        {
            queries.Add(new CellRangeQuery(range, range.In(_cells).Count));
            bytes += range.From.Length + range.To.Length;
        }
        return new FetchStep.Query(Cause.Cells.Holder, _sourceHash, [.. queries]);
    }

    /// <summary>
    /// Handles the holder's reply. Returns false, which fails the fetch, if its state is empty or differs from that of the first
    /// reply.
    /// </summary>
    /// <exception cref="CellsException">A local page is unreadable.</exception>
    public bool OnAnswer(SiblingSet state, ImmutableArray<CellRangeContent> pieces)
    {
        if (state.IsEmpty || (_sourceHash != 0 && _sourceHash != state.Hash)) return false;
        // Streams and arrays are queried only if either side has their cells.
        for (var type = ObjectType.Stream; _sourceHash == 0 && type <= ObjectTypes.Last; type++)
        {
            if (state.Cells.CountOf(type) + _cells.CountOf(type) > 0) _toQuery.Push(new CellRange(type));
        }
        _sourceHash = state.Hash;
        _merge = _merge with { Arriving = state };
        // The holder lost the object and recovered an older state. Cells missing from it were not removed, even if it had seen
        // them.
        if (!HasCause) _merge = _merge with { SeenByOther = SeenEvents.None };
        if (!state.Cells.IsLarge) QueueAllCells();
        foreach (var (range, sum, cells) in pieces.Reverse())
        {
            if (range.In(_cells).Sum == sum) continue;
            if (cells is null) _toQuery.Push(range);
            else _toMerge.Push((range, cells));
        }
        return true;
    }

    /// <summary>Returns the batch that deletes the pages that it has staged.</summary>
    internal PageBatch DeletionOfStaged()
    {
        var pages = new PageBatch(_store, Key);
        pages.DeleteStaged(_merge.Held.Cells, _cells);
        return pages;
    }

    private void QueueAllCells()
    {
        _toQuery.Clear();
        foreach (var type in ObjectTypes.WithCells)
            _toMerge.Push((new CellRange(type), _merge.Arriving.Cells.All(type).ToArray()));
    }

    private void Merge(CellRange range, ArraySegment<Cell> cells)
    {
        foreach (var (ours, theirs) in Cell.Pair(range.Of(_cells), cells))
        {
            if (_unwritten >= _stepBytes)
            {
                _toMerge.Push((range with { From = (ours ?? theirs)!.Name }, cells));
                return;
            }
            _cells = _cells.Replace(range.Type, ours, Cell.Merge(ours, _merge.OurKnownWrites, theirs, _merge.TheirKnownWrites));
            _unwritten += Math.Max(ours?.Bytes ?? 0, theirs?.Bytes ?? 0);
            if (theirs is not null) cells = cells[1..];
        }
        _unwritten += PieceBytes;
    }

    private FetchStep.Write StagePages()
    {
        var pages = new PageBatch(_store, Key);
        _cells = pages.StagePages(_merge.Held.Cells, _cells, isFirst: !HasStagedPages).On(_store, Key);
        _unwritten = 0;
        HasStagedPages = true;
        return new FetchStep.Write(pages);
    }
}

/// <summary>The next action that a <see cref="CellFetch"/> requests. A closed set.</summary>
internal abstract record FetchStep
{
    private FetchStep()
    {
    }

    /// <summary>Query the holder's state with this hash, or its current state if 0, then call OnAnswer.</summary>
    public sealed record Query(NodeId Holder, ulong Hash, ImmutableArray<CellRangeQuery> Queries) : FetchStep;

    /// <summary>Write these pages, and continue when they are readable.</summary>
    public sealed record Write(PageBatch Pages) : FetchStep;

    /// <summary>Give the fetch back to its replica.</summary>
    public sealed record Done : FetchStep;
}
