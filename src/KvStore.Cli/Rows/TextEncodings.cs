using System.Text;

namespace KvStore.Cli.Rows;

/// <summary>Finds out how the text of a file is encoded.</summary>
internal static class TextEncodings
{
    /// <summary>Is read in place of bytes that are no text, so that their line can be named. Unicode keeps it for such use.</summary>
    private const char Undecodable = '\uFFFF';

    static TextEncodings() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <summary>Null where there is none of that name.</summary>
    public static Encoding? Named(string name)
    {
        try
        {
            return Encoding.GetEncoding(name, EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Undecodable}"));
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>A byte order mark counts before what was asked for.</summary>
    /// <exception cref="BadRowException">It is a kind of file that has no text.</exception>
    public static Encoding Of(Stream file, string? asked)
    {
        var start = new byte[4];
        file.Position = 0;
        return Named(start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)] switch
        {
            [] => throw new BadRowException("There is not a single byte. If a command was to make this, see whether it failed."),
            [0x50, 0x4B, 3, 4] or [0xD0, 0xCF, 0x11, 0xE0] => throw new BadRowException("This is a workbook or a ZIP file. Save the sheet as CSV."),
            [0x1F, 0x8B, ..] => throw new BadRowException("This is compressed with gzip. Unpack it first."),
            [0xEF, 0xBB, 0xBF, ..] => "utf-8",
            [0xFF, 0xFE, 0, 0] => "utf-32",
            [0xFF, 0xFE, ..] => "utf-16",
            [0xFE, 0xFF, ..] => "utf-16BE",
            _ when asked is not null => asked,
            [not 0, 0, not 0, 0] => "utf-16",
            [0, not 0, 0, not 0] => "utf-16BE",
            _ => IsUtf8(file) ? "utf-8" : "windows-1252",
        })!;
    }

    /// <exception cref="BadRowException">Some of it could not be decoded.</exception>
    public static void Check(string text)
    {
        if (text.Contains(Undecodable, StringComparison.Ordinal))
            throw new BadRowException("There are bytes that are no text in the file's encoding. Name the right one with --encoding.");
    }

    /// <summary>One character of UTF-8 beyond ASCII is enough: a damaged byte must not change how all the others are read.</summary>
    private static bool IsUtf8(Stream file)
    {
        using var text = new BoundedText(file, Named("utf-8")!);
        var (part, isValid) = (new char[64 * 1024], true);
        while (text.Read(part, 0, part.Length) is > 0 and var length)
        {
            if (part.AsSpan(0, length).ContainsAnyInRange('\u0080', (char)(Undecodable - 1))) return true;
            isValid &= !part.AsSpan(0, length).Contains(Undecodable);
            text.BeginRow();
        }
        return isValid;
    }
}
