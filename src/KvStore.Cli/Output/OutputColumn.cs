namespace KvStore.Cli.Output;

/// <summary>A column of a table whose rows are responses, or parts of them.</summary>
internal sealed record OutputColumn<TRow>(string Title, Func<TRow, object?> Value)
{
    public string CellOf(TRow row) => TextTable.CellOf(Value(row));
}
