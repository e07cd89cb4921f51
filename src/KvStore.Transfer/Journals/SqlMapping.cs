namespace KvStore.Transfer.Journals;

/// <summary>Recognizes the tables and columns of a journal by their names, without regard to case and punctuation.</summary>
/// <param name="Names">The user's names for TABLE or TABLE.COLUMN. An empty one says that it is not used.</param>
/// <param name="TagSeparator">Separates the tags in the journal's column.</param>
internal sealed record SqlMapping(IReadOnlyDictionary<string, string> Names, string TagSeparator = ";")
{
    public static IEnumerable<string> Keys =>
        SqlTable.All.SelectMany(table => table.Columns.Select(column => $"{table.Name}.{column[0]}").Prepend(table.Name));

    /// <summary>A table whose absence would lose data silently must be declared as unused.</summary>
    /// <param name="names">The tables that exist.</param>
    /// <param name="columnsOf">Returns the columns of one of them.</param>
    public SqlSchema Find(IReadOnlyCollection<string> names, Func<SqlTable, string, IReadOnlyCollection<string>> columnsOf)
    {
        var journal = Table(SqlTable.Journal, isNeeded: true)!;
        var isLegacy = Plain(journal.Columns[SqlTable.Deleted]) == "isdeleted";
        return new SqlSchema(
            journal, Table(SqlTable.Tags, isNeeded: !journal.Has(SqlTable.TagList)), Table(SqlTable.Snapshots, isNeeded: true),
            Table(SqlTable.Metadata, isNeeded: isLegacy));

        FoundTable? Table(SqlTable table, bool isNeeded)
        {
            if (Pick(table.Name, table.Names, names, isNeeded, "There is no table") is not { } name) return null;
            var present = columnsOf(table, name);
            var columns = new OrderedDictionary<string, string>();
            foreach (var known in table.Columns)
            {
                var key = $"{table.Name}.{known[0]}";
                if (Pick(key, known, present, !SqlTable.IsOptional(known[0]), $"Table '{name}' has no column") is { } column)
                    columns[known[0]] = column;
            }
            return new FoundTable(table, name, columns);
        }
    }

    /// <summary>Returns the tables of new files. Tags go into the journal's column if their table is unused.</summary>
    public SqlSchema Create()
    {
        var tags = Table(SqlTable.Tags);
        var journal = Table(SqlTable.Journal)!;
        if (tags is not null && !Names.ContainsKey("journal.tags")) journal.Columns.Remove(SqlTable.TagList);
        return new SqlSchema(
            journal, tags, Table(SqlTable.Snapshots),
            Names.ContainsKey(SqlTable.Metadata.Name) ? Table(SqlTable.Metadata) : null);

        FoundTable? Table(SqlTable table) => Names.GetValueOrDefault(table.Name, table.Name) is { Length: > 0 } name
            ? new FoundTable(table, name, new(table.Columns
                .Select(known => KeyValuePair.Create(known[0], Names.GetValueOrDefault($"{table.Name}.{known[0]}", known[0])))
                .Where(column => column.Value.Length > 0)))
            : null;
    }

    /// <summary>Counts the columns of a table that a possible header names.</summary>
    public int Recognized(SqlTable table, IReadOnlyCollection<string> header) =>
        table.Columns.Count(known => Matching($"{table.Name}.{known[0]}", known, header).Count > 0);

    public static bool MayBeUnused(string key) =>
        key.Split('.') is [_, var column] ? SqlTable.IsOptional(column) : key != SqlTable.Journal.Name;

    private static string Plain(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    private List<string> Matching(string key, string[] known, IReadOnlyCollection<string> present)
    {
        if (Names.TryGetValue(key, out var named) && present.Contains(named)) return [named];
        return [.. present.Where(name => (named is null ? known : [named]).Any(one => Plain(one) == Plain(name)))];
    }

    private string? Pick(string key, string[] known, IReadOnlyCollection<string> present, bool isNeeded, string lack)
    {
        var named = Names.GetValueOrDefault(key);
        return named == "" ? null : Matching(key, known, present) switch
        {
            [var only] => only,
            [] when !isNeeded && named is null => null,
            [] => throw new TransferAbortedException(
                $"{lack} '{named ?? string.Join("' or '", known)}'. Name it with --map {key}=NAME"
                + (MayBeUnused(key) ? $", or add --map {key}= if the application does not use it." : ".")),
            var several => throw new TransferAbortedException(
                $"Both '{several[0]}' and '{several[1]}' could be {key}. Name one with --map {key}=NAME."),
        };
    }
}
