using System.Buffers;
using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Cli.Rows;

/// <summary>
/// Writes the most common lines of JSON without decoding their bytes. Thread-safe.
/// <para>Invariant: a line is the same as <see cref="RowWriter"/> would make of its <see cref="RowCells"/>.</para>
/// </summary>
internal static class PlainJsonWriter
{
    private static readonly JsonEncodedText BucketField = FieldOf(Column.Bucket);
    private static readonly JsonEncodedText KeyField = FieldOf(Column.Key);
    private static readonly JsonEncodedText ValueField = FieldOf(Column.Value);
    private static readonly JsonEncodedText TypeField = FieldOf(Column.Type);
    private static readonly JsonEncodedText ExpiryField = FieldOf(Column.ExpiresAt);
    private static readonly JsonEncodedText StringType = JsonEncodedText.Encode(ObjectType.Bytes.Name());

    /// <summary>Whether the row is a single string, whose key and value are printable ASCII.</summary>
    public static bool Suits(FileRow row) =>
        row is { Type: ObjectType.Bytes, Sibling: 0, Mark: StreamMark.None }
        && IsPrintable(row.Key.Span) && IsPrintable(row.Value.Span);

    public static void Write(IBufferWriter<byte> output, FileRow row)
    {
        using (var json = new Utf8JsonWriter(output, RowWriter.Readable))
        {
            json.WriteStartObject();
            json.WriteString(BucketField, (row.Bucket ?? BucketName.Default).Value);
            json.WriteString(KeyField, row.Key.Span);
            json.WriteString(ValueField, row.Value.Span);
            json.WriteString(TypeField, StringType);
            if (RowCells.ExpiryText(row) is { } expiry) json.WriteString(ExpiryField, expiry);
            json.WriteEndObject();
        }
        output.Write("\n"u8);
    }

    private static bool IsPrintable(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~');

    private static JsonEncodedText FieldOf(Column column) => JsonEncodedText.Encode(Columns.NameOf(column));
}
