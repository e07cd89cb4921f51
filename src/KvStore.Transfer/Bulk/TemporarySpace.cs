using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Bulk;

/// <summary>Keeps the temporary files of a bulk import from filling their disk. Not thread-safe.</summary>
internal sealed class TemporarySpace
{
    /// <summary>The free space is looked up once for this many bytes.</summary>
    private const long StepBytes = 64 << 20;

    /// <summary>More than a record needs besides its key and value.</summary>
    private const int RecordBytes = 100;

    private long _granted = StepBytes;

    /// <exception cref="TransferException">There is less free space.</exception>
    public static void Require(long bytes)
    {
        var free = new DriveInfo(Path.GetTempPath()).AvailableFreeSpace;
        if (free >= bytes) return;
        throw new TransferException(
            TransferFailure.Refused,
            $"sorting the keys needs more space in {Path.GetTempPath()}: at least {bytes >> 20:N0} MiB, and "
            + $"{free >> 20:N0} MiB are free; nothing was written. Set TMPDIR to a larger disk, or add --skip-space-check.");
    }

    /// <exception cref="TransferException">The disk is almost full.</exception>
    public void Use(ImportEntry entry)
    {
        _granted -= entry.Bytes + entry.Rows[0].Key.Length + RecordBytes;
        if (_granted >= 0) return;
        Require(2 * StepBytes);
        _granted = StepBytes;
    }
}
