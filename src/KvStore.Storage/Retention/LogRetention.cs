using System.Globalization;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Manifests;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Retention;

/// <summary>
/// Keeps retired segments and ingested tables until the registered readers of the commit log have released them. Its durable
/// state is in file names (docs/internals/cuts.md). Thread-safe. Calls block on the disk, and never take the store's gate.
/// <para>Invariants:
/// 1. A file is deleted only after each durable reader has durably passed it or been removed. It is never recycled.
/// 2. The files total at most <see cref="EngineOptions.MaxRetainedBytes"/>. The readers that need more are removed.
/// 3. After a crash, a table is kept only if the store had added it.</para>
/// </summary>
internal sealed class LogRetention(string directory, EngineOptions options)
{
    private const string ReaderSuffix = ".reader", PendingSuffix = ".pending", IngestedSuffix = ".ingested";

    private readonly IFileSystem _files = options.FileSystem;
    private readonly Lock _lock = new();
    private readonly List<KeptFile> _kept = [];
    private volatile Reader[] _readers = [];
    private long _bytes;

    internal bool HasReaders => _readers.Length > 0;

    internal IReadOnlyList<Reader> Readers => _readers;

    internal long Bytes => Interlocked.Read(ref _bytes);

    internal Reader? Find(string name) => Array.Find(_readers, reader => reader.Name == name);

    /// <summary>Finds the durable readers. Changes no file.</summary>
    internal void LoadReaders(IReadOnlyList<string> names)
    {
        foreach (string file in names.Order(StringComparer.Ordinal))
        {
            if (TryParse(file, ReaderSuffix, out ulong position, out string name) && !(Find(name)?.Position > position))
                _readers = [.. _readers.Where(other => other.Name != name), new Reader(name, position) { File = file }];
        }
    }

    /// <summary>Finds the kept tables, and deletes what a crash or another store has left. No compaction may have run.</summary>
    internal void Recover(IReadOnlyList<string> names, TableSet tables)
    {
        bool changed = false;
        foreach (string file in names.Order(StringComparer.Ordinal))
        {
            bool isPending = file.EndsWith(PendingSuffix, StringComparison.Ordinal);
            if (TryParse(file, isPending ? PendingSuffix : IngestedSuffix, out ulong notice, out string digits)
                && ulong.TryParse(digits, CultureInfo.InvariantCulture, out ulong number))
            {
                var kept = new KeptFile(file, notice, LengthOf(file), new FileNumber(number));
                bool isNeeded = HasReaders && (!isPending || tables.All.Any(table => table.Number == kept.Table));
                changed |= isPending || !isNeeded;
                if (isNeeded)
                    Add(isPending ? Confirm(kept) : kept);
                else
                    Delete(file);
            }
            else if (TryParse(file, ReaderSuffix, out _, out string name) && Find(name)?.File != file)
            {
                Delete(file);
                changed = true;
            }
        }

        if (changed)
            _files.SyncDirectory(directory);
    }

    /// <summary>Adds a reader, which can follow any later checkpoint. An existing one keeps its position.</summary>
    /// <param name="name">It becomes part of a file name.</param>
    /// <param name="position">A durable sequence number.</param>
    /// <param name="isDurable">Whether the reader survives a restart.</param>
    internal void Register(string name, ulong position, bool isDurable)
    {
        lock (_lock)
        {
            Reader reader = Find(name) ?? new Reader(name, position);
            if (isDurable && reader.File is null)
            {
                string file = FileOf(reader);
                _files.Create(PathOf(file)).Dispose();
                reader.File = file;
            }

            _readers = [.. _readers.Where(other => other != reader), reader];
            if (isDurable)
                _files.SyncDirectory(directory);
        }
    }

    internal void Release(string name, ulong through)
    {
        lock (_lock)
        {
            if (Find(name) is { } reader)
                reader.Position = Math.Max(reader.Position, through);
            DeleteUnneeded();
        }
    }

    /// <summary>Removes readers durably.</summary>
    internal void Remove(Predicate<Reader> which)
    {
        lock (_lock)
        {
            Reader[] removed = Array.FindAll(_readers, which);
            foreach (Reader reader in removed.Where(reader => reader.File is not null))
            {
                Delete(reader.File!);
                _files.SyncDirectory(directory);
            }

            _readers = [.. _readers.Except(removed)];
            DeleteUnneeded();
        }
    }

    /// <summary>Deletes all kept files, and removes the readers that need them. Returns whether there were any.</summary>
    internal bool TryFreeSpace()
    {
        if (Bytes == 0)
            return false;
        try
        {
            lock (_lock)
                ShrinkTo(0);
            return true;
        }
        catch (StorageIOException)
        {
            return false;
        }
    }

    /// <summary>Takes over a retired segment, unless there are no readers.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="through">At least its last sequence number.</param>
    internal bool TryKeep(FileNumber segment, SequenceNumber through)
    {
        lock (_lock)
        {
            if (!HasReaders)
                return false;
            string file = FileNames.CommitLog(segment);
            Add(new KeptFile(file, through.Value, LengthOf(file), Table: null));
            ShrinkTo(options.MaxRetainedBytes);
            return true;
        }
    }

