using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using KvStore.Core.Causality;
using KvStore.Core.Placement;

namespace KvStore.Core.AntiEntropy;

/// <summary>
/// The Merkle tree of one partition at one replica. Each key adds a hash of its token and state to a leaf, and every tree node is
/// the sum (modulo 2^64) of the keys below it. A write therefore adds one difference to its leaf and that leaf's ancestors, and
/// the order of writes does not matter. Trees of different depth are comparable, because the smaller one equals the upper levels
/// of the larger.
/// <para>Owned by one replica; not thread-safe.</para>
/// <para>Invariants: (1) a node is the sum of its children; (2) replicas that store the same states have the same sums; (3) while
/// a scan adds or subtracts the keys of a snapshot, the tree is incomplete and takes part in no exchange, but still applies
/// writes as differences.</para>
/// <para>Based on Merkle trees and Riak's mergeable trees. It uses sums instead of XOR so that duplicate entries do not cancel
/// out.</para>
/// </summary>
internal sealed class HashTree
{
    /// <summary>The base-2 logarithm of <c>Fanout</c>.</summary>
    public const int BitsPerLevel = 4;

    /// <summary>The number of children of a tree node.</summary>
    public const int Fanout = 1 << BitsPerLevel;

    /// <summary>The maximum depth: a million leaves, 8 MiB.</summary>
    public const int MaxDepth = 5;

    /// <summary>The average number of keys per leaf above which the tree should grow by one level.</summary>
    public const int KeysPerLeaf = 64;

    /// <summary>The version of the serialized form. Version numbers are never reused.</summary>
    public const byte Format = 1;

    private const int HeaderSize = 2 + 2 * sizeof(ulong);

    /// <summary>The number of leading token bits to skip. They select the partition (of at most 4096), not a leaf.</summary>
    private const int PartitionBits = 12;

    private readonly ulong[][] _levels;
    private int _runningScans;

    /// <param name="depth">The number of levels below the root; 1 for 16 leaves.</param>
    /// <param name="isComplete">False for a tree whose keys are yet to be read from a snapshot.</param>
    public HashTree(int depth, bool isComplete = true)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(depth, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(depth, MaxDepth);
        Depth = depth;
        _runningScans = isComplete ? 0 : 1;
        _levels = new ulong[depth + 1][];
        for (var level = 0; level <= depth; level++)
            _levels[level] = new ulong[1 << (BitsPerLevel * level)];
    }

    /// <summary>The number of levels below the root.</summary>
    public int Depth { get; }

    public long Keys { get; private set; }

    /// <summary>Whether the tree has exactly the stored keys.</summary>
    public bool IsComplete => _runningScans == 0 && !IsRetired;

    /// <summary>Whether the tree has been replaced, and will never be complete again.</summary>
    public bool IsRetired { get; private set; }

    /// <summary>The number of leaves.</summary>
    public int Leaves => _levels[Depth].Length;

    /// <summary>The sum of all keys.</summary>
    public ulong Root => _levels[0][0];

    public static int DepthFor(long keys)
    {
        var leaves = BitOperations.RoundUpToPowerOf2((ulong)Math.Max(1, keys / (KeysPerLeaf / 4)));
        return Math.Clamp((BitOperations.Log2(leaves) + BitsPerLevel - 1) / BitsPerLevel, 1, MaxDepth);
    }

    /// <summary>Returns the depth of the largest tree that fits into a number of bytes, and at least 1.</summary>
    public static int DepthWithin(long bytes)
    {
        // The inner nodes add a fifteenth to the leaves.
        var leaves = bytes / sizeof(ulong) * (Fanout - 1) / Fanout;
        return Math.Clamp(BitOperations.Log2((ulong)Math.Max(1, leaves)) / BitsPerLevel, 1, MaxDepth);
    }

    /// <summary>Describes a change of a key's <see cref="SiblingSet.Hash"/>. A hash of 0 means that the key is absent.</summary>
    public static TreeChange ChangeOf(Token token, ulong before, ulong after) => new(
        IndexOf(token, MaxDepth), Entry(token, after) - Entry(token, before), (after == 0 ? 0 : 1) - (before == 0 ? 0 : 1));

    /// <summary>Returns the position of a key within a level: 0 to 16^level - 1.</summary>
    public static int IndexOf(Token token, int level) =>
        level == 0 ? 0 : (int)((token.Value << PartitionBits) >> (64 - BitsPerLevel * level));

    /// <summary>
    /// Returns the value that a key and its state add to the sums. Different keys or states collide with probability 2^-64.
    /// </summary>
    public static ulong MarkOf(KeyHash entry) => Entry(Token.Of(entry.Key), entry.Hash);

    /// <summary>Whether the tree should be rebuilt with more levels.</summary>
    public bool IsCrowded => Depth < MaxDepth && Keys > (long)KeysPerLeaf * Leaves;

    /// <summary>The sum of a node.</summary>
    public ulong Sum(int level, int index) => _levels[level][index];

