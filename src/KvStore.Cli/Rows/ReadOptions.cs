namespace KvStore.Cli.Rows;

/// <summary>What the user says about a file. What is null is found out from the file.</summary>
internal sealed record ReadOptions
{
    public RowFormat? Format { get; init; }

    public string? Encoding { get; init; }

    public char? Separator { get; init; }

    /// <summary>The names of the columns of a CSV file that has no header.</summary>
    public IReadOnlyList<string>? Header { get; init; }

    public IReadOnlyDictionary<Column, string> OwnNames { get; init; } = new Dictionary<Column, string>();

    /// <summary>Columns that have one of our names and mean something else.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];
}
