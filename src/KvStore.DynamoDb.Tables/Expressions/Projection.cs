using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Selects parts of an item. Selected elements of a list keep their order and close up. Immutable.</summary>
internal sealed class Projection(IReadOnlyList<DocumentPath> paths)
{
    private readonly PathTree _tree = PathTree.Of(paths);

    public IReadOnlyList<DocumentPath> Paths => paths;

    public Item Apply(Item item)
    {
        using var writer = new ValueWriter();
        WriteSelected(writer, item.Attributes, _tree);
        return Item.FromAttributes(writer.Written);
    }

    private static void WriteSelected(ValueWriter writer, AttributeValue container, PathTree tree)
    {
        var isMap = container.Type == AttributeType.M;
        var index = 0;
        foreach (var (name, value) in container.Entries)
        {
            if (tree.Child(isMap ? new PathElement(name) : PathElement.At(index++)) is not { } child) continue;
            var before = writer.Length;
            if (isMap) writer.Bytes(name.Span);
            if (child.IsLeaf)
            {
                writer.Value(value);
                continue;
            }
            writer.Type(value.Type);
            var start = writer.BeginPayload();
            if (value.Type is AttributeType.M or AttributeType.L) WriteSelected(writer, value, child);
            if (writer.Length == start) writer.Length = before;
            else writer.EndPayload(start);
        }
    }
}
