using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Transfer.Formats;

/// <summary>The text cells of a row, common to CSV and JSON. A missing column is null.</summary>
internal sealed partial class RowCells
{
    private const string Base64 = "base64", Apostrophe = "apostrophe", Never = "never";

    /// <summary>The expiry of a key that expired while it was being dumped.</summary>
    private const long Expired = 1;

    private static readonly long LastInstant = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private static readonly SearchValues<char> NoText = SearchValues.Create(
        [
            .. Enumerable.Range(0, 0xA0).Select(c => (char)c).Where(c => char.IsControl(c) && c is not ('\t' or '\n' or '\r')),
            '\uFFFE',
            '\uFFFF',
        ]);

    private static readonly Dictionary<string, ObjectType> Types =
        Enum.GetValues<ObjectType>().ToDictionary(ObjectTypes.Name, StringComparer.OrdinalIgnoreCase);

    private readonly string?[] _texts = new string?[Columns.Count];

    /// <summary>Whether a Redis dump tool wrote the row. If so, its type and TTL are the replies to TYPE and TTL.</summary>
    public bool IsDump { get; init; }

    public string? this[Column column]
    {
        get => _texts[(int)column];
        set => _texts[(int)column] = value;
    }

    public static RowCells Of(FileRow row, bool forSpreadsheet)
    {
        var bucket = (row.Bucket ?? BucketName.Default).Value;
        var cells = new RowCells
        {
            [Column.Bucket] = Guarded(bucket, forSpreadsheet),
            [Column.Type] = row.Type.Name(),
            [Column.ExpiresAt] = ExpiryText(row) is { } expiry ? Guarded(expiry, forSpreadsheet) : null,
            [Column.Sibling] = row.Sibling == 0 ? null : $"{row.Sibling}",
            [Column.Export] = row.Mark == StreamMark.None ? null : row.Mark.ToString().ToLowerInvariant(),
        };
        (cells[Column.Key], cells[Column.KeyEncoding]) = Encoded(row.Key.Span, forSpreadsheet);
        (cells[Column.Value], cells[Column.ValueEncoding]) = row.Type == ObjectType.Bytes
            ? Encoded(row.Value.Span, forSpreadsheet)
            : Json(row, forSpreadsheet);
        return cells;
    }

    /// <param name="line">The row's position in the file.</param>
    /// <param name="now">The base time for TTLs, in Unix milliseconds.</param>
    /// <exception cref="BadRowException">The cells do not form a valid row.</exception>
    public FileRow ToRow(long line, long now)
    {
        var isGone = IsDump && Word(Column.Type) == "none";
        var type = isGone ? ObjectType.Bytes : Type();
        var database = Database();
        if (!Key.TryCreate(Bytes(Column.Key, Column.KeyEncoding), out var key, out var wrong)) throw Refused(wrong);
        var value = type == ObjectType.Bytes ? Bytes(Column.Value, Column.ValueEncoding) : [];
        return new FileRow(Bucket(database), key, value, isGone ? Expired : Expiry(now), Sibling())
        {
            Line = line,
            Database = database,
            Mark = Mark(),
            Type = type,
            IsPermanent = !isGone && IsNever(Word(Column.ExpiresAt)),
            Members = type == ObjectType.Bytes ? [] : Members(type),
        };
    }

    /// <summary>Decodes bytes as UTF-8 text. Returns null for binary data.</summary>
    public static string? TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && Encoding.UTF8.GetString(bytes) is var text && !text.AsSpan().ContainsAny(NoText) ? text : null;

    /// <summary>
    /// Encodes members as JSON, escaping semicolons where a spreadsheet could start a cell after one. JSON already escapes tabs
    /// and line breaks.
    /// </summary>
    private static (string Text, string? Encoding) Json(FileRow row, bool forSpreadsheet)
    {
        var (json, isBase64) = MembersText.Of(row.Type, row.Members);
        return (
            forSpreadsheet && SpreadsheetText.NeedsBase64(json) ? json.Replace(";", @"\u003B", StringComparison.Ordinal) : json,
            isBase64 ? Base64 : null);
    }

    private static (string Text, string? Encoding) Encoded(ReadOnlySpan<byte> bytes, bool forSpreadsheet)
    {
        if (TextOf(bytes) is not { } text || (forSpreadsheet && SpreadsheetText.NeedsBase64(text)))
            return (Guarded(Convert.ToBase64String(bytes), forSpreadsheet), Base64);
        var guarded = Guarded(text, forSpreadsheet);
        return (guarded, guarded.Length > text.Length ? Apostrophe : null);
    }

    private static string Guarded(string text, bool forSpreadsheet) =>
        forSpreadsheet && SpreadsheetText.NeedsApostrophe(text) ? $"'{text}" : text;

    private static string Unguarded(string text) => text.StartsWith('\'') ? text[1..] : text;

    /// <summary>Returns the text of the column expires_at, or null if it is empty.</summary>
    private static string? ExpiryText(FileRow row)
    {
        if (row.IsPermanent) return Never;
        return row.ExpiresAt == 0 ? null : Instant(row.ExpiresAt);
    }

    private static bool IsNever(string? word) => Never.Equals(word, StringComparison.OrdinalIgnoreCase);

    /// <summary>Formats an expiry time. A client can set one beyond the year 9999, which is written as a number.</summary>
    public static string Instant(long milliseconds) => milliseconds > LastInstant
        ? $"{milliseconds}"
        : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns a cell without surrounding spaces or a leading apostrophe, or null if it is empty.</summary>
    private string? Word(Column column) => Unguarded(this[column]?.Trim() ?? "") is { Length: > 0 } word ? word : null;

