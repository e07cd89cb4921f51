using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Validation;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Tables;

/// <summary>
/// The input of an import into tables: one file, or the files of a folder such as DynamoDB's export to S3. Each may be compressed
/// with gzip. It can be read several times.
/// </summary>
internal sealed class TableInput
{
    private const int StartCharacters = 64 * 1024;

    private readonly Stream? _file;
    private readonly string[] _paths = [];
    private readonly bool _skipsCsv;

    /// <param name="file">A seekable stream, which is left open.</param>
    public TableInput(Stream file) => _file = file;

    /// <exception cref="TransferException">The folder has no file with items.</exception>
    public TableInput(string folder)
    {
        var data = Path.Combine(folder, "data");
        if (!Directory.Exists(data)) data = folder;
        var json = FilesIn(data, ".json", ".jsonl");
        var csv = FilesIn(data, ".csv", ".tsv");
        (_paths, _skipsCsv) = json.Length > 0 ? (json, csv.Length > 0) : (csv, false);
        if (_paths.Length == 0)
            throw new TransferException(
                TransferFailure.WrongUsage,
                $"{folder} is a folder without *.json, *.jsonl or *.csv files, compressed or not; nothing was written. "
                + (FilesIn(data, ".ion").Length > 0 ? "Amazon Ion is not supported. " : "")
                + "Name a file, or the folder of a DynamoDB export in the format DYNAMODB_JSON that has manifest-summary.json.");
        if (Path.Combine(folder, "manifest-summary.json") is var summary && !File.Exists(summary)) return;
        var manifest = ReadDocument(summary);
        if (manifest.Member("itemCount") is { ValueKind: JsonValueKind.Number } count) ExpectedItems = count.AsInteger();
        if (manifest.Member("tableArn") is { } arn) TableName = TableNames.Resolve(arn.ToString());
    }

    /// <summary>The table that the folder's manifest names.</summary>
    public string? TableName { get; }

    /// <summary>The number of items in the folder's manifest.</summary>
    public long? ExpectedItems { get; }

    /// <summary>Whether a file begins like a document of DynamoDB, and not like any file of keys.</summary>
    public static bool IsTableFile(Stream file)
    {
        try
        {
            var start = StartOf(file, EncodingOf(file, asked: null));
            return IsIon(start) || JsonForms.BeginsLikeTable(start);
        }
        catch (BadRowException)
        {
            return false;
        }
        catch (InvalidDataException)
        {
            // Either reader would report the damage.
            return true;
        }
    }

    /// <summary>Reads a small file that has one JSON object.</summary>
    public static JsonElement ReadDocument(string path)
    {
        using var reader = new StreamReader(path);
        var start = new char[4 * KvStore.DynamoDb.Tables.TableLimits.DefinitionBytes];
        var text = new string(start, 0, reader.ReadBlock(start));
        var invalid = text.IndexOf('\uFFFD', StringComparison.Ordinal);
        if (invalid >= 0)
            throw new TransferException(
                TransferFailure.Refused,
                $"{path}, line {text.AsSpan(0, invalid).Count('\n') + 1} is not UTF-8; nothing was written. Save it as UTF-8.");
        try
        {
            using var json = RequestJson.Parse(Encoding.UTF8.GetBytes(text));
            return json.RootElement.Clone();
        }
        catch (KvStore.DynamoDb.Tables.Errors.TableException)
        {
            throw new TransferException(
                TransferFailure.Refused, $"{path} is not one JSON object; nothing was written. Correct that file.");
        }
    }

