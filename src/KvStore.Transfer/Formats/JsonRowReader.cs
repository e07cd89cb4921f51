namespace KvStore.Transfer.Formats;

/// <summary>Reads JSON Lines in any encoding.</summary>
internal sealed class JsonRowReader(BoundedText text, JsonCells cells) : RowReader
{
    protected override bool IsOverrun => text.IsOverrun;

    public override void Dispose() => text.Dispose();

    protected override FileRow? Next(long now)
    {
        while (true)
        {
            Line++;
            text.BeginRow();
            if (text.ReadLine() is not { } row) return null;
            if (cells.Parse(row) is { } parsed) return parsed.ToRow(Line, now);
        }
    }
}
