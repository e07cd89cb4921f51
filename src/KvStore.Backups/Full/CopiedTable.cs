using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Inspection;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>Checks a node's table that is stored under another name.</summary>
/// <param name="Files">The file system of the copy.</param>
/// <param name="Path">The copy.</param>
/// <param name="Name">The engine's name for the table. Each block's checksum covers the number in it.</param>
internal sealed record CopiedTable(IFileSystem Files, string Path, string Name)
{
    /// <summary>Whether every byte matches the table's own checksums. This costs far less than a SHA-256.</summary>
    /// <exception cref="StorageIOException">The file cannot be read.</exception>
    public bool MatchesItsChecksums()
    {
        if (!FileNames.TryParse(Name, out _, out var number)) return false;
        try
        {
            TableChecksums.Verify(Files, Path, number);
            return true;
        }
        catch (StorageException problem) when (problem is not StorageIOException)
        {
            return false;
        }
    }

    /// <summary>Whether all blocks decompress, and their entries agree with the index, the filter and the properties.</summary>
    public bool HasConsistentEntries()
    {
        var underItsName = new CopyFileSystem(Files, new Dictionary<string, string> { [Name] = Path });
        return TableDump.Run(Name, TextWriter.Null, fileSystem: underItsName) == 0;
    }
}
