namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Paths merged by their common prefixes, so that one pass over an item visits them all. Immutable once built.</summary>
internal sealed class PathTree
{
    private Dictionary<PathElement, PathTree>? _children;

    private PathTree()
    {
    }

    /// <summary>The position of the path that ends here; -1 if none does.</summary>
    public int Position { get; private set; } = -1;

    public bool IsLeaf => Position >= 0;

    public IEnumerable<KeyValuePair<PathElement, PathTree>> Children => _children ?? [];

    public static PathTree Of(IEnumerable<DocumentPath> paths)
    {
        var root = new PathTree();
        foreach (var (position, path) in paths.Index())
        {
            var node = root;
            foreach (var element in path.Elements)
            {
                var children = node._children ??= [];
                if (!children.TryGetValue(element, out node)) children[element] = node = new PathTree();
            }
            node.Position = position;
        }
        return root;
    }

    public PathTree? Child(PathElement element) => _children?.GetValueOrDefault(element);
}
