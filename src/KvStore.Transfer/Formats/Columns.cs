namespace KvStore.Transfer.Formats;

/// <summary>The columns of a row, in output order.</summary>
internal enum Column
{
    Bucket,
    Key,
    Value,
    Type,
    ExpiresAt,
    Sibling,
    KeyEncoding,
    ValueEncoding,
    Export,
    Ttl,
    Database,
}

/// <summary>Maps CSV column names and JSON field names to columns, ignoring case, spaces, hyphens and underscores.</summary>
internal sealed class Columns
{
    public const int Count = (int)Column.Database + 1;

    private static readonly string[] Names =
        ["bucket", "key", "value", "type", "expires_at", "sibling", "key_encoding", "value_encoding", "export", "ttl", "db"];

    private readonly Dictionary<string, Column> _known = [];
    private readonly IReadOnlyDictionary<Column, string> _own;
    private readonly HashSet<string> _ignored;

    public Columns(InputOptions options)
    {
        _own = options.OwnNames;
        _ignored = [.. options.Ignored.Select(Bare)];
        foreach (var column in Enum.GetValues<Column>().Except(_own.Keys)) _known[Bare(NameOf(column))] = column;
        foreach (var name in _ignored) _known.Remove(name);
        foreach (var (column, name) in _own) _known[Bare(name)] = column;
    }

    /// <summary>The columns that a header must have.</summary>
    public IEnumerable<Column> Required => _own.Keys.Union([Column.Key, Column.Value]).Order();

    public static string NameOf(Column column) => Names[(int)column];

    public static string Bare(string name) => name.AsSpan().ContainsAnyExceptInRange('a', 'z')
        ? string.Concat(name.Where(c => !char.IsWhiteSpace(c) && c is not ('-' or '_'))).ToLowerInvariant()
        : name;

    public string Expected(Column column) => _own.GetValueOrDefault(column) ?? NameOf(column);

    public bool Ignores(string name) => _ignored.Contains(Bare(name));

    public Column? Find(string name) => _known.TryGetValue(Bare(name), out var column) ? column : null;
}
