using System.Text;

namespace KvStore.Cli.Rows;

/// <summary>Detects the text encoding of a file.</summary>
internal static class TextEncodings
{
    /// <summary>The number of bytes at the start of a file that identify a binary format or a byte order.</summary>
    public const int SignatureBytes = 6;

    public const string CodePageNote = "The text is not UTF-8, and is read as Windows-1252. See --encoding.";

    /// <summary>A Unicode noncharacter that replaces undecodable bytes, so that their line can be reported.</summary>
    private const char Undecodable = '\uFFFF';

    static TextEncodings() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <summary>Returns the encoding with the given name, or null if there is none.</summary>
    public static Encoding? Named(string name)
    {
        try
        {
            return Encoding.GetEncoding(
                name, EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Undecodable}"));
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Detects the encoding. A byte order mark takes precedence over the requested encoding.</summary>
    /// <exception cref="BadRowException">The file is empty or has a known binary format.</exception>
    public static Encoding Of(Stream file, string? asked)
    {
        var start = new byte[SignatureBytes];
        file.Position = 0;
        return Named(start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)] switch
        {
            [] => throw new BadRowException("The input is empty. If a command produced it, check whether that command failed."),
            [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
                throw new BadRowException("This is a workbook or a ZIP file. Save the sheet as CSV, or unpack the file."),
            [0x1F, 0x8B, ..] => throw new BadRowException("This is compressed with gzip. Unpack it first."),
            [0x28, 0xB5, 0x2F, 0xFD, ..] => throw Unsupported("Zstandard", "Unpack it first."),
            [0x42, 0x5A, 0x68, _, 0x31, 0x41] => throw Unsupported("bzip2", "Unpack it first."),
            [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0] => throw Unsupported("xz", "Unpack it first."),
            [0x50, 0x41, 0x52, 0x31, 0x15, ..] => throw Unsupported("Parquet", "Convert it to JSON or CSV."),
            [0xE0, 1, 0, 0xEA, ..] or [0x24, 0x69, 0x6F, 0x6E, 0x5F, 0x31] => throw Ion(),
            [0xEF, 0xBB, 0xBF, ..] => "utf-8",
            [0xFF, 0xFE, 0, 0, ..] => "utf-32",
            [0, 0, 0xFE, 0xFF, ..] => "utf-32BE",
            [0xFF, 0xFE, ..] => "utf-16",
            [0xFE, 0xFF, ..] => "utf-16BE",
            _ when asked is not null => asked,
            [not 0, 0, not 0, 0, ..] => "utf-16",
            [0, not 0, 0, not 0, ..] => "utf-16BE",
            _ => IsUtf8(file) ? "utf-8" : "windows-1252",
        })!;
    }

    /// <exception cref="BadRowException">The text contains undecodable bytes.</exception>
    public static void Check(string text)
    {
        if (text.Contains(Undecodable, StringComparison.Ordinal))
            throw new BadRowException("Some bytes are invalid in the file's encoding. Name the right one with --encoding.");
    }

    public static BadRowException Ion() => Unsupported("Amazon Ion", "Export the table in the format DYNAMODB_JSON.");

    private static BadRowException Unsupported(string format, string advice) =>
        new($"The file has the format {format}, which is not supported. {advice}");

    /// <summary>
    /// Detects UTF-8. One valid non-ASCII character is enough, so that a corrupt byte does not change how the rest is read.
    /// </summary>
    private static bool IsUtf8(Stream file)
    {
        SkipAscii(file);
        using var text = new StreamReader(file, Named("utf-8")!, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
        var (part, isValid) = (new char[Math.Clamp(file.Length, 1, 64 * 1024)], true);
        while (text.Read(part, 0, part.Length) is > 0 and var length)
        {
            if (part.AsSpan(0, length).ContainsAnyInRange('\u0080', (char)(Undecodable - 1))) return true;
            isValid &= !part.AsSpan(0, length).Contains(Undecodable);
        }
        return isValid;
    }

    /// <summary>Most large files have nothing else, and need not be decoded.</summary>
    private static void SkipAscii(Stream file)
    {
        var part = new byte[Math.Clamp(file.Length, 1, 256 * 1024)];
        var skipped = 0L;
        file.Position = 0;
        while (file.Read(part) is > 0 and var length && Ascii.IsValid(part.AsSpan(0, length))) skipped += length;

        // A reader would drop U+FEFF at its start.
        file.Position = Math.Max(0, skipped - 1);
    }
}
