using System.Text;

namespace KvStore.Transfer.Formats;

/// <summary>Chooses the encoding of a file: that of its byte order mark, or else the requested one, or UTF-8.</summary>
internal static class TextEncodings
{
    /// <summary>The number of bytes at the start of a file that identify a binary format or a byte order.</summary>
    public const int SignatureBytes = 6;

    public const string InvalidBytes =
        "Some bytes are invalid in the file's encoding. Save the file as UTF-8, or name its encoding, "
        + "as in --encoding windows-1252.";

    /// <summary>A Unicode noncharacter that replaces undecodable bytes, so that their line can be reported.</summary>
    private const char Undecodable = '\uFFFF';

    static TextEncodings() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    public static ReadOnlySpan<byte> UndecodableInUtf8 => "\uFFFF"u8;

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

    /// <summary>Returns a file's encoding. Text that was decoded with it must pass <see cref="Check"/>.</summary>
    /// <exception cref="BadRowException">The file is empty or has a known binary format.</exception>
    public static Encoding Of(Stream file, string? asked)
    {
        var start = new byte[SignatureBytes];
        file.Position = 0;
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        if (ProblemOf(start, asked) is { } problem) throw problem;
        using var reader = new StreamReader(new MemoryStream(start), Named(asked ?? "utf-8"));
        reader.Peek();
        // The encoding that the reader chooses for a mark would replace invalid bytes by a valid character.
        return Named(reader.CurrentEncoding.WebName)!;
    }

    /// <summary>Reads a file from its start, and leaves it open.</summary>
    public static StreamReader Open(Stream file, Encoding encoding)
    {
        file.Position = 0;
        return new StreamReader(file, encoding, detectEncodingFromByteOrderMarks: false, bufferSize: 16 * 1024, leaveOpen: true);
    }

    public static bool IsValid(string text) => !text.Contains(Undecodable, StringComparison.Ordinal);

    /// <summary>For decoded text that is in UTF-8 again, returns the number of lines before the first invalid bytes.</summary>
    public static int? FirstInvalidLine(ReadOnlySpan<byte> text)
    {
        var invalid = text.IndexOf(UndecodableInUtf8);
        return invalid < 0 ? null : text[..invalid].Count((byte)'\n');
    }

    /// <exception cref="BadRowException">The text contains undecodable bytes.</exception>
    public static void Check(string text)
    {
        if (!IsValid(text)) throw new BadRowException(InvalidBytes);
    }

    public static BadRowException Ion() => Unsupported("Amazon Ion", "Export the table in the format DYNAMODB_JSON.");

    private static BadRowException Unsupported(string format, string advice) =>
        new($"The file has the format {format}, which is not supported. {advice}");

    private static BadRowException? ProblemOf(byte[] start, string? asked) => start switch
    {
        // Editors and PowerShell write a byte order mark even into an empty file.
        [] or [0xEF, 0xBB, 0xBF] or [0xFF, 0xFE] or [0xFE, 0xFF] or [0xFF, 0xFE, 0, 0] or [0, 0, 0xFE, 0xFF] =>
            new("The input is empty. If a command produced it, check whether that command failed."),
        [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
            new("This is a workbook or a ZIP file. Save the sheet as CSV, or unpack the file."),
        [0x1F, 0x8B, ..] => new("This is compressed with gzip. Unpack it first."),
        [0x28, 0xB5, 0x2F, 0xFD, ..] => Unsupported("Zstandard", "Unpack it first."),
        [0x42, 0x5A, 0x68, _, 0x31, 0x41] => Unsupported("bzip2", "Unpack it first."),
        [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0] => Unsupported("xz", "Unpack it first."),
        [0x50, 0x41, 0x52, 0x31, 0x15, ..] => Unsupported("Parquet", "Convert it to JSON or CSV."),
        [0xE0, 1, 0, 0xEA, ..] or [0x24, 0x69, 0x6F, 0x6E, 0x5F, 0x31] => Ion(),
        // Zero bytes are valid UTF-8, so no later error would name the cause.
        [not 0, 0, not 0, 0, ..] or [0, not 0, 0, not 0, ..] when asked is null => new(
            "The text has zero bytes, like UTF-16 without a byte order mark. "
            + "Save the file as UTF-8, or add --encoding utf-16 or --encoding utf-16be."),
        _ => null,
    };
}
