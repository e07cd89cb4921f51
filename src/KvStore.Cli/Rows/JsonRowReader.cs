namespace KvStore.Cli.Rows;

/// <summary>Reads the rows of a JSON file in any <see cref="JsonLayout"/> and encoding.</summary>
internal sealed class JsonRowReader(BoundedText text, JsonLayout layout, JsonCells cells) : RowReader
{
    private JsonSplitter? _entries;

    protected override bool IsOverrun => text.IsOverrun;

    public override void Dispose() => text.Dispose();

    protected override FileRow? Next(long now)
    {
        while (true)
        {
            Line++;
            text.BeginRow();
            var row = layout == JsonLayout.Lines ? text.ReadLine() : (_entries ??= new JsonSplitter(text)).Next();
            if (row is null) return null;
            if (cells.Parse(row) is { } parsed) return parsed.ToRow(Line, now);
        }
    }
}
