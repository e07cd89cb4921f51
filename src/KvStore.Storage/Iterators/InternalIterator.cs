using KvStore.Storage.Format;

namespace KvStore.Storage.Iterators;

/// <summary>
/// A cursor over the internal keys of a memtable, a block, a table, a level or a merge of them, in the order of
/// <see cref="InternalKey.Compare"/>. Used by one thread at a time. Steps do not allocate.
/// <para>Invariants:
/// 1. A new iterator is not positioned: <see cref="Valid"/> is false until the first seek.
/// 2. <see cref="Key"/>, <see cref="Value"/>, <see cref="Next"/> and <see cref="Prev"/> require <see cref="Valid"/>. The spans
///    are valid until the iterator moves or is disposed.
/// 3. Corruption throws <see cref="CorruptionException"/>; it never ends the iteration early.</para>
/// <para>They are not asserted, because a failed read can leave an iterator without a position. <c>MergingIteratorProperties</c>,
/// <c>LevelIteratorProperties</c> and <c>TableDamageSpec</c> check them.</para>
/// </summary>
internal abstract class InternalIterator : IDisposable
{
    public abstract bool Valid { get; }

    /// <summary>The current internal key.</summary>
    public abstract ReadOnlySpan<byte> Key { get; }

    public abstract ReadOnlySpan<byte> Value { get; }

    public abstract void SeekToFirst();

    public abstract void SeekToLast();

    /// <summary>Moves to the first entry at or after <paramref name="internalKey"/>.</summary>
    public abstract void Seek(ReadOnlySpan<byte> internalKey);

    public abstract void Next();

    public abstract void Prev();

    public abstract void Dispose();

    /// <summary>
    /// Moves past the current entry, which a range tombstone deletes. It may skip further entries that the tombstone deletes.
    /// </summary>
    /// <param name="end">The user key at which the tombstone ends.</param>
    /// <param name="tombstone">The tombstone's sequence number.</param>
    internal virtual void SkipDeleted(byte[] end, SequenceNumber tombstone) => Next();
}
