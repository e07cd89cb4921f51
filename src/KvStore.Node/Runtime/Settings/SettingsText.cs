using System.Text;

namespace KvStore.Node.Settings;

/// <summary>Reads a settings file: UTF-8, or the encoding of its byte order mark, with any line endings.</summary>
internal static class SettingsText
{
    /// <summary>The replacement for invalid bytes, which the parser rejects with their line.</summary>
    public const char Unreadable = '\uFFFD';

    /// <summary>With any line endings, this is more than <see cref="HoconSettings.TryAdd"/> accepts.</summary>
    private const int MaxCharacters = 3 << 20;

    /// <exception cref="IOException">It cannot be read.</exception>
    public static string ReadFile(string file) => Read(File.OpenRead(file));

    /// <summary>Reads and closes a stream.</summary>
    public static string Read(Stream file)
    {
        using var reader = new StreamReader(file);
        var text = new StringBuilder();
        while (!reader.EndOfStream && text.Length < MaxCharacters) text.Append((char)reader.Read());
        return text.ToString().ReplaceLineEndings("\n");
    }
}
