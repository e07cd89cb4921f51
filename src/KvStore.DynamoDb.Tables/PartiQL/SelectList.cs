using System.Text;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>
/// The paths after SELECT. Unlike a <see cref="Expressions.Projection"/>, it returns each value at the top level, under the last
/// name of its path and the indexes after that name. Immutable.
/// </summary>
internal sealed class SelectList
{
    private readonly PathTree _tree;
    private readonly byte[][] _names;

    /// <exception cref="TableException">Two paths overlap, or have the same name.</exception>
    public SelectList(IReadOnlyList<DocumentPath> paths)
    {
        var names = paths.Select(NameOf).ToList();
        if (names.CountBy(name => name).FirstOrDefault(same => same.Value > 1).Key is { } repeated)
            throw TableException.Validation($"Duplicate identifiers in select clause: {repeated}");
        if (PathClash.Among(paths) is { IsOverlap: true } clash) throw TableException.Validation(clash.Message);
        _tree = PathTree.Of(paths);
        _names = [.. names.Select(name => Encoding.UTF8.GetBytes(name))];
        Projection = new Projection([.. paths.Select(UpToList)]);
    }

    /// <summary>What a partition must return of an item. It has whole lists, because a projection would renumber them.</summary>
    public Projection Projection { get; }

    public Item Apply(Item item)
    {
        using var writer = new ValueWriter();
        WriteSelected(writer, item.Attributes, _tree);
        return Item.FromAttributes(writer.Written);
    }

    private static string NameOf(DocumentPath path)
    {
        var elements = path.Elements.ToArray();
        return string.Concat(elements.Skip(Array.FindLastIndex(elements, element => !element.IsIndex)));
    }

    private static DocumentPath UpToList(DocumentPath path) =>
        new([.. path.Elements.ToArray().TakeWhile(element => !element.IsIndex)]);

    private void WriteSelected(ValueWriter writer, AttributeValue container, PathTree tree)
    {
        var isMap = container.Type == AttributeType.M;
        var index = 0;
        foreach (var (name, value) in container.Entries)
        {
            if (tree.Child(isMap ? new PathElement(name) : PathElement.At(index++)) is not { } child) continue;
            if (child.IsLeaf) writer.Entry(_names[child.Position], value);
            else if (value.Type is AttributeType.M or AttributeType.L) WriteSelected(writer, value, child);
        }
    }
}
