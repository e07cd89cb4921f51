using System.Text;

namespace KvStore.Node.Settings;

/// <summary>Decodes a settings file: UTF-8 or UTF-16, with or without a byte-order mark, and with any line endings.</summary>
internal static class SettingsText
{
    /// <summary>The replacement for undecodable bytes, as in a file with an unknown legacy encoding.</summary>
    public const char Unreadable = '\uFFFD';

    /// <summary>
    /// The maximum number of bytes read. In any encoding, it is more characters than <see cref="HoconSettings.TryAdd"/> accepts.
    /// </summary>
    private const int MaxBytes = 4 << 20;

    /// <exception cref="IOException">It cannot be read.</exception>
    public static string ReadFile(string file)
    {
        using var stream = File.OpenRead(file);
        // A file with no length may be a pipe that still has content.
        var bytes = new byte[stream.CanSeek && stream.Length > 0 ? Math.Min(stream.Length, MaxBytes) : MaxBytes];
        return Of(bytes[..stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)]);
    }

    public static string Of(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes), EncodingOf(bytes), detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    /// <summary>
    /// Guesses the encoding from the first character, which is ASCII and so has a zero byte in UTF-16. A byte-order mark takes
    /// precedence.
    /// </summary>
    private static Encoding EncodingOf(byte[] bytes) => bytes switch
    {
        [not 0, 0, ..] => Encoding.Unicode,
        [0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => Encoding.UTF8,
    };
}
