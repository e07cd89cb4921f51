using KvStore.Core.Cells;

namespace KvStore.Core.Causality;

/// <summary>A state's cells, for the store's own parts. Programs are shown <see cref="SiblingSet"/>, so what its members show could never change.</summary>
public static class StateCells
{
    extension(SiblingSet state)
    {
        public CellMap Cells => state.Cells;

        public SiblingSet With(CellMap cells) => state.With(cells);
    }
}
