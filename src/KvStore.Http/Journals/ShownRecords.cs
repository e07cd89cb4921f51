using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Http.Contracts.Journals;

namespace KvStore.Http.Journals;

/// <summary>Renders events and snapshots for the HTTP API. A payload is never deserialized into a type. Pure.</summary>
internal static partial class ShownRecords
{
    public static ShownRecord Of(long? offset, Key id, JournalEvent stored, int maxBytes)
    {
        var (value, time, _, _) = EventPayload.Decode(stored.Payload) ?? new EventPayload(Raw(stored.Payload), 0, "", "");
        var shown = Of(id, stored.SequenceNr, time, value, value.Bytes.Length, maxBytes);
        return shown with { Offset = offset, Tags = Array.ConvertAll(stored.Tags, TextOf) };
    }

    public static ShownRecord Of(Key id, SnapshotHeader header, byte[] firstPart, int maxBytes)
    {
        var (value, size) = SerializedValue.DecodeBeginning(firstPart) ?? (Raw(firstPart), firstPart.LongLength);
        return Of(id, header.SequenceNr, header.Timestamp, value, size, maxBytes);
    }

    public static string TextOf(Key name) => Encoding.UTF8.GetString(name.Span);

    /// <summary>Returns JSON as one line without control characters, other text as it is, and all else in Base64.</summary>
    public static (string Format, string Payload) Render(ReadOnlySpan<byte> bytes, bool isCut)
    {
        var whole = bytes;
        // The cut may have split a character.
        for (var i = 0; isCut && i < 3 && !Utf8.IsValid(whole); i++) whole = whole[..^1];
        if (!Utf8.IsValid(whole) || whole.Contains((byte)0)) return ("base64", Convert.ToBase64String(bytes));
        var text = Encoding.UTF8.GetString(whole);
        if (isCut || !IsJson(whole)) return ("text", text);
        // In valid JSON, the characters below a space occur only between tokens, and the others only in strings.
        return ("json", Unprintable().Replace(text, found => found.Value[0] < ' ' ? "" : $"\\u{(int)found.Value[0]:x4}"));
    }

    private static SerializedValue Raw(ReadOnlyMemory<byte> bytes) => new(SerializedValue.NoSerializer, "", bytes);

    private static ShownRecord Of(Key id, long sequenceNr, long ticks, SerializedValue value, long size, int maxBytes)
    {
        var shown = value.Bytes.Span[..Math.Min(value.Bytes.Length, maxBytes)];
        var (format, payload) = Render(shown, isCut: shown.Length < size);
        var time = new DateTime(Math.Min(ticks, DateTime.MaxValue.Ticks), DateTimeKind.Utc);
        return new ShownRecord(
            Offset: null, TextOf(id), sequenceNr, time.ToString("O", CultureInfo.InvariantCulture), Tags: [],
            value.SerializerId == SerializedValue.NoSerializer ? null : value.SerializerId, value.Manifest, size,
            shown.Length < size, format, payload);
    }

    private static bool IsJson(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text);
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"[\t\r\n] *|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]")]
    private static partial Regex Unprintable();
}
