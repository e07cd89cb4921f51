namespace KvStore.Storage.Repairs;

/// <summary>
/// The blocks that were dropped after some moment. A snapshot holds the history from its creation, so that its reads of those
/// blocks still fail, instead of finding keys missing. One thread appends; any thread may read.
/// </summary>
internal sealed class DropHistory
{
    private volatile Drop? _next;

    /// <summary>Returns the history that begins after this drop.</summary>
    internal DropHistory Append(string path, IReadOnlyList<DamagedBlock> blocks) =>
        (_next = new Drop(path, blocks, new DropHistory())).Later;

    /// <param name="first">The lowest key of a read.</param>
    /// <param name="last">Its highest key; empty if it has no limit.</param>
    internal void ThrowIfDropped(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        for (Drop? drop = _next; drop is not null; drop = drop.Later._next)
        {
            foreach (DamagedBlock block in drop.Blocks)
            {
                if (first.SequenceCompareTo(block.Last) <= 0 && (last.IsEmpty || last.SequenceCompareTo(block.First) >= 0))
                    throw new CorruptionException(drop.Path, block.Offset, "the block was dropped after the snapshot was taken");
            }
        }
    }

    private sealed record Drop(string Path, IReadOnlyList<DamagedBlock> Blocks, DropHistory Later);
}
