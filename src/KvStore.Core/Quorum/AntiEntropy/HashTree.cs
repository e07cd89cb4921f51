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
/// a rebuild reads its snapshot, the tree is incomplete and takes part in no exchange, but still applies writes as
/// differences.</para>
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
    private bool _isRetired;

    /// <param name="depth">The number of levels below the root; 1 for 16 leaves.</param>
    /// <param name="isComplete">False for a tree whose keys are yet to be read from a snapshot.</param>
    public HashTree(int depth, bool isComplete = true)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(depth, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(depth, MaxDepth);
        (Depth, IsComplete) = (depth, isComplete);
        _levels = new ulong[depth + 1][];
        for (var level = 0; level <= depth; level++)
            _levels[level] = new ulong[1 << (BitsPerLevel * level)];
    }

    /// <summary>The number of levels below the root.</summary>
    public int Depth { get; }

    public long Keys { get; private set; }

    /// <summary>Whether the tree includes every stored key.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The sum of all keys.</summary>
    public ulong Root => _levels[0][0];

    public static int DepthFor(long keys)
    {
        var leaves = BitOperations.RoundUpToPowerOf2((ulong)Math.Max(1, keys / (KeysPerLeaf / 4)));
        return Math.Clamp((BitOperations.Log2(leaves) + BitsPerLevel - 1) / BitsPerLevel, 1, MaxDepth);
    }

    /// <summary>Returns the position of a key within a level: 0 to 16^level - 1.</summary>
    public static int IndexOf(Token token, int level) =>
        level == 0 ? 0 : (int)((token.Value << PartitionBits) >> (64 - BitsPerLevel * level));

    /// <summary>
    /// Returns the value that a key and its state add to the sums. Different keys or states collide with probability 2^-64.
    /// </summary>
    public static ulong MarkOf(KeyHash entry) => Entry(Token.Of(entry.Key), entry.Hash);

    /// <summary>Whether the tree should be rebuilt with more levels.</summary>
    public bool IsCrowded => Depth < MaxDepth && Keys > (long)KeysPerLeaf * _levels[Depth].Length;

    /// <summary>The sum of a node.</summary>
    public ulong Sum(int level, int index) => _levels[level][index];

    /// <summary>The sums of a node's children.</summary>
    public ReadOnlySpan<ulong> Children(int level, int index) => _levels[level + 1].AsSpan(index * Fanout, Fanout);

    /// <summary>Applies a change of a key's <see cref="SiblingSet.Hash"/>. A hash of 0 means that the key is absent.</summary>
    public void Update(Token token, ulong before, ulong after)
    {
        if (before == after)
            return;
        var difference = Entry(token, after) - Entry(token, before);
        for (var level = 0; level <= Depth; level++)
            _levels[level][IndexOf(token, level)] += difference;
        Keys += (after == 0 ? 0 : 1) - (before == 0 ? 0 : 1);
    }

    /// <summary>
    /// Adds a key from a rebuild's snapshot. Writes after the snapshot are applied by <see cref="Update"/>, in any order.
    /// </summary>
    public void AddScanned(Token token, ulong hash)
    {
        Invariant.Check(!IsComplete);
        Update(token, 0, hash);
    }

    /// <summary>Records that a rebuild has read its entire snapshot.</summary>
    public void CompleteScan() => IsComplete = !_isRetired;

    /// <summary>Marks the tree as replaced, which stops the exchanges that still use it.</summary>
    public void Retire() => (_isRetired, IsComplete) = (true, false);

    /// <summary>The size of the serialized form, in bytes.</summary>
    public int SerializedSize => HeaderSize + _levels[Depth].Length * sizeof(ulong);

    /// <summary>
    /// Writes the format, depth, key count, root and leaves, all little-endian. Only a complete tree may be stored, together with
    /// a clean-stop marker.
    /// </summary>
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
