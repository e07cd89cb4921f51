using System.Security.Cryptography;
using KvStore.Storage.Inspection;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Backups;

/// <summary>The outcome of a file that was fully received.</summary>
internal enum Arrival
{
    Kept,

    /// <summary>The bytes differ from the node's file. They were discarded.</summary>
    WrongChecksum,

    /// <summary>The bytes match, but the table is damaged on the node's disk. They were discarded.</summary>
    DamagedAtNode,
}

/// <summary>
/// A file that is being received into a folder of backups. Disposing it keeps the partial file for the next run. Not thread-safe.
/// </summary>
internal sealed class IncomingFile : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly BackupFolder _folder;
    private readonly BackupFile _expected;
    private readonly IWritableFile _file;

    internal IncomingFile(BackupFolder folder, BackupFile expected, string path)
    {
        (_folder, _expected) = (folder, expected);
        var isBegun = folder.FileSystem.Exists(path);
        Length = isBegun ? Checksum.Append(_hash, folder.FileSystem, path) : 0;
        _file = isBegun ? folder.FileSystem.OpenWrite(path) : folder.FileSystem.Create(path);
    }

    /// <summary>The number of bytes received so far.</summary>
    public long Length { get; private set; }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _file.WriteAt(Length, bytes);
        _hash.AppendData(bytes);
        Length += bytes.Length;
    }

    public Arrival Finish()
    {
        try
        {
            if (Convert.ToHexStringLower(_hash.GetCurrentHash()) != _expected.Sha256) return Arrival.WrongChecksum;
            if (CheckpointStore.IsTable(_expected.Name) && !IsSoundTable()) return Arrival.DamagedAtNode;
            _file.Sync();
            _folder.FileSystem.Rename(_file.Path, _folder.PathOf(_expected));
            return Arrival.Kept;
        }
        finally
        {
            // Also after a failed sync: the bytes would still read back correctly, and a second sync would report no error.
            if (_folder.FileSystem.Exists(_file.Path)) _folder.FileSystem.Delete(_file.Path);
        }
    }

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
    }

    private bool IsSoundTable()
    {
        var underItsName = new CopyFileSystem(
            _folder.FileSystem, new Dictionary<string, string> { [_expected.Name] = _file.Path });
        return TableDump.Run(_expected.Name, TextWriter.Null, fileSystem: underItsName) == 0;
    }
}
