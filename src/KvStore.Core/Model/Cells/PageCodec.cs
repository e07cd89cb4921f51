using System.Buffers;
using KvStore.Core.Binary;
using KvStore.Core.Causality;

namespace KvStore.Core.Cells;

/// <summary>Encodes one page of a large object. docs/internals/formats/objects.md has the grammar.</summary>
internal static class PageCodec
{
    public const int MaxHeight = 64;

    /// <summary>Added to the height of a branch that has a size after each link.</summary>
    private const int WithSizes = MaxHeight;

    /// <summary>Precedes the factor of a page that was written after a rename.</summary>
    private const int WithFactor = MaxHeight + WithSizes + 1;

    /// <param name="node">The page's content.</param>
    /// <param name="withSizes">Whether a branch records the sizes of its subtrees.</param>
    /// <param name="factor">The <see cref="Renames.Factor"/> of its object.</param>
    public static byte[] Write(CellNode node, bool withSizes = false, ulong factor = 1)
    {
        var maxSize = node is CellNode.Leaf leaf
            ? CellCodec.MaxSize(leaf.Cells)
            : node.Bytes + ((CellNode.Branch)node).Children.Length * ClockCodec.MaxVarint;
        var buffer = ArrayPool<byte>.Shared.Rent((int)(4 * ClockCodec.MaxVarint + maxSize));
        var writer = new FieldWriter(buffer);
        if (factor != 1)
        {
            writer.Count(WithFactor);
            writer.Hash(factor);
        }
        writer.Count(node.Height + (withSizes && node.Height > 0 ? WithSizes : 0));
        if (node is CellNode.Branch branch)
        {
            writer.Count(branch.Bounds.Length);
            foreach (var bound in branch.Bounds) writer.Bytes(bound);
            foreach (var child in branch.Children)
            {
                WriteLink(ref writer, child);
                if (withSizes) writer.Count(child.Size);
            }
        }
        else
        {
            CellCodec.Write(ref writer, ((CellNode.Leaf)node).Cells);
        }
        var bytes = buffer[..writer.Length];
        ArrayPool<byte>.Shared.Return(buffer);
        return bytes;
    }

    /// <summary>Decodes a page; returns null if it is malformed.</summary>
    public static CellNode? Read(ReadOnlyMemory<byte> bytes) => Read(bytes, Renames.None);

    /// <summary>Decodes a page, and applies those of its object's renames that have followed it.</summary>
    public static CellNode? Read(ReadOnlyMemory<byte> bytes, Renames renames)
    {
        var reader = new FieldReader(bytes);
        var kind = (int)reader.Count(WithFactor);
        if (kind == WithFactor)
        {
            renames = renames.Since(reader.Hash());
            kind = (int)reader.Count(MaxHeight + WithSizes);
        }
        var hasSizes = kind > MaxHeight;
        CellNode node = kind == 0
            ? new CellNode.Leaf(CellCodec.Read(ref reader))
            : ReadBranch(ref reader, hasSizes ? kind - WithSizes : kind, hasSizes);
        return reader.IsDone ? renames.ApplyTo(node) : null;
    }

    public static void WriteLink(ref FieldWriter writer, CellNode node)
    {
        writer.Count(node.Count);
        if (node.Count == 0) return;
        writer.Count((node as CellNode.Stored)?.Page ?? 0);
        writer.Hash(node.Sum);
    }

    public static CellNode ReadLink(ref FieldReader reader, int height, bool hasSize = false)
    {
        var count = reader.Count();
        if (count <= 0) return CellNode.Empty;
        var page = reader.Count();
        var sum = reader.Hash();
        return new CellNode.Stored(page, height, count, sum, hasSize ? reader.Count() : CellNode.UnknownSize);
    }

    private static CellNode.Branch ReadBranch(ref FieldReader reader, int height, bool hasSizes)
    {
        var bounds = new ReadOnlyMemory<byte>[reader.Items()];
        var children = new CellNode[bounds.Length + 1];
        for (var i = 0; i < bounds.Length; i++) bounds[i] = reader.Bytes();
        for (var i = 0; i < children.Length; i++) children[i] = ReadLink(ref reader, height - 1, hasSizes);
        return new CellNode.Branch(children, bounds);
    }
}
