using System.Security.Cryptography;
using KvStore.Data.Archives;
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
    private readonly IArchiveStorage _objects;
    private readonly IFileSystem _files;
    private readonly BackupFile _expected;
    private readonly IWritableFile _file;

    internal IncomingFile(IArchiveStorage objects, IFileSystem files, BackupFile expected, string path)
    {
        (_objects, _files, _expected) = (objects, files, expected);
        var isBegun = files.Exists(path);
        Length = isBegun ? Checksum.Append(_hash, files, path) : 0;
        _file = isBegun ? files.OpenWrite(path) : files.Create(path);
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
            _file.Dispose();
            _objects.PutFile(_expected.ObjectName, _file.Path);
            return Arrival.Kept;
        }
        finally
        {
            _file.Dispose();
            // Also after a failed sync: the bytes would still read back correctly, and a second sync would report no error.
            if (_files.Exists(_file.Path)) _files.Delete(_file.Path);
        }
    }

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
    }

    private bool IsSoundTable()
    {
        var underItsName = new CopyFileSystem(_files, new Dictionary<string, string> { [_expected.Name] = _file.Path });
        return TableDump.Run(_expected.Name, TextWriter.Null, fileSystem: underItsName) == 0;
    }
}
