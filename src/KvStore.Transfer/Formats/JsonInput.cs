using System.Text;
using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>A whole JSON value, a bracket, or a property's name with its colon.</summary>
/// <param name="Type">The type of its first token.</param>
/// <param name="Line">The line on which it begins.</param>
/// <param name="Bytes">Its text in UTF-8.</param>
internal readonly record struct JsonPart(JsonTokenType Type, long Line, byte[] Bytes)
{
    /// <summary>Whether this is only an opening bracket, so that the contents of the value are read next.</summary>
    public bool IsOpen => Type is JsonTokenType.StartObject or JsonTokenType.StartArray && Bytes.Length == 1;
}

/// <summary>
/// Passes a text with any number of JSON documents to <see cref="Utf8JsonReader"/>, so that only the part that is being read is
/// in memory. Not thread-safe.
/// <para>Invariant: a read that fails consumes nothing.</para>
/// </summary>
internal sealed class JsonInput(TextReader text)
{
    /// <summary>A character has at most three bytes, so a longer part exceeds the limit on a row.</summary>
    private const int MaxBytes = 3 * BoundedText.MaxRow;

    /// <summary>The parser of each part applies its own rules.</summary>
    private static readonly JsonReaderOptions Lenient = new() { AllowTrailingCommas = true, MaxDepth = int.MaxValue };

    private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
    private readonly char[] _characters = new char[16 * 1024];
    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private bool _hasEnded;
    private JsonReaderState _state;
    private long _documentLine;

    /// <summary>The line of the first unread byte.</summary>
    public long Line { get; private set; } = 1;

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start.._end);

    private static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    /// <summary>Moves to the next document, and returns its first byte; null at the end of the text.</summary>
    public char? NextDocument()
    {
        while (HasUnread())
        {
            // Each of several concatenated files may start with a byte order mark.
            if (Unread.StartsWith(Encoding.UTF8.Preamble)) Consume(Encoding.UTF8.Preamble.Length);
            else if (Whitespace.Contains(Unread[0]) || Unread[0] == ',') Consume(1);
            else
            {
                _state = new JsonReaderState(Lenient);
                _documentLine = Line;
                return (char)Unread[0];
            }
        }
        return null;
    }

    /// <summary>Reads the next part of the document. An object or array is read whole.</summary>
    /// <exception cref="JsonException">The JSON is invalid or truncated.</exception>
    /// <exception cref="BadRowException">The part is too long.</exception>
    public JsonPart Read() => ReadOrOpen(JsonTokenType.None, wholeBytes: 0);

    /// <summary>Like <see cref="Read"/>, but only opens a value of the given type that is longer than a limit.</summary>
    public JsonPart ReadOrOpen(JsonTokenType type, int wholeBytes)
    {
        while (true)
        {
            var token = new Utf8JsonReader(Unread, _hasEnded, _state);
            if (token.Read())
            {
                var value = token;
                var isWhole = token.TokenType == JsonTokenType.PropertyName || TrySkip(ref value, type, wholeBytes);
                var length = (isWhole ? value.BytesConsumed : Unread.Length) - token.TokenStartIndex;
                if (token.TokenType == type && length > wholeBytes) return Take(token, token);
                if (isWhole) return Take(token, value);
            }
            if (_hasEnded) throw new InvalidOperationException("The document has no more parts.");
            Fill();
        }
    }

    /// <summary>Returns the line of an error in the current document.</summary>
    public long LineOf(JsonException error) => _documentLine + (error.LineNumber ?? 0);

    /// <summary>
    /// Skips a document that could not be read, if the error is in its first line, or that line is cut off before the next
    /// object. Otherwise the start of the next document is unknown.
    /// </summary>
    public bool TrySkipBadLine(JsonException error)
    {
        if (error.LineNumber > 0)
        {
            var rest = Unread[Unread.IndexOf((byte)'\n')..];
            var next = rest.TrimStart(Whitespace);
            var linesToNext = rest[..^next.Length].Count((byte)'\n');
            var failsAtNextObject = next is [(byte)'{', ..] && error.LineNumber == linesToNext && error.BytePositionInLine == 0;
            if (!next.IsEmpty && !failsAtNextObject) return false;
        }
        SkipLine();
        return true;
    }

    public void SkipLine()
    {
        var line = Line;
        while (Line == line && HasUnread())
        {
            var end = Unread.IndexOf((byte)'\n');
            Consume(end < 0 ? Unread.Length : end + 1);
        }
    }

    /// <summary>A value that is opened anyway is not checked ahead, so that an error is reported for its own element.</summary>
    private static bool TrySkip(ref Utf8JsonReader reader, JsonTokenType opened, int wholeBytes) =>
        (reader.TokenType != opened || wholeBytes > 0) && reader.TrySkip();

    private JsonPart Take(in Utf8JsonReader first, in Utf8JsonReader last)
    {
        var start = (int)first.TokenStartIndex;
        var bytes = Unread[start..(int)last.BytesConsumed];
        if (bytes.Length > BoundedText.MaxRow && Encoding.UTF8.GetCharCount(bytes) > BoundedText.MaxRow)
            throw BoundedText.Overrun();
        Consume(start);
        var part = new JsonPart(first.TokenType, Line, bytes.ToArray());
        Consume(bytes.Length);
        _state = last.CurrentState;
        return part;
    }

    private void Consume(int bytes)
    {
        Line += Unread[..bytes].Count((byte)'\n');
        _start += bytes;
    }

    private bool HasUnread()
    {
        if (Unread.IsEmpty) Fill();
        return !Unread.IsEmpty;
    }

    /// <summary>Doubles the unread bytes, because an incomplete part is parsed again from its start.</summary>
    private void Fill()
    {
        var kept = Unread.Length;
        if (kept > MaxBytes) throw BoundedText.Overrun();
        var wanted = Math.Min(2 * kept, MaxBytes) + 1;
        var size = wanted + Encoding.UTF8.GetMaxByteCount(_characters.Length);
        var buffer = size > _buffer.Length ? new byte[size] : _buffer;
        Unread.CopyTo(buffer);
        _buffer = buffer;
        _start = 0;
        _end = kept;
        while (_end < wanted && !_hasEnded)
        {
            var characters = ReadCharacters();
            _hasEnded = characters.IsEmpty;
            _end += _encoder.GetBytes(characters, _buffer.AsSpan(_end), flush: _hasEnded);
        }
    }

    /// <summary>Replaces a CR that ends a line by itself, because the JSON reader counts only LF.</summary>
    private Span<char> ReadCharacters()
    {
        var characters = _characters.AsSpan(0, text.Read(_characters));
        var rest = characters;
        for (var at = rest.IndexOf('\r'); at >= 0; at = rest.IndexOf('\r'))
        {
            var next = at + 1 < rest.Length ? rest[at + 1] : text.Peek();
            if (next != '\n') rest[at] = '\n';
            rest = rest[(at + 1)..];
        }
        return characters;
    }
}
