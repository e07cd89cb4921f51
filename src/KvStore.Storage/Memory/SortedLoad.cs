using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Storage.Format;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Memory;

/// <summary>
/// Bulk-loads a memtable during recovery. It sorts the entries first, so that each is inserted next to the previous one;
/// inserting them in log order would search the whole list, in cold memory, every time. Holds the offsets of keys and values in
/// the caller's buffer, so nothing is copied and the buffer may move between calls. Not thread-safe.
/// <para>It radix-sorts on the eight bytes after the prefix that all keys share, and breaks ties by comparison.</para>
/// </summary>
internal sealed unsafe class SortedLoad : IDisposable
{
    internal const int Capacity = 1 << 19;
    private const int NodeOverhead = 44;
    private const int Ahead = 8;

    private readonly Entry* _entries = (Entry*)NativeMemory.Alloc(Capacity, (nuint)sizeof(Entry));
    private readonly Slot* _slots = (Slot*)NativeMemory.Alloc(2 * Capacity, (nuint)sizeof(Slot));
    private int _shared;

    /// <summary>The buffer, while <see cref="MoveTo"/> has it pinned.</summary>
    private byte* _source;

    /// <summary>The approximate size that the buffered entries will have in the memtable.</summary>
    internal long Bytes { get; private set; }

    internal int Count { get; private set; }

    internal bool IsFull => Count == Capacity;

    /// <summary>The highest buffered sequence number. REQUIRES: the load is not empty.</summary>
    internal SequenceNumber LastSequence
    {
        get
        {
            Invariant.Check(Count > 0, "An empty load has no last sequence number.");
            return new SequenceNumber(_entries[Count - 1].Trailer >> 8);
        }
    }

    /// <summary>
    /// Adds an entry. REQUIRES: sequence numbers increase, and all calls up to <see cref="MoveTo"/> pass the same source.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal void Add(SequenceNumber sequence, ValueKind kind, ReadOnlySpan<byte> source, Range key, Range value)
    {
        Entry* entry = _entries + Count;
        (entry->Key, entry->KeyLength) = key.GetOffsetAndLength(source.Length);
        (entry->Value, entry->ValueLength) = value.GetOffsetAndLength(source.Length);
        entry->Trailer = InternalKey.Pack(sequence, kind);
        _shared = Count == 0 ? entry->KeyLength : source[key].CommonPrefixLength(source.Slice(_entries->Key, _shared));
        Count++;
        Bytes += entry->KeyLength + entry->ValueLength + NodeOverhead;
    }

    /// <summary>Inserts all entries into a list and empties the load.</summary>
    internal void MoveTo(SkipList list, PointIndex index, ReadOnlySpan<byte> source)
    {
        fixed (byte* pinned = source)
        {
            _source = pinned;
            Insert(list, index);
            _source = null;
        }

        Count = 0;
        Bytes = 0;
    }

    public void Dispose()
    {
        NativeMemory.Free(_entries);
        NativeMemory.Free(_slots);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Insert(SkipList list, PointIndex index)
    {
        Slot* sorted = Sort();
        SkipList.Node* before = null;
        for (int i = 0; i < Count; i++)
        {
            if (i + (2 * Ahead) < Count)
                BlockMemory.Prefetch(_entries + sorted[i + (2 * Ahead)].Index);
            if (i + Ahead < Count)
                PrefetchBytes(_entries + sorted[i + Ahead].Index);
            Entry* entry = _entries + sorted[i].Index;
            SkipList.Node* node = list.InsertNext(
                KeyOf(entry), entry->Trailer, new ReadOnlySpan<byte>(_source + entry->Value, entry->ValueLength));
            // Among equal keys the newest comes first, and only that one is indexed.
            if (before == null || !SkipList.Node.Key(before).SequenceEqual(KeyOf(entry)))
                index.Set(UserKeyHash.Of(KeyOf(entry)), node);
            before = node;
        }
    }

    private ReadOnlySpan<byte> KeyOf(Entry* entry) => new(_source + entry->Key, entry->KeyLength);

    private void PrefetchBytes(Entry* entry)
    {
        BlockMemory.Prefetch(_source + entry->Key);
        BlockMemory.Prefetch(_source + entry->Value + Math.Max(0, entry->ValueLength - 1));
    }

    // The input is newest first and each pass is stable, so equal keys come out newest first.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Slot* Sort()
    {
        Slot* from = _slots, to = _slots + Capacity;
        var counts = new int[sizeof(ulong) * 256];
        for (int i = 0; i < Count; i++)
        {
            int index = Count - 1 - i;
            ulong digits = Digits(_entries + index, _shared);
            from[i] = new Slot { Digits = digits, Index = index };
            for (int digit = 0; digit < sizeof(ulong); digit++)
                counts[(digit << 8) + (byte)(digits >> (8 * digit))]++;
        }

        for (int digit = 0; digit < sizeof(ulong); digit++)
        {
            if (Count == 0 || counts[(digit << 8) + (byte)(from[0].Digits >> (8 * digit))] == Count)
                continue; // All keys have the same byte here.
            Distribute(from, to, counts.AsSpan(digit << 8, 256), 8 * digit);
            Slot* sorted = to;
            to = from;
            from = sorted;
        }

        SortEquals(from);
        return from;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Distribute(Slot* from, Slot* to, Span<int> counts, int shift)
    {
        int start = 0;
        foreach (ref int count in counts)
        {
            int end = start + count;
            count = start;
            start = end;
        }

        for (int i = 0; i < Count; i++)
            to[counts[(byte)(from[i].Digits >> shift)]++] = from[i];
    }

    private void SortEquals(Slot* slots)
    {
        for (int start = 0, end; start < Count; start = end)
        {
            bool inOrder = true;
            for (end = start + 1; end < Count && slots[end].Digits == slots[start].Digits; end++)
                inOrder = inOrder && Compare(slots[end - 1], slots[end]) < 0;
            if (!inOrder)
                new Span<Slot>(slots + start, end - start).Sort(Compare);
        }
    }

    private int Compare(Slot left, Slot right)
    {
        int order = KeyOf(_entries + left.Index).SequenceCompareTo(KeyOf(_entries + right.Index));
        return order != 0 ? order : right.Index.CompareTo(left.Index);
    }

    private ulong Digits(Entry* entry, int from)
    {
        int length = entry->KeyLength - from;
        if (length >= sizeof(ulong))
            return BinaryPrimitives.ReverseEndianness(Unsafe.ReadUnaligned<ulong>(_source + entry->Key + from));
        ulong digits = 0;
        for (int i = 0; i < length; i++)
            digits |= (ulong)_source[entry->Key + from + i] << (56 - (8 * i));
        return digits;
    }

    private struct Entry
    {
        internal int Key;
        internal int Value;
        internal int KeyLength;
        internal int ValueLength;
        internal ulong Trailer;
    }

    private struct Slot
    {
        internal ulong Digits;
        internal int Index;
    }
}