    /// <param name="options">The user's options.</param>
    /// <param name="diagnostics">Receives errors and notes.</param>
    /// <param name="table">Returns the table of the last entry; null if it is not imported.</param>
    public IEnumerable<TableEntry> Entries(TableImportOptions options, ReadDiagnostics diagnostics, Func<TableDefinition?> table)
    {
        var converter = new ItemConverter(options.Types, table);
        if (_skipsCsv) diagnostics.Note("The folder has JSON files, so its CSV files are ignored.");
        foreach (var file in Files())
        {
            if (_file is null) diagnostics.Unit = $"{Path.GetFileName(((FileStream)file).Name)}, line";
            if ((_file is null && file.Length == 0) || TryDetect(file, options, diagnostics) is not { } form) continue;
            using var text = OpenText(file, form.Encoding);
            using var bounded = new BoundedText(text);
            var entries = form.CsvStart is { } start
                ? new CsvItemReader(bounded, converter, options.Csv ?? new InputOptions(), diagnostics).Read(start)
                : new JsonItemReader(text, converter, options.AllowsUnfinished, diagnostics).Read();
            foreach (var entry in entries) yield return entry;
        }
        if (diagnostics.Mistakes.Count > 0) yield break;
        foreach (var name in converter.Unused)
            diagnostics.Note($"--attribute-type names {ReadDiagnostics.Quote(name)}, which no CSV or plain JSON item has.");
    }

    public List<byte[]> Hashes() => [.. Files().Select(SHA256.HashData)];

    private static string[] FilesIn(string folder, params string[] endings) =>
    [
        .. from path in Directory.EnumerateFiles(folder).Order(StringComparer.Ordinal)
           let name = Path.GetFileName(path)
           let bare = name.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? name[..^3] : name
           where name[0] != '.' && !name.StartsWith("manifest-", StringComparison.Ordinal)
               && Array.Exists(endings, ending => bare.EndsWith(ending, StringComparison.OrdinalIgnoreCase))
           select path,
    ];

    /// <summary>Returns a file's encoding, and its beginning if it is CSV.</summary>
    private static (Encoding Encoding, string? CsvStart)? TryDetect(
        Stream file, TableImportOptions options, ReadDiagnostics diagnostics)
    {
        try
        {
            var encoding = EncodingOf(file, options.Encoding);
            var start = StartOf(file, encoding);
            if (IsIon(start)) throw TextEncodings.Ion();
            if (options.Csv is null or { Format: not RowFormat.Csv, Header: null }
                && start.AsSpan().TrimStart(" \t\r\n\uFEFF") is [] or ['{' or '[', ..] or ['/', '/' or '*', ..])
            {
                if (options.Csv is null) return (encoding, null);
                throw new BadRowException("This is JSON, and --separator and --ignore-column apply only to CSV.");
            }
            return (encoding, start);
        }
        catch (Exception problem) when (problem is BadRowException or InvalidDataException)
        {
            diagnostics.Mistake(1, problem is BadRowException ? problem.Message : GzipInput.Damaged);
            return null;
        }
    }

    /// <summary>Detects an export in Ion's text form that lacks the version marker.</summary>
    private static bool IsIon(string start) => start.StartsWith("{Item:", StringComparison.Ordinal);

    private static Encoding EncodingOf(Stream file, string? asked)
    {
        using var unpacked = GzipInput.Open(file);
        var start = new byte[TextEncodings.SignatureBytes];
        var length = (unpacked ?? file).ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        // DynamoDB compresses an empty file for an empty partition.
        if (unpacked is not null && length == 0) return Encoding.UTF8;
        return TextEncodings.Of(new MemoryStream(start, 0, length), asked);
    }

    private static string StartOf(Stream file, Encoding encoding)
    {
        using var text = OpenText(file, encoding);
        var start = new char[StartCharacters];
        return new string(start, 0, text.ReadBlock(start));
    }

    private static StreamReader OpenText(Stream file, Encoding encoding)
    {
        var unpacked = GzipInput.Open(file);
        return new StreamReader(
            unpacked ?? file, encoding, detectEncodingFromByteOrderMarks: false, bufferSize: 16 * 1024,
            leaveOpen: unpacked is null);
    }

    private IEnumerable<Stream> Files()
    {
        if (_file is not null)
        {
            _file.Position = 0;
            yield return _file;
        }
        foreach (var path in _paths)
        {
            using var file = File.OpenRead(path);
            yield return file;
        }
    }
}
