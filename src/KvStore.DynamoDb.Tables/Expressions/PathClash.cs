namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Two paths of which one contains the other, or else which use one value as both a map and a list.</summary>
internal sealed record PathClash(bool IsOverlap, DocumentPath Earlier, DocumentPath Later)
{
    public string Message => $"Two document paths {(IsOverlap ? "overlap" : "conflict")} with each other; "
        + $"must remove or rewrite one of these paths; path one: {Earlier}, path two: {Later}";

    /// <summary>Returns the first overlap, or else the last conflict, as DynamoDB does; null if the paths are disjoint.</summary>
    public static PathClash? Among(IReadOnlyList<DocumentPath> paths)
    {
        var root = new Prefix(first: 0);
        PathClash? lastConflict = null;
        for (var later = 0; later < paths.Count; later++)
        {
            var prefix = root;
            var conflict = Prefix.None;
            foreach (var element in paths[later].Elements)
            {
                if (prefix.IsWholePath) return new(IsOverlap: true, paths[prefix.First], paths[later]);
                conflict = Math.Max(conflict, element.IsIndex ? prefix.LastAsMap : prefix.LastAsList);
                prefix = prefix.Extend(element, later);
            }
            if (prefix.First != later) return new(IsOverlap: true, paths[prefix.First], paths[later]);
            prefix.IsWholePath = true;
            if (conflict != Prefix.None) lastConflict = new(IsOverlap: false, paths[conflict], paths[later]);
        }
        return lastConflict;
    }

    /// <summary>A node in the tree of the paths seen so far, which it identifies by their positions.</summary>
    /// <param name="first">The first path that has this prefix.</param>
    private sealed class Prefix(int first)
    {
        public const int None = -1;

        private Dictionary<PathElement, Prefix>? _longer;

        public int First => first;

        public bool IsWholePath { get; set; }

        /// <summary>The last path that continues with a name.</summary>
        public int LastAsMap { get; private set; } = None;

        /// <summary>The last path that continues with an index.</summary>
        public int LastAsList { get; private set; } = None;

        public Prefix Extend(PathElement element, int path)
        {
            if (element.IsIndex) LastAsList = path;
            else LastAsMap = path;
            _longer ??= [];
            if (_longer.TryGetValue(element, out var known)) return known;
            var added = new Prefix(path);
            _longer.Add(element, added);
            return added;
        }
    }
}
