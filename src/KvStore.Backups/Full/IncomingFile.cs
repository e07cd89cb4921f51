using System.Security.Cryptography;
using KvStore.Backups.Continuous;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>
/// A file that is being received into a folder of backups. Disposing it keeps the partial file for the next run. Not thread-safe.
/// <para>Invariant: a stored table matches its own checksums, and any other stored file matches the node's SHA-256.</para>
/// </summary>
internal sealed class IncomingFile : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly IArchiveStorage _objects;
    private readonly UploadedVersions _uploads;
    private readonly IFileSystem _files;
    private readonly IWritableFile _file;

    internal IncomingFile(IArchiveStorage objects, UploadedVersions uploads, IFileSystem files, string path)
    {
        _objects = objects;
        _uploads = uploads;
        _files = files;
        var isBegun = files.Exists(path);
        Length = isBegun ? Checksum.Append(_hash, files, path) : 0;
        _file = isBegun ? files.OpenWrite(path) : files.Create(path);
    }

    /// <summary>The number of bytes received so far.</summary>
    public long Length { get; private set; }

    /// <summary>The checksum of those bytes.</summary>
    public string Sha256 => Convert.ToHexStringLower(_hash.GetCurrentHash());

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _file.AppendAt(Length, bytes);
        _hash.AppendData(bytes);
        Length += bytes.Length;
    }

    /// <summary>Stores the bytes as the expected file. Discards them, and returns false, if they differ or are damaged.</summary>
    public bool TryFinish(BackupFile expected)
    {
        try
        {
            if (Sha256 != expected.Sha256) return false;
            var isTable = CheckpointStore.IsTable(expected.Name);
            if (isTable && !new CopiedTable(_files, _file.Path, expected.Name).MatchesItsChecksums()) return false;
            _file.Sync();
            _file.Dispose();
            _uploads.Add(expected.ObjectName, _objects.PutFile(expected.ObjectName, _file.Path));
            return true;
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
}
