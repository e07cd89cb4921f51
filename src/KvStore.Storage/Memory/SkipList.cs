using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Memory;

/// <summary>
/// The sorted entries of a memtable, in arena memory: a skip list (Pugh 1990) with lock-free readers and searches. One thread
/// at a time creates nodes, and one links them. The memory must outlive every reader, which <see cref="MemTable"/> ensures by
/// reference counting.
/// <para>Invariants:
/// 1. An entry is never changed or removed. A forward link changes only to a new node that precedes its old target.
/// 2. A link caches the first eight bytes of its target's key, so that most search steps do not touch the target. The writer
///    stores the pointer before the prefix, and a reader loads them in the opposite order. A reader that sees a half-finished
///    update may skip the new node, which is not yet visible to it, but never an older one.
/// 3. Keys with equal prefixes are compared in full, at the node.
/// 4. A search for a new node yields nodes that precede it. By 1 they still do when it is linked, which continues from them.
/// </para>
/// <para>Asserting them would slow each insertion. <c>MemTableProperties</c> and <c>BatchInsertionSpec</c> check them.</para>
/// </summary>
internal sealed unsafe class SkipList
{
    private const int MaxHeight = 12;

    /// <summary>The lowest level with so few nodes that they stay in the processor's cache.</summary>
    private const int CachedLevel = 4;

    private readonly Arena _arena;
    private readonly Node* _head;
    private readonly Node*[] _path = new Node*[MaxHeight];
    private Node* _last;
    private int _height = 1;
    private ulong _random = 0x9E37_79B9_7F4A_7C15;

    internal SkipList(Arena arena)
    {
        _arena = arena;
        _head = NewNode(MaxHeight, [], [], 0);
        for (int level = 0; level < MaxHeight; level++)
        {
            *Node.Links(_head, level) = new Link { Target = null, Prefix = ulong.MaxValue };
            _path[level] = _head;
        }
    }

    internal Node* First => NextOf(_head);

    internal static Node* NextOf(Node* node) => (Node*)Volatile.Read(ref *(nint*)&Node.Links(node, 0)->Target);

    /// <summary>Adds an entry; no two may have the same user key and trailer. One thread at a time.</summary>
    internal Node* Insert(ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        ulong prefix = PrefixOf(key);
        fixed (byte* keyBytes = key)
        {
            var target = new Target { Prefix = prefix, Key = keyBytes, Length = key.Length, Trailer = trailer };
            if (!FollowsLast(in target))
                FindPath(in target);
        }

        return Splice(prefix, key, trailer, value);
    }

    /// <summary>
    /// Like <see cref="Insert"/>, for entries that arrive in ascending order. The search starts at the previous insertion, and
    /// climbs only as high as the distance requires (Pugh's search finger).
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal Node* InsertNext(ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        ulong prefix = PrefixOf(key);
        fixed (byte* keyBytes = key)
        {
            var target = new Target { Prefix = prefix, Key = keyBytes, Length = key.Length, Trailer = trailer };
            if (_last == null || !IsBefore(_last, in target))
                FindPath(in target);
            else
                FindPathFromLast(in target);
        }

        return Splice(prefix, key, trailer, value);
    }

    /// <summary>Creates the node of an entry for <see cref="SearchAll"/>. No reader finds it until then.</summary>
    internal Insertion Prepare(ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        int height = NextHeight();
        return new Insertion { Entry = NewNode(height, key, value, trailer), Prefix = PrefixOf(key), Height = height };
    }

