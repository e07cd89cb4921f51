using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Output;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Runs a <see cref="CutReplay"/> for a command, in temporary files or in memory, and shows its progress.</summary>
internal static class ScratchReplay
{
    /// <summary>Bounds the replay of a log that is small only because it compresses well.</summary>
    private const long MaxScratchBytesInMemory = 128 << 20;

    /// <summary>Returns null if the replay must run in memory. <c>parent</c> is the directory of --scratch, if any.</summary>
    public static ScratchDirectory? DirectoryFor(BackupFolder folder, ChosenCut cut, string? parent) =>
        parent is null && folder.IsLocal
            ? ScratchDirectory.OrMemory(Path.GetTempPath(), cut.LogBytes)
            : new ScratchDirectory(parent ?? Path.GetTempPath());

    public static async Task<SavedCluster> Run(
        BackupFolder folder, ChosenCut cut, ScratchDirectory? scratch, CancellationToken cancelled)
    {
        using var progress = new ProgressLine();
        var place = scratch is null
            ? new ReplayOptions(new MemoryFileSystem { CapacityBytes = MaxScratchBytesInMemory }, "/scratch")
            {
                MaxMemtableBytes = 8 << 20,
            }
            : new ReplayOptions(RealFileSystem.Instance, scratch.Location);
        var options = place with
        {
            Progress = (read, total) =>
            {
                if (progress.IsDue) progress.Show($"replaying: {ByteSize.Text(read)} of {ByteSize.Text(total)}");
            },
        };
        try
        {
            return await CutReplay.Run(folder, cut, options, cancelled);
        }
        catch (DiskFullException) when (scratch is null)
        {
            throw ScratchDirectory.TooLargeForMemory(Path.GetTempPath(), $"{ByteSize.Text(MaxScratchBytesInMemory)} of files");
        }
    }
}
