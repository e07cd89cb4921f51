using KvStore.Data;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Keys;

/// <summary>Opens the input of an import. The input is read more than once, so a pipe is copied to a temporary file.</summary>
internal static class ImportInput
{
    /// <summary>The disk space to leave free, in case the input never ends.</summary>
    private const long SparedBytes = 64 << 20;

    public static FileStream Open(string path, CancellationToken cancelled)
    {
        if (path == "-") return Copy(Console.OpenStandardInput(), cancelled);
        if (Path.GetFileName(path) == ExportFile.RowsName
            || (!File.Exists(path) && Directory.Exists(path + ExportFile.FolderSuffix)))
            throw new TransferException(
                TransferFailure.Refused,
                $"the export to {path} is not finished; nothing was written. Finish it with kv export and --resume.");
        if (!File.Exists(path))
            throw new TransferException(
                TransferFailure.WrongUsage,
                $"there is no file {path}; nothing was written. Name one, or - for the standard input.");
        var file = File.OpenRead(path);
        return file.CanSeek ? file : Copy(file, cancelled);
    }

    /// <summary>Returns a temporary file with the content of a compressed one, or null if it is not compressed.</summary>
    public static FileStream? Unpack(FileStream file, CancellationToken cancelled)
    {
        try
        {
            return GzipInput.Open(file) is { } unpacked ? Copy(unpacked, cancelled) : null;
        }
        catch (InvalidDataException)
        {
            throw new TransferAbortedException(GzipInput.Damaged);
        }
    }

    private static FileStream Copy(Stream pipe, CancellationToken cancelled)
    {
        using var input = pipe;
        var copy = TemporaryFile.OpenStream();
        var part = new byte[1 << 20];
        var disk = new DriveInfo(Path.GetTempPath());
        try
        {
            while (input.ReadAtLeast(part, part.Length, throwOnEndOfStream: false) is var length)
            {
                cancelled.ThrowIfCancellationRequested();
                copy.Write(part, 0, length);
                if (length < part.Length) break;
                if (disk.AvailableFreeSpace < SparedBytes)
                    throw new TransferException(
                        TransferFailure.Refused,
                        $"{disk.Name} has no room for the input; nothing was written. Set TMPDIR, or import an unpacked file.");
            }
            copy.Flush();
            copy.Position = 0;
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }
}
