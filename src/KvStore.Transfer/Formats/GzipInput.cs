using System.IO.Compression;

namespace KvStore.Transfer.Formats;

/// <summary>Reads input files that are compressed with gzip.</summary>
internal static class GzipInput
{
    public const string Damaged = "The compressed data is damaged or cut off. Copy the file again.";

    /// <summary>By default, .NET takes the end of a truncated gzip file for the end of its data.</summary>
    static GzipInput() => AppContext.SetSwitch("System.IO.Compression.UseStrictValidation", true);

    /// <summary>Returns the unpacked content, or null if the file is not compressed. It rewinds the file.</summary>
    public static GZipStream? Open(Stream file)
    {
        file.Position = 0;
        var signature = (file.ReadByte(), file.ReadByte());
        file.Position = 0;
        return signature == (0x1F, 0x8B) ? new GZipStream(file, CompressionMode.Decompress, leaveOpen: true) : null;
    }
}