    /// <summary>Runs the installation of a table, and keeps it if that succeeds. No compaction may start meanwhile.</summary>
    internal bool TryInstall(TableInfo table, SequenceNumber notice, Func<bool> install)
    {
        if (!HasReaders)
            return install();
        var kept = new KeptFile($"{notice}-{table.Number}{PendingSuffix}", notice.Value, table.FileSize, table.Number);
        if (!TryLink(table, kept.Name) || !install())
        {
            Delete(kept.Name);
            return false;
        }

        lock (_lock)
        {
            try
            {
                kept = Confirm(kept);
                _files.SyncDirectory(directory);
            }
            catch (StorageIOException)
            {
                Remove(static _ => true);
            }
            finally
            {
                Add(kept);
            }

            ShrinkTo(options.MaxRetainedBytes);
        }

        return true;
    }

    /// <summary>
    /// Runs the manifest edit that replaces a key range. The readers cannot follow it, and must take a new checkpoint.
    /// <para>During the call, the image's tables are durable under <see cref="FileNames.Table"/>, no compaction uses them, and no
    /// checkpoint or read of the feed begins. With links to those files and <see cref="ImageContents.Encode"/>,
    /// <see cref="ImageStream.Open"/> yields the image again at any later time.</para>
    /// </summary>
    /// <param name="image">The range and its new tables, of which there may be none.</param>
    /// <param name="notice">The last number of the replacement's <see cref="CommitLog.SkipRecord"/>, which is synced. After a
    /// failure or a crash, the log may have a skip record without a replacement.</param>
    /// <param name="install">Makes the edit. After a <see cref="DiskFullException"/>, nothing has changed. Once it has returned,
    /// this method must not throw.</param>
    internal void Replace(ImageContents image, SequenceNumber notice, Action install)
    {
        Remove(static _ => true);
        install();
    }

    /// <summary>Returns the tables that a reader needs, by their notices. Null if it may not read from there.</summary>
    internal Dictionary<ulong, KeptFile>? TablesFor(Reader reader, ulong after)
    {
        lock (_lock)
        {
            return Serves(reader, after)
                ? _kept.Where(file => file.Table is not null && file.Through > after).DistinctBy(file => file.Through)
                    .ToDictionary(file => file.Through)
                : null;
        }
    }

    internal bool Serves(Reader reader, ulong after) => Find(reader.Name) == reader && after >= reader.Position;

    private bool TryLink(TableInfo table, string file)
    {
        try
        {
            _files.Link(PathOf(FileNames.Table(table.Number)), PathOf(file));
            _files.SyncDirectory(directory);
            return true;
        }
        catch (StorageIOException)
        {
            return false;
        }
    }

    private KeptFile Confirm(KeptFile pending)
    {
        string name = pending.Name[..^PendingSuffix.Length] + IngestedSuffix;
        _files.Rename(PathOf(pending.Name), PathOf(name));
        return pending with { Name = name };
    }

    private void Add(KeptFile file)
    {
        _kept.Add(file);
        Interlocked.Add(ref _bytes, file.Bytes);
    }

    private void ShrinkTo(long bytes)
    {
        DeleteUnneeded();
        while (Bytes > bytes && _readers.MinBy(reader => reader.Position) is { } slowest)
            Remove(reader => reader == slowest);
    }

    private void DeleteUnneeded()
    {
        List<KeptFile> unneeded = _kept.FindAll(file => Array.TrueForAll(_readers, reader => reader.Position >= file.Through));
        if (unneeded.Count == 0)
            return;
        foreach (Reader reader in _readers.Where(reader => reader.File is not null && reader.File != FileOf(reader)))
        {
            _files.Rename(PathOf(reader.File!), PathOf(FileOf(reader)));
            reader.File = FileOf(reader);
        }

        _files.SyncDirectory(directory);
        foreach (KeptFile file in unneeded)
        {
            Delete(file.Name);
            _kept.Remove(file);
            Interlocked.Add(ref _bytes, -file.Bytes);
        }
    }

    private void Delete(string file)
    {
        if (_files.Exists(PathOf(file)))
            _files.Delete(PathOf(file));
    }

    private long LengthOf(string name)
    {
        using IRandomAccessFile file = _files.OpenRead(PathOf(name));
        return file.Length;
    }

    private string PathOf(string file) => $"{directory}/{file}";

    private static string FileOf(Reader reader) => $"{reader.Position}-{reader.Name}{ReaderSuffix}";

    private static bool TryParse(string file, string suffix, out ulong sequence, out string rest)
    {
        (sequence, rest) = (0, "");
        if (!file.EndsWith(suffix, StringComparison.Ordinal) || file[..^suffix.Length].Split('-', 2) is not [var digits, var end])
            return false;
        rest = end;
        return ulong.TryParse(digits, CultureInfo.InvariantCulture, out sequence);
    }

    /// <summary>A segment, or a table whose notice has the sequence number <c>Through</c>.</summary>
    internal sealed record KeptFile(string Name, ulong Through, long Bytes, FileNumber? Table);

    internal sealed class Reader(string name, ulong position)
    {
        internal string Name => name;

        /// <summary>The reader needs only what follows this sequence number.</summary>
        internal ulong Position { get; set; } = position;

        /// <summary>Null unless the reader is durable.</summary>
        internal string? File { get; set; }

        /// <summary>Where its last read ended, which spares the next one a search.</summary>
        internal LogFeed.Place? Place { get; set; }
    }
}
