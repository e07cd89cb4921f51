using System.Buffers;
using KvStore.Core.Binary;
using KvStore.Core.Causality;

namespace KvStore.Core.Cells;

/// <summary>Encodes one page of a large object. docs/internals/formats/objects.md has the grammar.</summary>
internal static class PageCodec
{
    public const int MaxHeight = 64;

    public static byte[] Write(CellNode node)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(
            (int)(2 * ClockCodec.MaxVarint + (node is CellNode.Leaf of ? CellCodec.MaxSize(of.Cells) : node.Bytes)));
        var writer = new FieldWriter(buffer);
        writer.Count(node.Height);
        if (node is CellNode.Branch branch)
        {
            writer.Count(branch.Bounds.Length);
            foreach (var bound in branch.Bounds) writer.Bytes(bound);
            foreach (var child in branch.Children) WriteLink(ref writer, child);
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
    public static CellNode? Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var height = (int)reader.Count(MaxHeight);
        CellNode node = height == 0 ? new CellNode.Leaf(CellCodec.Read(ref reader)) : ReadBranch(ref reader, height);
        return reader.IsDone ? node : null;
    }

    public static void WriteLink(ref FieldWriter writer, CellNode node)
    {
        writer.Count(node.Count);
        if (node.Count == 0) return;
        writer.Count((node as CellNode.Stored)?.Page ?? 0);
        writer.Hash(node.Sum);
    }

    public static CellNode ReadLink(ref FieldReader reader, int height) =>
        reader.Count() is > 0 and var count ? new CellNode.Stored(reader.Count(), height, count, reader.Hash()) : CellNode.Empty;

    private static CellNode.Branch ReadBranch(ref FieldReader reader, int height)
    {
        var bounds = new ReadOnlyMemory<byte>[reader.Items()];
        var children = new CellNode[bounds.Length + 1];
        for (var i = 0; i < bounds.Length; i++) bounds[i] = reader.Bytes();
        for (var i = 0; i < children.Length; i++) children[i] = ReadLink(ref reader, height - 1);
        return new CellNode.Branch(children, bounds);
    }
}
