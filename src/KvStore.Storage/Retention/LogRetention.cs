using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Manifests;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Retention;

/// <summary>
/// Keeps retired segments, ingested tables and images until the registered readers of the commit log have released them. Its
/// durable state is in files (docs/internals/cuts.md). Thread-safe. Calls block on the disk, and never take the store's gate.
/// <para>Invariants:
/// 1. A file is deleted only after each durable reader has durably passed it or been removed. It is never recycled.
/// 2. The files total at most <see cref="EngineOptions.MaxRetainedBytes"/>. The readers that need more are removed. An
///    imported table counts only once the store has deleted it, because a move may bring far more than that limit.
/// 3. After a crash, a table is kept only if the store had added it.</para>
/// <para>They describe files and crashes, so they are not asserted. <c>LogRetentionSpec</c> checks them.</para>
/// </summary>
internal sealed class LogRetention(string directory, EngineOptions options)
{
    private const string ReaderSuffix = ".reader", PendingSuffix = ".pending", IngestedSuffix = ".ingested";

    private readonly IFileSystem _files = options.FileSystem;
    private readonly Lock _lock = new();
    private readonly List<KeptFile> _kept = [];

    /// <summary>The imported tables that the store still has, whose links take no space.</summary>
    private readonly Dictionary<FileNumber, KeptFile> _shared = [];
    private volatile Reader[] _readers = [];
    private long _bytes;

    internal KeptImages Images { get; } = new(options.FileSystem, directory);

    internal bool HasReaders => _readers.Length > 0;

    internal IReadOnlyList<Reader> Readers => _readers;

    internal long Bytes => Interlocked.Read(ref _bytes);

    internal Reader? Find(string name) => Array.Find(_readers, reader => reader.Name == name);

    /// <summary>Finds the durable readers. Changes no file.</summary>
    internal void LoadReaders(IReadOnlyList<string> names)
    {
        foreach (string file in names.Order(StringComparer.Ordinal))
        {
            if (KeptFile.TryParse(file, ReaderSuffix, out ulong position, out string name)
                && !(Find(name)?.Position > position))
                _readers = [.. _readers.Where(other => other.Name != name), new Reader(name, position) { File = file }];
        }
    }

    /// <summary>Finds the kept files, and deletes what a crash or another store has left. No compaction may have run.</summary>
    internal void Recover(IReadOnlyList<string> names, TableSet tables)
    {
        HashSet<FileNumber> listed = [.. tables.All.Select(table => table.Number)];
        foreach (KeptFile kept in Images.Recover(names, listed, HasReaders))
            Add(kept, isShared: kept.Kind == KeptKind.ImportedTable && listed.Contains(kept.Table));
        bool changed = false;
        foreach (string file in names.Order(StringComparer.Ordinal))
        {
            bool isPending = file.EndsWith(PendingSuffix, StringComparison.Ordinal);
            if (KeptFile.ParseTable(file, isPending ? PendingSuffix : IngestedSuffix) is var (notice, number))
            {
                var kept = new KeptFile(KeptKind.IngestedTable, file, notice, LengthOf(file), number);
                bool isNeeded = HasReaders && (!isPending || listed.Contains(number));
                changed |= isPending || !isNeeded;
                if (isNeeded)
                    Add(isPending ? Confirm(kept) : kept);
                else
                    Delete(file);
            }
            else if (KeptFile.TryParse(file, ReaderSuffix, out _, out string name) && Find(name)?.File != file)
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
        lock (_lock)
            return TryShrinkTo(0);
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
            Add(new KeptFile(KeptKind.Segment, file, through.Value, LengthOf(file)));
            ShrinkTo(options.MaxRetainedBytes);
            return true;
        }
    }