    /// <summary>
    /// Finds the places of a few new nodes, for <see cref="LinkAll"/>. Thread-safe. A search is a chain of dependent cache
    /// misses, so the searches advance in turn, and their misses overlap.
    /// </summary>
    /// <param name="isShared">Whether other threads may be linking nodes.</param>
    internal void SearchAll(Insertion* insertions, int count, bool isShared)
    {
        Insertion** open = stackalloc Insertion*[count];
        Insertion** end = open;
        for (Insertion* insertion = insertions; insertion < insertions + count; insertion++)
        {
            // Three of four nodes have one level, so most overwrites need no search.
            if (insertion->Height == 1 && insertion->Newest != null)
                Node.Links(insertion->Entry, 0)->Target = isShared ? StepBack(insertion) : insertion->Newest->Previous;
            else
                SearchCachedLevels(*end++ = insertion);
        }

        while (end > open)
        {
            for (Insertion** at = open; at < end;)
            {
                if (Step(*at))
                    at++;
                else
                    *at = *--end;
            }
        }
    }

    /// <summary>Links the nodes of a search. One thread at a time.</summary>
    internal void LinkAll(Insertion* insertions, int count)
    {
        // In reverse, so that ascending keys with one predecessor need not pass each other.
        for (int i = count - 1; i >= 0; i--)
            Complete(insertions + i);
        _last = null;
    }

    /// <summary>Whether a linked node is the newest of its key. Only for the thread that links.</summary>
    internal static bool IsNewest(Node* node) => !Node.Key(node->Previous).SequenceEqual(Node.Key(node));

    /// <summary>Returns the first node at or after (key, trailer), or null.</summary>
    internal Node* Seek(ReadOnlySpan<byte> key, ulong trailer)
    {
        fixed (byte* keyBytes = key)
        {
            var target = new Target { Prefix = PrefixOf(key), Key = keyBytes, Length = key.Length, Trailer = trailer };
            Node* node = NextOf(LastBefore(in target));
            while (node != null && IsBefore(node, in target))
                node = NextOf(node);
            return node;
        }
    }

    /// <summary>Returns the last node before (key, trailer), or null.</summary>
    internal Node* SeekBefore(ReadOnlySpan<byte> key, ulong trailer)
    {
        fixed (byte* keyBytes = key)
        {
            var target = new Target { Prefix = PrefixOf(key), Key = keyBytes, Length = key.Length, Trailer = trailer };
            Node* node = LastBefore(in target);
            while (NextOf(node) is var next && next != null && IsBefore(next, in target))
                node = next;
            return node == _head ? null : node;
        }
    }

    internal Node* Last()
    {
        Node* node = _head;
        for (int level = Volatile.Read(ref _height) - 1; level >= 0; level--)
        {
            while ((Node*)Volatile.Read(ref *(nint*)&Node.Links(node, level)->Target) is var next && next != null)
                node = next;
        }

        return node == _head ? null : node;
    }

