using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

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