    /// <summary>Runs the installation of a table, and keeps it if that succeeds. No compaction may start meanwhile.</summary>
    internal bool TryInstall(TableInfo table, SequenceNumber notice, Func<bool> install)
    {
        if (!HasReaders)
            return install();
        string name = $"{notice}-{table.Number}{PendingSuffix}";
        var kept = new KeptFile(KeptKind.IngestedTable, name, notice.Value, table.FileSize, table.Number);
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
    /// Runs the manifest edit that replaces a key range, and keeps the image if that succeeds. During the call, no compaction
    /// may use the edit's tables, and no checkpoint or read of the feed may begin.
    /// </summary>
    /// <param name="image">The range and its new tables, which are durable under <see cref="FileNames.Table"/>.</param>
    /// <param name="notice">The last number of the replacement's <see cref="CommitLog.SkipRecord"/>, which is synced.</param>
    /// <param name="removed">One of the tables that the edit removes, if any.</param>
    /// <param name="install">Makes the edit. Once it has returned, this method does not throw.</param>
    internal void Replace(ImageContents image, SequenceNumber notice, FileNumber? removed, Action install)
    {
        bool changesKeys = image.Tables.Count > 0 || removed is not null;
        List<KeptFile> kept = HasReaders && changesKeys ? Prepare(image, notice, removed) : [];
        try
        {
            install();
        }
        catch (DiskFullException)
        {
            // After any other failure, only the next start knows whether the edit was made.
            Images.Delete(kept.ConvertAll(file => file.Name));
            throw;
        }

        if (kept.Count > 0)
            Keep(kept);
    }

    /// <summary>From now on, a link to the table takes space of its own.</summary>
    internal void OnTableDeleted(FileNumber table)
    {
        if (!HasReaders)
            return;
        lock (_lock)
        {
            if (!_shared.Remove(table, out KeptFile? link))
                return;
            Interlocked.Add(ref _bytes, link.Bytes);
            TryShrinkTo(options.MaxRetainedBytes);
        }
    }

    /// <summary>Returns a reader's ingested tables and images, by their notices. Null if it may not read from there.</summary>
    internal Dictionary<ulong, KeptFile>? BypassesFor(Reader reader, ulong after)
    {
        lock (_lock)
        {
            return Serves(reader, after)
                ? _kept.Where(file => file.Kind is KeptKind.IngestedTable or KeptKind.Image && file.Through > after)
                    .DistinctBy(file => file.Through).ToDictionary(file => file.Through)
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

    /// <summary>Creates the files of an image. A backup must not stop a move, so a failure removes the readers.</summary>
    private List<KeptFile> Prepare(ImageContents image, SequenceNumber notice, FileNumber? removed)
    {
        List<KeptFile> kept = KeptImages.FilesOf(image, notice, removed);
        try
        {
            Images.Create(image, kept);
            return kept;
        }
        catch (StorageIOException)
        {
            Remove(static _ => true);
            Images.Delete(kept.ConvertAll(file => file.Name));
            return [];
        }
    }

    private void Keep(List<KeptFile> image)
    {
        lock (_lock)
        {
            long limit = options.MaxRetainedBytes;
            try
            {
                image[0] = Images.Confirm(image[0]);
            }
            catch (StorageIOException)
            {
                // After a compaction, the next start could not tell that the range was replaced, so no reader may remain.
                limit = 0;
            }

            foreach (KeptFile file in image)
                Add(file, isShared: file.Kind == KeptKind.ImportedTable);
            TryShrinkTo(limit);
        }
    }

    private void Add(KeptFile file, bool isShared = false)
    {
        _kept.Add(file);
        if (isShared)
            _shared.Add(file.Table, file);
        else
            Interlocked.Add(ref _bytes, file.Bytes);
    }

    private bool TryShrinkTo(long bytes)
    {
        try
        {
            ShrinkTo(bytes);
            return true;
        }
        catch (StorageIOException)
        {
            return false;
        }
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
            bool wasShared = file.Kind == KeptKind.ImportedTable && _shared.Remove(file.Table);
            Interlocked.Add(ref _bytes, wasShared ? 0 : -file.Bytes);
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

    internal sealed class Reader(string name, ulong position)
    {
        private OpenImage? _image;

        internal string Name => name;

        /// <summary>The reader needs only what follows this sequence number.</summary>
        internal ulong Position { get; set; } = position;

        /// <summary>Null unless the reader is durable.</summary>
        internal string? File { get; set; }

        /// <summary>Where its last read ended, which spares the next one a search.</summary>
        internal LogFeed.Place? Place { get; set; }

        /// <summary>Swaps the image in which the last read has ended, which spares the next one all its indexes.</summary>
        internal OpenImage? ExchangeImage(OpenImage? image) => Interlocked.Exchange(ref _image, image);
    }
}