    /// <summary>
    /// Returns whether the target directly follows the last insertion, so that in-order appends can reuse its path.
    /// </summary>
    private bool FollowsLast(in Target target)
    {
        if (_last == null || !IsBefore(_last, in target))
            return false;
        Link* after = Node.Links(_last, 0);
        return after->Target == null || !IsBefore(after, in target);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Node* Splice(ulong prefix, ReadOnlySpan<byte> key, ulong trailer, ReadOnlySpan<byte> value)
    {
        int height = NextHeight();
        Node* node = NewNode(height, key, value, trailer);
        for (int level = 0; level < height; level++)
        {
            LinkAfter(_path[level], node, level, prefix);
            _path[level] = node;
        }

        return _last = node;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void LinkAfter(Node* previous, Node* node, int level, ulong prefix)
    {
        Link* before = Node.Links(previous, level);
        if (level == 0)
        {
            node->Previous = previous;
            if (before->Target != null)
                Volatile.Write(ref *(nint*)&before->Target->Previous, (nint)node);
        }

        *Node.Links(node, level) = *before;
        Volatile.Write(ref *(nint*)&before->Target, (nint)node);
        Volatile.Write(ref before->Prefix, prefix);
    }

    private void FindPath(in Target target)
    {
        Descend(_head, _height - 1, in target);
        for (int level = _height; level < MaxHeight; level++)
            _path[level] = _head;
    }

    /// <summary>
    /// Updates the path from the last insertion. REQUIRES: the last inserted node is before the target. The path is then before
    /// the target on every level, and is already correct from the first level whose next node is not.
    /// </summary>
    private void FindPathFromLast(in Target target)
    {
        int level = 0;
        while (level < _height && IsBefore(Node.Links(_path[level], level), in target))
            level++;
        if (level > 0)
            Descend(_path[level - 1], level - 1, in target);
    }

    private void Descend(Node* node, int level, in Target target)
    {
        for (; level >= 0; level--)
        {
            Link* link = Node.Links(node, level);
            while (IsBefore(link, in target))
            {
                node = link->Target;
                link = Node.Links(node, level);
            }

            _path[level] = node;
        }
    }

    /// <summary>Returns a node before the entry. Other versions of its key may have been linked since the lookup.</summary>
    private static Node* StepBack(Insertion* insertion)
    {
        Node* node = insertion->Newest, entry = insertion->Entry;
        while (node->Trailer < entry->Trailer && Node.Key(node).SequenceEqual(Node.Key(entry)))
            node = (Node*)Volatile.Read(ref *(nint*)&node->Previous);
        return node;
    }

    private void SearchCachedLevels(Insertion* insertion)
    {
        Node* node = _head;
        int level = _height - 1;
        for (; level >= CachedLevel; level--)
        {
            node = LastBefore(node, level, insertion);
            if (level < insertion->Height)
                Node.Links(insertion->Entry, level)->Target = node;
        }

        insertion->Before = node;
        insertion->Level = level;
    }

    /// <summary>Makes one comparison, and prefetches the node of the next. Returns false at the end of the search.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Step(Insertion* insertion)
    {
        int level = insertion->Level;
        Link* link = Node.Links(insertion->Before, level);
        if (Precedes(link, insertion))
        {
            link = Node.Links(insertion->Before = link->Target, level);
        }
        else
        {
            if (level < insertion->Height)
                Node.Links(insertion->Entry, level)->Target = insertion->Before;
            if (level == 0)
                return false;
            insertion->Level = --level;
            link--;
        }

        Node* next = link->Target;
        BlockMemory.Prefetch(next);
        // Most nodes that are reached on a level end there, so this is the end of the compared bytes.
        BlockMemory.Prefetch((byte*)Node.Links(next, level + 1) + insertion->Entry->KeyLength);
        return true;
    }

    /// <summary>Links a node whose search has ended. Others may have been linked after its predecessors.</summary>
    private static void Complete(Insertion* insertion)
    {
        Node* node = insertion->Entry;
        for (int level = 0; level < insertion->Height; level++)
        {
            Node* before = LastBefore(Node.Links(node, level)->Target, level, insertion);
            LinkAfter(before, node, level, insertion->Prefix);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Node* LastBefore(Node* node, int level, Insertion* insertion)
    {
        while (Precedes(Node.Links(node, level), insertion))
            node = Node.Links(node, level)->Target;
        return node;
    }

    /// <summary>
    /// Returns whether a link's target is before a new node. It may wrongly return false while the link changes. Keys are
    /// compared in words, which is safe because a node's key is aligned and its memory ends at a multiple of eight.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Precedes(Link* link, Insertion* insertion)
    {
        ulong prefix = Volatile.Read(ref link->Prefix);
        if (prefix != insertion->Prefix)
            return prefix < insertion->Prefix;
        Node* left = link->Target, right = insertion->Entry;
        if (left == null)
            return false;
        byte* leftKey = (byte*)left + left->KeyOffset, rightKey = (byte*)right + right->KeyOffset;
        nint shorter = left->KeyLength < right->KeyLength ? left->KeyLength : right->KeyLength;
        for (nint at = sizeof(ulong); at < shorter; at += sizeof(ulong))
        {
            ulong difference = *(ulong*)(leftKey + at) ^ *(ulong*)(rightKey + at);
            if (difference == 0)
                continue;
            nint first = at + (BitOperations.TrailingZeroCount(difference) >> 3);
            if (first < shorter)
                return leftKey[first] < rightKey[first];
        }

        return left->KeyLength != right->KeyLength ? left->KeyLength < right->KeyLength : left->Trailer > right->Trailer;
    }

    private Node* LastBefore(in Target target)
    {
        Node* node = _head;
        for (int level = Volatile.Read(ref _height) - 1; level >= 0; level--)
        {
            Link* link = Node.Links(node, level);
            while (IsBefore(link, in target))
            {
                node = link->Target;
                link = Node.Links(node, level);
            }
        }

        return node;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsBefore(Link* link, in Target target)
    {
        ulong prefix = Volatile.Read(ref link->Prefix);
        var node = (Node*)Volatile.Read(ref *(nint*)&link->Target);
        if (prefix != target.Prefix)
            return prefix < target.Prefix;
        return node != null && IsBefore(node, in target);
    }

    private static bool IsBefore(Node* node, in Target target)
    {
        int order = Node.Key(node).SequenceCompareTo(new ReadOnlySpan<byte>(target.Key, target.Length));
        return order != 0 ? order < 0 : node->Trailer > target.Trailer;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong PrefixOf(ReadOnlySpan<byte> key)
    {
        if (key.Length >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(key);
        ulong prefix = 0;
        for (int i = 0; i < key.Length; i++)
            prefix |= (ulong)key[i] << (56 - (8 * i));
        return prefix;
    }

    private Node* NewNode(int height, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong trailer)
    {
        int keyOffset = sizeof(Node) + (height * sizeof(Link));
        byte* memory = _arena.Allocate(keyOffset + key.Length + value.Length);
        var node = (Node*)memory;
        node->Trailer = trailer;
        node->ValueLength = value.Length;
        node->KeyLength = (ushort)key.Length;
        node->KeyOffset = (ushort)keyOffset;
        key.CopyTo(new Span<byte>(memory + keyOffset, key.Length));
        value.CopyTo(new Span<byte>(memory + keyOffset + key.Length, value.Length));
        return node;
    }

    /// <summary>Draws the height of a new node, and raises the list to it.</summary>
    private int NextHeight()
    {
        _random ^= _random << 13;
        _random ^= _random >> 7;
        _random ^= _random << 17;
        int height = 1;
        for (ulong bits = _random; height < MaxHeight && (bits & 3) == 0; bits >>= 2)
            height++;
        if (height > _height)
            Volatile.Write(ref _height, height);
        return height;
    }

    internal struct Link
    {
        internal Node* Target;
        internal ulong Prefix;
    }

    /// <summary>A node's header, followed in memory by its links, key and value.</summary>
    internal struct Node
    {
        /// <summary>The node before it on the lowest level. Only writers use it.</summary>
        internal Node* Previous;
        internal ulong Trailer;
        internal int ValueLength;
        internal ushort KeyLength;
        internal ushort KeyOffset;

        internal static Link* Links(Node* node, int level) => (Link*)(node + 1) + level;

        internal static ReadOnlySpan<byte> Key(Node* node) => new((byte*)node + node->KeyOffset, node->KeyLength);

        internal static ReadOnlySpan<byte> Value(Node* node) =>
            new((byte*)node + node->KeyOffset + node->KeyLength, node->ValueLength);
    }

    /// <summary>
    /// A new node and the search for its place. Until the node is linked on a level, its link there holds its predecessor. No
    /// reader follows that link, because levels are linked upward and searched downward.
    /// </summary>
    internal struct Insertion
    {
        internal Node* Entry;
        internal ulong Prefix;
        internal Node* Before;
        internal int Height;
        internal int Level;

        /// <summary>The newest node of the same key in the list, if the caller knows it.</summary>
        internal Node* Newest;
    }

    internal struct Target
    {
        internal ulong Prefix;
        internal byte* Key;
        internal int Length;
        internal ulong Trailer;
    }
}
