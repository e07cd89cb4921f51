using KvStore.Core.Causality;

namespace KvStore.Core.Cells;

/// <summary>The write that created a version of a cell. All cells that one batch writes in an object share it.</summary>
internal sealed class CellWrite(Dot dot, HybridTimestamp timestamp)
{
    /// <summary>The placeholder for cells that are derived, or have no dot yet.</summary>
    public static readonly CellWrite None = new(default, HybridTimestamp.None);

    public Dot Dot { get; } = dot;

    public HybridTimestamp Timestamp { get; } = timestamp;

    internal ulong Hash { get; } = Mix64.Fold(0, dot);

    internal bool IsAfter(CellWrite other) => Timestamp == other.Timestamp ? Dot > other.Dot : Timestamp > other.Timestamp;
}
