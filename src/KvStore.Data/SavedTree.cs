using System.Buffers.Binary;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// A hash tree that is valid after a crash. It consists of a checkpoint at <see cref="DataKeys.Tree"/>, a
/// record for each later change, and a mark. Each checkpoint has a number, and its changes overwrite those of the previous one,
/// so they need no deletion.
/// <para>Invariant: while the mark exists, the checkpoint and the changes with its number add up to the stored states.</para>
/// </summary>
/// <param name="Tree">The checkpoint, with the changes applied.</param>
/// <param name="Checkpoint">The number of the checkpoint.</param>
/// <param name="Changes">The number of changes since then.</param>
/// <param name="LastDot">The highest dot of the replica's latest incarnation in any state that it has stored, or default.</param>
internal sealed record SavedTree(HashTree Tree, ulong Checkpoint, int Changes, Dot LastDot)
{
    private const int MaxChangeBytes = (3 * ClockCodec.MaxVarint) + sizeof(ulong) + ClockCodec.MaxDot;

    public static byte[] MarkKey(PartitionId partition) => DataKeys.InPartition(partition, DataKeys.TreeMarkArea);

    /// <summary>The range of the mark and all changes.</summary>
    public static (byte[] Begin, byte[] End) RangeOf(PartitionId partition) =>
        (MarkKey(partition), DataKeys.InPartition(partition, DataKeys.TreeChangeArea + 1));

    /// <summary>Returns the records of a tree without changes, in the order of their keys.</summary>
    public static (byte[] Key, byte[] Value)[] RecordsOf(
        PartitionId partition, HashTree tree, ulong checkpoint = 1, Dot lastDot = default) =>
        [(DataKeys.Tree(partition), BytesOf(tree)), (MarkKey(partition), MarkOf(checkpoint, lastDot))];

    public static byte[] BytesOf(HashTree tree)
    {
        var bytes = new byte[tree.SerializedSize];
        tree.Write(bytes);
        return bytes;
    }

    public static byte[] MarkOf(ulong checkpoint, Dot lastDot)
    {
        Span<byte> bytes = stackalloc byte[ClockCodec.MaxVarint + ClockCodec.MaxDot];
        var fields = new FieldWriter(bytes);
        fields.Number(checkpoint);
        if (lastDot != default) fields.Dot(lastDot);
        return bytes[..fields.Length].ToArray();
    }

    /// <param name="partition">The partition.</param>
    /// <param name="index">The number of earlier changes since the checkpoint.</param>
    public static byte[] ChangeKey(PartitionId partition, int index)
    {
        byte[] key = [.. DataKeys.InPartition(partition, DataKeys.TreeChangeArea), 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(^sizeof(int)), index);
        return key;
    }

    /// <param name="checkpoint">The number of the checkpoint.</param>
    /// <param name="change">The change.</param>
    /// <param name="lastDot">The new <see cref="LastDot"/>, or default if it stays.</param>
    public static byte[] ChangeOf(ulong checkpoint, TreeChange change, Dot lastDot)
    {
        Span<byte> bytes = stackalloc byte[MaxChangeBytes];
        var fields = new FieldWriter(bytes);
        fields.Number(checkpoint);
        fields.Count(change.Leaf);
        fields.Hash(change.Difference);
        fields.Signed(change.Keys);
        if (lastDot != default) fields.Dot(lastDot);
        return bytes[..fields.Length].ToArray();
    }

    /// <summary>Reads a partition's saved tree. Returns null if it has none, or if a part of it is unreadable.</summary>
    /// <param name="store">The node's engine.</param>
    /// <param name="partition">The partition, which must have no write in flight.</param>
    /// <param name="checkpoint">The record at <see cref="DataKeys.Tree"/>, or null.</param>
    /// <param name="hasRecords">Whether there may be a mark or changes, whether or not they are valid.</param>
    public static SavedTree? Read(LsmStore store, PartitionId partition, byte[]? checkpoint, out bool hasRecords)
    {
        hasRecords = true;
        var (begin, end) = RangeOf(partition);
        try
        {
            using var records = store.NewIterator(new IterateOptions { LowerBound = begin, UpperBound = end, FillCache = false });
            records.SeekToFirst();
            hasRecords = records.Valid;
            var hasMark = records.Valid && records.Key.SequenceEqual(begin);
            return hasMark && HashTree.TryRead(checkpoint, out var tree) ? ReadFromMark(records, tree) : null;
        }
        catch (StorageException)
        {
            return null;
        }
    }

    private static SavedTree? ReadFromMark(StoreIterator records, HashTree tree)
    {
        var mark = new FieldReader(records.Value.ToArray());
        var checkpoint = mark.Number();
        var lastDot = mark.IsDone ? default : mark.Dot();
        if (!mark.IsDone) return null;

        var changes = 0;
        for (records.Next(); records.Valid; records.Next())
        {
            var fields = new FieldReader(records.Value.ToArray());

            // This change and all later ones are left from earlier checkpoints, and are already in this one.
            if (fields.Number() != checkpoint) break;
            var leaf = (int)fields.Count(max: (1 << (HashTree.BitsPerLevel * HashTree.MaxDepth)) - 1);
            var change = new TreeChange(leaf, Difference: fields.Hash(), Keys: (int)fields.Signed());
            if (!fields.IsDone) lastDot = fields.Dot();

            // Without one of its changes, the tree could equal that of a replica with other keys.
            var isNext = BinaryPrimitives.ReadInt32BigEndian(records.Key[^sizeof(int)..]) == changes;
            if (!fields.IsDone || !isNext) return null;
            tree.Apply(change);
            changes++;
        }
        return new SavedTree(tree, checkpoint, changes, lastDot);
    }
}
