using KvStore.Core.Causality;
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
    public long Bytes => Written.Bytes + Removed.Sum(static cell => (long)cell.Name.Length + Cell.Overhead);

    /// <summary>Merges only the listed cells. A merge of the full states would also leave all others unchanged.</summary>
    internal CellMap ApplyTo(CellMap held, KnownWrites ourKnownWrites, KnownWrites theirKnownWrites)
    {
        foreach (var (type, name) in Removed) Merge(type, name.Span, null);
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
}
