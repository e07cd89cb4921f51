using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Parses the most common lines of JSON without decoding them: a string's key and value, and perhaps its bucket, type and expiry
/// time. Thread-safe.
/// <para>Invariant: it returns a row only if <see cref="JsonCells"/> would give the same row, without any finding.</para>
/// </summary>
internal sealed class PlainJsonRows(Columns columns)
{
    private static readonly JsonReaderOptions Lenient = new()
    {
        AllowTrailingCommas = JsonCells.Lenient.AllowTrailingCommas, MaxDepth = JsonCells.Lenient.MaxDepth,
    };

    /// <summary>A field named "db" can mark the row of a dump tool, whatever column it stands for.</summary>
    private readonly (byte[] Name, Column Column)[] _fields =
    [
        .. from column in (Column[])[Column.Key, Column.Value, Column.Bucket, Column.Type, Column.ExpiresAt]
        let name = columns.Expected(column)
        where columns.Find(name) == column && name != "db"
        select (Encoding.UTF8.GetBytes(name), column),
    ];

    /// <summary>Returns null for any other line, also for an invalid one.</summary>
    /// <param name="line">The line.</param>
    /// <param name="likely">A bucket whose name need not be allocated again.</param>
    public FileRow? Parse(ReadOnlySpan<byte> line, BucketName? likely)
    {
        var isDecodable = Ascii.IsValid(line) || (Utf8.IsValid(line) && line.IndexOf(TextEncodings.UndecodableInUtf8) < 0);
        if (!isDecodable || line is not [(byte)'{', ..]) return null;
        try
        {
            return Read(line, likely);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private FileRow? Read(ReadOnlySpan<byte> line, BucketName? likely)
    {
        var json = new Utf8JsonReader(line, Lenient);
        ReadOnlyMemory<byte> keyBytes = default;
        ReadOnlyMemory<byte> value = default;
        BucketName? bucket = null;
        long? expiresAt = 0;
        var seen = 0;
        json.Read();
        for (json.Read(); json.TokenType == JsonTokenType.PropertyName; json.Read())
        {
            if (ColumnOf(ref json) is not { } column || (seen & BitOf(column)) != 0) return null;
            seen |= BitOf(column);
            json.Read();
            var isString = json.TokenType == JsonTokenType.String;
            switch (column)
            {
                case Column.Key when json.TokenType != JsonTokenType.Null:
                    keyBytes = BytesOf(ref json, line);
                    break;
                case Column.Value when json.TokenType != JsonTokenType.Null:
                    value = BytesOf(ref json, line);
                    break;
                case Column.Bucket when isString:
                    bucket = BucketOf(ref json, likely);
                    if (bucket is null) return null;
                    break;
                case Column.ExpiresAt when isString:
                    expiresAt = RowCells.Instant(json.GetString()!);
                    break;
                case Column.Type when isString && json.ValueTextEquals("string"u8):
                    break;
                default:
                    return null;
            }
        }
        var hasMore = json.Read();
        if (hasMore || (seen & BitOf(Column.Value)) == 0 || expiresAt is null) return null;
        return Key.TryCreate(keyBytes, out var key, out _) ? new FileRow(bucket, key, value, expiresAt.Value) : null;
    }

    private static int BitOf(Column column) => 1 << (int)column;

    private Column? ColumnOf(ref Utf8JsonReader json)
    {
        foreach (var (name, column) in _fields)
        {
            if (json.ValueTextEquals(name)) return column;
        }
        return null;
    }

    private static BucketName? BucketOf(ref Utf8JsonReader json, BucketName? likely)
    {
        if (likely is { } same && Ascii.Equals(json.ValueSpan, same.Value)) return same;
        return BucketName.TryCreate(json.GetString(), out var name, out _) ? name : null;
    }

    private static ReadOnlyMemory<byte> BytesOf(ref Utf8JsonReader json, ReadOnlySpan<byte> line)
    {
        if (json.TokenType != JsonTokenType.String)
        {
            var start = (int)json.TokenStartIndex;
            json.Skip();
            return line[start..(int)json.BytesConsumed].ToArray();
        }
        if (!json.ValueIsEscaped) return json.ValueSpan.ToArray();
        var bytes = new byte[json.ValueSpan.Length];
        return bytes.AsMemory(0, json.CopyString(bytes));
    }
}
