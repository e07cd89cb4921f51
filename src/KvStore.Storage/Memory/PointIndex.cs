using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Memory;

/// <summary>
/// A hash index from a key to its newest entry in a memtable's skip list, so that most point reads cost one cache line here
/// instead of a search. It is four-way set-associative, like a CPU cache: a fifth key in a set evicts another, whose reads fall
/// back to searching.
/// <para>One writer, which indexes an entry after linking it into the list; readers take no lock. Owner: the memtable, which
/// frees it on its last release.</para>
/// <para>Invariants:
/// 1. A slot holds the newest entry of its key, although a reader may have loaded it before a newer one was set.
/// 2. The slots of a set fill in order and are never freed, so a set with a free slot has evicted no key.</para>
/// <para>Asserting them would slow each insertion. <c>PointIndexProperties</c> checks them.</para>
/// </summary>
internal sealed unsafe class PointIndex
{
    private const int Ways = 4;
    private const int CacheLine = 64;
    private const int PrefetchedLines = 4;
    private const int TagShift = 48;
    private const ulong AddressBits = (1UL << TagShift) - 1;

    /// <summary>The assumed size of a small entry with its node. More entries than slots only makes reads slower.</summary>
    private const int BytesAnEntry = 128;

    private const long MaxEntries = 1 << 22;

    private readonly void* _memory;
    private readonly ulong* _places;
    private readonly ulong _lastSet;

    internal PointIndex(long expectedBytes)
    {
        ulong sets = BitOperations.RoundUpToPowerOf2(
            (ulong)Math.Clamp(expectedBytes / BytesAnEntry, CacheLine, MaxEntries) / Ways);
        _lastSet = sets - 1;
        Bytes = (long)sets * Ways * sizeof(ulong);
        // Zeroed memory from the system, which commits a page only when it is touched.
        _memory = NativeMemory.AllocZeroed((nuint)Bytes + CacheLine);
        _places = (ulong*)(((nuint)_memory + CacheLine - 1) & ~(nuint)(CacheLine - 1));
    }

    /// <summary>The result of an index lookup.</summary>
    internal enum Answer
    {
        /// <summary>The key may be in the list.</summary>
        Unknown = 0,

        /// <summary>The key is not in the list.</summary>
        Absent,

        /// <summary>The returned node is the key's newest entry.</summary>
        Known,
    }

    internal long Bytes { get; }

    internal Answer Find(ulong hash, ReadOnlySpan<byte> key, out SkipList.Node* node)
    {
        ulong* set = SetOf(hash);
        for (int way = 0; way < Ways; way++)
        {
            ulong place = Volatile.Read(ref set[way]);
            node = NodeOf(place);
            if (node == null)
                return Answer.Absent;
            if (place >> TagShift == hash >> TagShift && SkipList.Node.Key(node).SequenceEqual(key))
                return Answer.Known;
        }

        node = null;
        return Answer.Unknown;
    }

    /// <summary>Indexes a node. REQUIRES: it is in the list, and is newer than any indexed node of its key.</summary>
    internal void Set(ulong hash, SkipList.Node* node)
    {
        ulong* set = SetOf(hash);
        int way = 0;
        while (way < Ways && set[way] != 0 && !IsOfKey(set[way], hash, SkipList.Node.Key(node)))
            way++;
        if (way == Ways)
            way = (int)(hash >> (TagShift - 2)) & (Ways - 1);
        Volatile.Write(ref set[way], (ulong)node | (hash >> TagShift << TagShift));
    }

    internal void Prefetch(ulong hash) => BlockMemory.Prefetch(SetOf(hash));

    /// <summary>Prefetches the beginning of the entry that probably has the key with this hash.</summary>
    internal void PrefetchEntry(ulong hash)
    {
        ulong* set = SetOf(hash);
        for (int way = 0; way < Ways; way++)
        {
            if (set[way] >> TagShift != hash >> TagShift)
                continue;
            for (int line = 0; line < PrefetchedLines; line++)
                BlockMemory.Prefetch((byte*)NodeOf(set[way]) + (line * CacheLine));
        }
    }

    internal void Free() => NativeMemory.Free(_memory);

    private static bool IsOfKey(ulong place, ulong hash, ReadOnlySpan<byte> key) =>
        place >> TagShift == hash >> TagShift && SkipList.Node.Key(NodeOf(place)).SequenceEqual(key);

    /// <summary>Extracts the node pointer. User addresses have 47 bits, so the top 16 bits hold a tag from the hash.</summary>
    private static SkipList.Node* NodeOf(ulong place) => (SkipList.Node*)(place & AddressBits);

    private ulong* SetOf(ulong hash) => _places + ((hash & _lastSet) * Ways);
}
