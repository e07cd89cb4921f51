using KvStore.Core.Cells;

namespace KvStore.Core.Causality;

/// <summary>
/// Exposes a state's cells to KvStore's other assemblies. <see cref="SiblingSet"/> is public API, so types exposed by its own
/// members could never change.
/// </summary>
internal static class StateCells
{
    extension(SiblingSet state)
    {
        public CellMap Cells => state.Cells;

        public SiblingSet With(CellMap cells) => state.With(cells);
    }
}
