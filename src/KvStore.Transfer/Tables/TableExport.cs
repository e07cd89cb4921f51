using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text.Json;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Tables;

/// <summary>
/// Scans tables page by page, and writes a line for each definition and each item. Each page is a gzip member of its own, so a
/// compressed export can be resumed too.
/// </summary>
/// <param name="cluster">The source.</param>
/// <param name="tables">The descriptions of the tables.</param>
/// <param name="output">The destination. Its position counts tables as buckets, items as keys, and pages as rows.</param>
internal sealed class TableExport(ITableStore cluster, IReadOnlyList<JsonElement> tables, IExportOutput output)
{
    private const int PageItems = 1000;

    /// <summary>Whether only items are written.</summary>
    public bool IsPlain { get; init; }

    public bool IsCompressed { get; init; }

    /// <summary>Whether the first and the last line are marked, so that an import detects truncation.</summary>
    public bool IsMarked { get; init; }

    public async Task<ExportPosition> Run(int? rate, IProgressLine progress, CancellationToken cancelled)
    {
        using var pace = RateLimit.Of(rate);
        var place = output.Start;
        var limit = RateLimit.BatchSize(rate, PageItems);
        var read = 0;
        while (place.Bucket < tables.Count)
        {
            var name = tables[place.Bucket].MemberText("TableName");
            if (pace is not null) await pace.Wait(read, cancelled);
            var (items, next) = await cluster.Scan(name, place.After ?? "", limit);
            var id = tables[place.Bucket].MemberText("TableId");
            if (next.Length == 0 && (await cluster.Describe(name)).MemberText("TableId") != id)
                throw new TransferException(TransferFailure.Refused, $"Table '{name}' was deleted and created again");
            Write(place, items, isLast: next.Length == 0 && place.Bucket == tables.Count - 1);
            place = place with { Keys = place.Keys + (read = items.Count), Rows = place.Rows + 1, After = next };
            if (next.Length == 0) place = place with { Bucket = place.Bucket + 1, After = null };
            output.Reach(place);
            if (progress.IsDue) progress.Show($"exporting: {place.Keys:N0} items, table {name}");
        }
        output.Finish(place);
        return place;
    }

    private static void WriteLine(Stream lines, ReadOnlySpan<byte> start, JsonElement value)
    {
        lines.Write(start);
        lines.Write(JsonMarshal.GetRawUtf8Value(value));
        lines.Write("}\n"u8);
    }

    private void Write(ExportPosition place, List<JsonElement> items, bool isLast)
    {
        using var page = new MemoryStream();
        using (var packed = IsCompressed ? new GZipStream(page, CompressionLevel.Optimal, leaveOpen: true) : null)
        {
            var lines = (Stream?)packed ?? page;
            if (!IsPlain && place.After is null)
                WriteLine(
                    lines, IsMarked && place.Rows == 0 ? """{"Export":"first","Table":"""u8 : """{"Table":"""u8,
                    tables[place.Bucket]);
            foreach (var item in items) WriteLine(lines, """{"Item":"""u8, item);
            if (isLast && IsMarked) lines.Write("{\"Export\":\"last\"}\n"u8);
            // An empty file would look like the output of a failed command.
            if (isLast && IsPlain && place.Keys + items.Count == 0) lines.Write("\n"u8);
        }
        output.WriteBytes(page.GetBuffer().AsSpan(0, (int)page.Length));
    }
}