    /// <summary>Returns the total of some nodes, or null if the tree is incomplete or lacks one of them.</summary>
    public ulong? SumOf(int level, IReadOnlyCollection<int> nodes)
    {
        var hasAll = IsComplete && level >= 0 && level <= Depth && nodes.All(node => node >= 0 && node < _levels[level].Length);
        return hasAll ? nodes.Aggregate(0UL, (sum, node) => sum + Sum(level, node)) : null;
    }

    /// <summary>The sums of a node's children.</summary>
    public ReadOnlySpan<ulong> Children(int level, int index) => _levels[level + 1].AsSpan(index * Fanout, Fanout);

    /// <summary>Applies a change of a key's <see cref="SiblingSet.Hash"/>. A hash of 0 means that the key is absent.</summary>
    public void Update(Token token, ulong before, ulong after)
    {
        if (before != after)
            Apply(ChangeOf(token, before, after));
    }

    public void Apply(TreeChange change)
    {
        for (var level = 0; level <= Depth; level++)
            _levels[level][change.Leaf >> (BitsPerLevel * (MaxDepth - level))] += change.Difference;
        Keys += change.Keys;
    }

    /// <summary>
    /// Adds a key from a rebuild's snapshot. Writes after the snapshot are applied by <see cref="Update"/>, in any order.
    /// </summary>
    public void AddScanned(Token token, ulong hash)
    {
        Invariant.Check(!IsComplete);
        Update(token, 0, hash);
    }

    /// <summary>Makes the tree incomplete until a further scan has ended. Sums commute, so scans may overlap.</summary>
    public void BeginScan() => _runningScans++;

    /// <summary>Records that a scan has read its entire snapshot.</summary>
    public void CompleteScan()
    {
        Invariant.Check(_runningScans > 0 || IsRetired, "a scan ends once");
        _runningScans--;
    }

    /// <summary>Marks the tree as replaced, which stops the exchanges that still use it.</summary>
    public void Retire() => IsRetired = true;

    /// <summary>Returns a complete tree, or a copy of its upper levels if it is deeper than this.</summary>
    public HashTree LimitedTo(int depth)
    {
        Invariant.Check(IsComplete);
        if (depth >= Depth)
            return this;
        var upper = new HashTree(depth) { Keys = Keys };
        for (var level = 0; level <= depth; level++)
            _levels[level].CopyTo(upper._levels[level], 0);
        return upper;
    }

    /// <summary>The size of the serialized form, in bytes.</summary>
    public int SerializedSize => HeaderSize + Leaves * sizeof(ulong);

    /// <summary>Writes the format, depth, key count, root and leaves of a complete tree, all little-endian.</summary>
    public void Write(Span<byte> target)
    {
        Invariant.Check(IsComplete);
        target[0] = Format;
        target[1] = (byte)Depth;
        BinaryPrimitives.WriteInt64LittleEndian(target[2..], Keys);
        BinaryPrimitives.WriteUInt64LittleEndian(target[10..], Root);
        var leaves = _levels[Depth];
        for (var i = 0; i < leaves.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(target[(HeaderSize + i * sizeof(ulong))..], leaves[i]);
    }

    /// <summary>
    /// Reads the output of <see cref="Write"/>. Returns false for another format, truncated input or a wrong root sum.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> source, [NotNullWhen(true)] out HashTree? tree)
    {
        tree = null;
        if (source.Length < HeaderSize || source[0] != Format || source[1] is < 1 or > MaxDepth)
            return false;
        var depth = source[1];
        var keys = BinaryPrimitives.ReadInt64LittleEndian(source[2..]);
        if (keys < 0 || source.Length != HeaderSize + (sizeof(ulong) << (BitsPerLevel * depth)))
            return false;
        var read = new HashTree(depth) { Keys = keys };
        for (var i = 0; i < read._levels[depth].Length; i++)
        {
            var sum = BinaryPrimitives.ReadUInt64LittleEndian(source[(HeaderSize + i * sizeof(ulong))..]);
            for (var level = 0; level <= depth; level++)
                read._levels[level][i >> (BitsPerLevel * (depth - level))] += sum;
        }

        tree = read.Root == BinaryPrimitives.ReadUInt64LittleEndian(source[10..]) ? read : null;
        return tree is not null;
    }

    private static ulong Entry(Token token, ulong hash) => hash == 0 ? 0 : Mix64.Fold(Mix64.Finish(token.Value), hash);
}

/// <summary>What a change of one key does to a <see cref="HashTree"/> of any depth.</summary>
/// <param name="Leaf">The key's position in a tree of <see cref="HashTree.MaxDepth"/>.</param>
/// <param name="Difference">The value to add to the sums, modulo 2^64.</param>
/// <param name="Keys">1 if the key was added, -1 if it was removed, and otherwise 0.</param>
internal readonly record struct TreeChange(int Leaf, ulong Difference, int Keys);
