using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Storage.Format;

namespace KvStore.Storage.Iterators;

/// <summary>
/// Merges several sorted iterators, in both directions. It owns and disposes them. If two hold the same internal key, the earlier
/// child's entry comes first.
/// <para>Invariants:
/// 1. The valid children form a heap ordered by the current direction, whose top is the current entry.
/// 2. Moving forward, every other child is after the current entry; moving backward, before it. Changing direction repositions
///    them.
/// 3. The first eight bytes of each child's key are cached as a number, so that most comparisons read no key.</para>
/// <para>Asserting them would compare keys at each step. <c>MergingIteratorProperties</c> checks them.</para>
/// </summary>
internal sealed class MergingIterator : InternalIterator
{
    private readonly InternalIterator[] _children;
    private readonly Source[] _heap;
    private int _count;         // The size of the heap.
    private bool _forward = true;
    private byte[] _turnKey = [];

    public MergingIterator(InternalIterator[] children)
    {
        _children = children;
        _heap = new Source[children.Length];
    }

    public override bool Valid => _count > 0;

    public override ReadOnlySpan<byte> Key => _heap[0].Iterator.Key;

    public override ReadOnlySpan<byte> Value => _heap[0].Iterator.Value;

    public override void SeekToFirst()
    {
        foreach (InternalIterator child in _children)
            child.SeekToFirst();
        BuildHeap(forward: true);
    }

    public override void SeekToLast()
    {
        foreach (InternalIterator child in _children)
            child.SeekToLast();
        BuildHeap(forward: false);
    }

    public override void Seek(ReadOnlySpan<byte> internalKey)
    {
        foreach (InternalIterator child in _children)
            child.Seek(internalKey);
        BuildHeap(forward: true);
    }

    public override void Next()
    {
        if (!_forward)
            TurnForward();
        InternalIterator top = _heap[0].Iterator;
        top.Next();
        RestoreTop(top);
    }

    public override void Prev()
    {
        if (_forward)
            TurnBackward();
        InternalIterator top = _heap[0].Iterator;
        top.Prev();
        RestoreTop(top);
    }

    public override void Dispose()
    {
        foreach (InternalIterator child in _children)
            child.Dispose();
        _count = 0;
    }

    internal override void SkipDeleted(byte[] end, SequenceNumber tombstone)
    {
        if (!_forward)
            TurnForward();
        InternalIterator top = _heap[0].Iterator;
        top.SkipDeleted(end, tombstone);
        RestoreTop(top);
    }

    private void TurnForward()
    {
        InternalIterator current = _heap[0].Iterator;
        int ordinal = _heap[0].Ordinal;
        ReadOnlySpan<byte> key = CopyTurnKey(current);
        for (int i = 0; i < _children.Length; i++)
        {
            InternalIterator child = _children[i];
            if (child == current)
                continue;
            child.Seek(key);
            // The same key of an earlier child has been passed already.
            if (i < ordinal && child.Valid && child.Key.SequenceEqual(key))
                child.Next();
        }
        BuildHeap(forward: true);
    }

    private void TurnBackward()
    {
        InternalIterator current = _heap[0].Iterator;
        int ordinal = _heap[0].Ordinal;
        ReadOnlySpan<byte> key = CopyTurnKey(current);
        for (int i = 0; i < _children.Length; i++)
        {
            InternalIterator child = _children[i];
            if (child == current)
                continue;
            child.Seek(key);
            if (i < ordinal && child.Valid && child.Key.SequenceEqual(key))
                continue;
            if (child.Valid)
                child.Prev();
            else
                child.SeekToLast();
        }
        BuildHeap(forward: false);
    }

    private ReadOnlySpan<byte> CopyTurnKey(InternalIterator current)
    {
        ReadOnlySpan<byte> key = current.Key;
        if (_turnKey.Length < key.Length)
            _turnKey = new byte[key.Length * 2];
        key.CopyTo(_turnKey);
        return _turnKey.AsSpan(0, key.Length);
    }

    private void BuildHeap(bool forward)
    {
        _forward = forward;
        _count = 0;
        for (int i = 0; i < _children.Length; i++)
            if (_children[i].Valid)
                _heap[_count++] = new Source(_children[i], i, PrefixOf(_children[i].Key));
        for (int i = _count / 2 - 1; i >= 0; i--)
            SiftDown(i);
    }

    // Restores the heap after its top iterator has moved.
    private void RestoreTop(InternalIterator top)
    {
        if (top.Valid)
        {
            if (_count == 1)
                return;
            _heap[0].Prefix = PrefixOf(top.Key);
        }
        else
        {
            _heap[0] = _heap[--_count];
            _heap[_count] = default;
        }
        SiftDown(0);
    }

    private void SiftDown(int at)
    {
        Span<Source> heap = _heap.AsSpan(0, _count);
        while (true)
        {
            int first = 2 * at + 1;
            if (first >= heap.Length)
                return;
            if (first + 1 < heap.Length && Precedes(in heap[first + 1], in heap[first]))
                first++;
            if (!Precedes(in heap[first], in heap[at]))
                return;
            (heap[at], heap[first]) = (heap[first], heap[at]);
            at = first;
        }
    }

    private bool Precedes(in Source left, in Source right)
    {
        if (left.Prefix != right.Prefix)
            return left.Prefix < right.Prefix == _forward;
        int order = InternalKey.Compare(left.Iterator.Key, right.Iterator.Key);
        return (order != 0 ? order < 0 : left.Ordinal < right.Ordinal) == _forward;
    }

    // The first eight bytes of the user key as a big-endian number, padded with zeros: ordered as the keys are, or equal.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong PrefixOf(ReadOnlySpan<byte> internalKey)
    {
        int length = internalKey.Length - InternalKey.TrailerSize;
        ulong word = BinaryPrimitives.ReverseEndianness(Unsafe.ReadUnaligned<ulong>(ref MemoryMarshal.GetReference(internalKey)));
        return length >= sizeof(ulong) ? word : length == 0 ? 0 : word & ulong.MaxValue << (64 - 8 * length);
    }

    private struct Source(InternalIterator iterator, int ordinal, ulong prefix)
    {
        public readonly InternalIterator Iterator = iterator;
        public readonly int Ordinal = ordinal;
        public ulong Prefix = prefix;
    }
}