    private byte[] Bytes(Column column, Column encoding)
    {
        var name = Columns.NameOf(column);
        var text = this[column]
            ?? throw new BadRowException(
                $"There is no {name}. If it has another name, give that with --{name}-column. {RowReader.TableAdvice}");
        try
        {
            return Word(encoding)?.ToLowerInvariant() switch
            {
                null => Encoding.UTF8.GetBytes(text),
                Apostrophe => Encoding.UTF8.GetBytes(Unguarded(text)),
                Base64 => Convert.FromBase64String(Unguarded(text)),
                _ => throw Wrong(encoding, $"must be '{Base64}', '{Apostrophe}' or empty"),
            };
        }
        catch (FormatException)
        {
            throw new BadRowException(
                $"The {name} {ReadDiagnostics.Quote(text)} is not base64. "
                + $"If it is text, leave {Columns.NameOf(encoding)} empty.");
        }
    }

    private Member[] Members(ObjectType type) => Base64.Equals(Word(Column.ValueEncoding), StringComparison.OrdinalIgnoreCase)
        ? MembersText.Read(type, Word(Column.Value) ?? "", isBase64: true)
        : MembersText.Read(type, Encoding.UTF8.GetString(Bytes(Column.Value, Column.ValueEncoding)), isBase64: false);

    private ObjectType Type() => Word(Column.Type) is not { } word ? ObjectType.Bytes
        : Types.TryGetValue(word, out var type) ? type
        : throw Refused(Wrong(Column.Type, $"is not known to this release, which has {string.Join(", ", Types.Keys)}").Message);

    /// <summary>Parses the database number. A name is ignored, so that files with names in this column import.</summary>
    private int? Database() => Word(Column.Database) is not { } word || !word.Any(char.IsAsciiDigit) ? null
        : int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw Wrong(Column.Database, "must be a database number, 0 or greater");

    private BucketName? Bucket(int? database)
    {
        var named = Bucket();
        if (database is not { } number) return named;
        var bucket = FileRow.BucketOf(number);
        return named is null || named == bucket
            ? bucket
            : throw Wrong(Column.Database, $"is the bucket '{bucket}', and the row names '{named}'");
    }

    private BucketName? Bucket() => Word(Column.Bucket) is not { } word ? null
        : BucketName.TryCreate(word, out var name, out var wrong) ? name
        : throw Wrong(Column.Bucket, $"is not a valid bucket name. {wrong.TrimEnd('.')}");

    private int Sibling()
    {
        if (Word(Column.Sibling) is not { } word) return 0;
        return (int)(PositiveInteger(word, int.MaxValue) ?? throw Wrong(Column.Sibling, "must be a positive integer"));
    }

    private static long? PositiveInteger(string word, long max)
    {
        if (Number(word) is not { } number || !decimal.IsInteger(number)) return null;
        return number >= 1 && number <= max ? (long)number : null;
    }

    private StreamMark Mark() => Word(Column.Export)?.ToLowerInvariant() switch
    {
        null => StreamMark.None,
        "first" => StreamMark.First,
        "last" => StreamMark.Last,
        "only" => StreamMark.Only,
        _ => throw Wrong(Column.Export, "must be 'first', 'last', 'only' or empty"),
    };

    private long Expiry(long now) => (Word(Column.ExpiresAt), Word(Column.Ttl)) switch
    {
        (null, null or "-1") => 0,
        (var at, null) when IsNever(at) => 0,
        (null, "0" or "-2") when IsDump => Expired,
        (null, { } ttl)
            when IsDump && decimal.TryParse(ttl, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var left)
                && left < 1e11m =>
            now + (long)(left * 1000),
        (null, { } ttl) => PositiveInteger(ttl, max: 999_999_999) is { } seconds
            ? now + seconds * 1000
            : throw Wrong(Column.Ttl, "must be a positive number of whole seconds, in digits only, or empty for no expiry"),
        ({ } at, var ttl) when ttl is null || IsDump =>
            Instant(at)
            ?? throw Wrong(
                Column.ExpiresAt,
                "must be a time with its zone, such as 2030-01-31T12:00:00Z, or seconds or milliseconds since 1970, or never"),
        _ => throw new BadRowException("There are both expires_at and ttl. Keep one."),
    };

    /// <summary>
    /// Parses an absolute time. A small number is rejected, because it could be a TTL or a spreadsheet's day number.
    /// </summary>
    public static long? Instant(string word) => Number(word) switch
    {
        >= 1e9m and < 1e11m and var seconds => (long)(seconds * 1000),
        >= 1e12m and <= long.MaxValue and var milliseconds => (long)milliseconds,
        _ when Zoned().IsMatch(word) && DateTimeOffset.TryParse(word, CultureInfo.InvariantCulture, out var at) =>
            Math.Max(1, at.ToUnixTimeMilliseconds()),
        _ => null,
    };

    /// <summary>
    /// Parses a number. Rejects text such as "3.000", which means three or three thousand depending on the locale.
    /// </summary>
    private static decimal? Number(string word) =>
        decimal.TryParse(word, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && !(number.Scale == 3 && number < 1000)
            ? number
            : null;

    private BadRowException Refused(string why) =>
        new(this[Column.Key] is { Length: > 0 } key
            ? $"{why} The key is {ReadDiagnostics.Quote(key)}." : why) { IsRefusal = true };

    private BadRowException Wrong(Column column, string rule) => new(
        $"The {Columns.NameOf(column)} {ReadDiagnostics.Quote(this[column]!)} {rule}. "
        + "If the column means something else, use --ignore-column.");

    [GeneratedRegex(@"\A\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]* ?(?:Z|[+-]\d\d(?::?\d\d)?)\z")]
    private static partial Regex Zoned();
}
