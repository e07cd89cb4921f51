using KvStore.Cli.Output;
using KvStore.Cli.Transfer.Keys;

namespace KvStore.Cli.Transfer.Bulk;

/// <summary>Keeps the temporary files of a bulk import from filling their disk. Not thread-safe.</summary>
internal sealed class TemporarySpace
{
    /// <summary>The free space is looked up once for this many bytes.</summary>
    private const long StepBytes = 64 << 20;

    /// <summary>More than a record needs besides its key and value.</summary>
    private const int RecordBytes = 100;

    private long _granted = StepBytes;

    /// <exception cref="CliException">There is less free space.</exception>
    public static void Require(long bytes)
    {
        var free = new DriveInfo(Path.GetTempPath()).AvailableFreeSpace;
        if (free >= bytes) return;
        throw new CliException(
            ExitCode.Failed,
            $"sorting the keys needs more space in {Path.GetTempPath()}: at least {ByteSize.Text(bytes)}, and "
            + $"{ByteSize.Text(free)} are free; nothing was written. Set TMPDIR to a larger disk, or add --skip-space-check.");
    }

    /// <exception cref="CliException">The disk is almost full.</exception>
    public void Use(ImportEntry entry)
    {
        _granted -= entry.Bytes + entry.Rows[0].Key.Length + RecordBytes;
        if (_granted >= 0) return;
        Require(2 * StepBytes);
        _granted = StepBytes;
    }
}
