using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Manifests;

/// <summary>
/// Writes the current manifest. Used by one thread at a time. An edit is durable and in effect once <see cref="Append"/> returns.
/// </summary>
internal sealed class ManifestWriter : IDisposable
{
    private const long MinRotationBytes = 4 << 20;

    private readonly IWritableFile _file;
    private readonly FileNumber _number;
    private long _initialBytes;

    private ManifestWriter(IWritableFile file, FileNumber number)
    {
        _file = file;
        _number = number;
    }

    internal FileNumber Number => _number;

    internal long Bytes => _file.Position;

    /// <summary>The limit grows with the list of tables, which every edit of a large store would otherwise rewrite.</summary>
    internal bool IsDueForRotation => Bytes > Math.Max(MinRotationBytes, 2 * _initialBytes);

    /// <summary>Starts a manifest with the full table set, and makes it current by atomically replacing CURRENT.</summary>
    /// <exception cref="DiskFullException">The previous manifest remains current.</exception>
    /// <exception cref="StorageIOException">It is unknown which manifest is current; the store must stop.</exception>
    internal static ManifestWriter Begin(IFileSystem files, string directory, FileNumber number, ManifestEdit whole)
    {
        string path = $"{directory}/{FileNames.Manifest(number)}";
        IWritableFile file = files.Create(path);
        var writer = new ManifestWriter(file, number);
        try
        {
            file.Append(ManifestFormat.Header(number));
            writer.Append(whole);
            writer._initialBytes = writer.Bytes;
            Name(files, directory, number);
        }
        catch (StorageIOException)
        {
            file.Dispose();
            Forget(files, path);
            Forget(files, $"{directory}/{FileNames.Temporary(number)}");
            throw;
        }

        try
        {
            files.SyncDirectory(directory);
            return writer;
        }
        catch (StorageIOException e)
        {
            // The new manifest may or may not survive a power failure, so this must not be reported as "nothing has changed".
            file.Dispose();
            throw new StorageIOException(
                e.Operation, e.Path, e.Errno, $"{e.Message} It is unknown whether manifest {number} is current");
        }
    }

    /// <summary>Writes and syncs an edit.</summary>
    /// <exception cref="DiskFullException">Nothing has changed; the edit may be tried again.</exception>
    /// <exception cref="StorageIOException">It is unknown whether the edit took effect; the store must stop.</exception>
    internal void Append(ManifestEdit edit)
    {
        long start = _file.Position;
        try
        {
            _file.Append(ManifestFormat.Record(_number, start, edit.Encode()));
        }
        catch (DiskFullException)
        {
            _file.SetLength(start);
            throw;
        }

        _file.Sync();
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Replaces CURRENT. On failure the previous file remains.</summary>
    private static void Name(IFileSystem files, string directory, FileNumber number)
    {
        string temporary = $"{directory}/{FileNames.Temporary(number)}";
        if (files.Exists(temporary))
            files.Delete(temporary);
        using (IWritableFile current = files.Create(temporary))
        {
            current.Append(System.Text.Encoding.ASCII.GetBytes(ManifestReader.CurrentText(number)));
            current.Sync();
        }

        files.SyncDirectory(directory);
        files.Rename(temporary, $"{directory}/{FileNames.Current}");
    }

    private static void Forget(IFileSystem files, string path)
    {
        try
        {
            if (files.Exists(path))
                files.Delete(path);
        }
        catch (StorageIOException)
        {
            // An orphan; the next start deletes it.
        }
    }
}
