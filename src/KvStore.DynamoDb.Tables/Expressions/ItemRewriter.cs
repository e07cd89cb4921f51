using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Finds and replaces the values at paths that do not overlap, each in one pass over the item.</summary>
internal sealed class ItemRewriter
{
    private readonly Item _item;
    private readonly PathTree _tree;
    private readonly AttributeValue?[] _found;

    public ItemRewriter(Item item, IReadOnlyList<DocumentPath> paths)
    {
        _item = item;
        _tree = PathTree.Of(paths);
        _found = new AttributeValue?[paths.Count];
        Collect(item.Attributes, _tree);
    }

    /// <summary>Returns the item's value at the path with this position.</summary>
    public AttributeValue? Find(int position) => _found[position];

    /// <summary>
    /// Returns the item with a new value at each path, where null removes the value. The parent of each path must exist. Elements
    /// beyond the end of a list are appended in the order of their indexes.
    /// </summary>
    public Item Replace(AttributeValue?[] values)
    {
        using var writer = new ValueWriter();
        Write(writer, _item.Attributes, _tree, values);
        return Item.FromAttributes(writer.Written);
    }

    private void Collect(AttributeValue container, PathTree tree)
    {
        var isMap = container.Type == AttributeType.M;
        var index = 0;
        foreach (var (name, value) in container.Entries)
        {
            if (tree.Child(isMap ? new PathElement(name) : PathElement.At(index++)) is not { } child) continue;
            if (child.IsLeaf) _found[child.Position] = value;
            else if (value.Type is AttributeType.M or AttributeType.L) Collect(value, child);
        }
    }

    private void Write(ValueWriter writer, AttributeValue container, PathTree tree, AttributeValue?[] values)
    {
        var isMap = container.Type == AttributeType.M;
        var index = 0;
        foreach (var (name, value) in container.Entries)
        {
            var child = tree.Child(isMap ? new PathElement(name) : PathElement.At(index++));
            if ((child is { IsLeaf: true } ? values[child.Position] : value) is not { } kept) continue;
            if (isMap) writer.Bytes(name.Span);
            if (child is not { IsLeaf: false })
            {
                writer.Value(kept);
                continue;
            }
            writer.Type(value.Type);
            var start = writer.BeginPayload();
            Write(writer, value, child, values);
            writer.EndPayload(start);
        }
        foreach (var (element, child) in isMap ? tree.Children : tree.Children.OrderBy(pair => pair.Key.Index))
        {
            if (!child.IsLeaf || _found[child.Position] is not null || values[child.Position] is not { } added) continue;
            if (isMap) writer.Bytes(element.Name.Span);
            writer.Value(added);
        }
    }
}
