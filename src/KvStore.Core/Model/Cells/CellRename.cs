using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Cells;

/// <summary>The part of a <see cref="CellChange"/> that takes over the cells of another key.</summary>
/// <param name="Source">That key. The same write replaces its content.</param>
/// <param name="SourceSum">The hash sum of its cells. A replica that has other cells must fetch the result instead.</param>
/// <param name="Write">The write that all cells get.</param>
internal sealed record CellRename(Key Source, ulong SourceSum, CellWrite Write)
{
    /// <summary>The maximum size of its encoding.</summary>
    public long Bytes => Source.Length + ClockCodec.MaxDot + 4 * ClockCodec.MaxVarint;
}
