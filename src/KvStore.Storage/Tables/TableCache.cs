using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Repairs;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tables;

/// <summary>
/// The open tables of a store: at most <see cref="EngineOptions.MaxOpenTables"/>, or as many as
/// <see cref="EngineOptions.CacheIncludesIndexes"/> allows, plus those in use. Owned by the engine. Thread-safe.
/// <para>Invariants:
/// 1. Leasing an open table takes one atomic addition and no lock.
/// 2. A table is closed once the cache has evicted it and its last lease is returned.
/// 3. A failure to open a table is not cached: the next lease tries again.</para>
/// <para>Asserting them would slow each lookup. <c>TableCacheSpec</c> checks 2 and 3.</para>
/// </summary>
internal sealed class TableCache(
    IFileSystem fileSystem, string directory, EngineOptions options, BlockCache? blocks) : IDisposable
{
    private const int WorthSweeping = 16;

    /// <summary>Without this, a store with a tiny cache would open a table for each read.</summary>
    private const long MinIndexBytes = 1 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<FileNumber, OpenTable> _open = [];
    private readonly Queue<OpenTable> _clock = new(); // In opening order; a recently used table gets a second chance.
    private long _memorySize;
    private bool _disposed;

    /// <summary>The number of tables that the cache keeps open.</summary>
    public int OpenTables
    {
        get
        {
            lock (_lock)
                return _open.Count;
        }
    }

    /// <summary>The number of tables in the eviction queue, including closed ones.</summary>
    internal int Remembered
    {
        get
        {
            lock (_lock)
                return _clock.Count;
        }
    }

    /// <summary>Bytes of filters and index roots that open tables keep in memory.</summary>
    public long MemorySize
    {
        get
        {
            lock (_lock)
                return _memorySize;
        }
    }

    /// <summary>Receives the failed reads, if the store has an owner that repairs damage.</summary>
    internal DamagedTables? Damage { get; init; }

    private bool HasTooMany => _open.Count > options.MaxOpenTables
        || (options.CacheIncludesIndexes && _memorySize > Math.Max(MinIndexBytes, options.BlockCacheBytes / 4 * 3));

    /// <summary>Opens the table if necessary, and keeps it open until the lease is disposed.</summary>
    /// <exception cref="StorageException">The file is missing, damaged or of another format.</exception>
    public TableLease Acquire(TableInfo table)
    {
        var open = Unsafe.As<OpenTable?>(Volatile.Read(ref table.CacheSlot));
        if (open is not null && open.TryAcquire())
            return new TableLease(open);
        return new TableLease(AcquireSlow(table));
    }

    /// <summary>Like <see cref="Acquire"/>, but returns false if the table is not already open.</summary>
    public bool TryAcquireOpen(TableInfo table, out TableLease lease)
    {
        var open = Unsafe.As<OpenTable?>(Volatile.Read(ref table.CacheSlot));
        if ((open is not null && open.TryAcquire()) || (open = TryAcquireOpen(table)) is not null)
        {
            lease = new TableLease(open);
            return true;
        }

        lease = default;
        return false;
    }

    /// <summary>Closes a table whose file is about to be deleted, or must be opened anew.</summary>
    public void Evict(FileNumber number)
    {
        OpenTable? open;
        lock (_lock)
        {
            if (_open.Remove(number, out open))
                Charge(-open.Reader.MemorySize);
            if (_clock.Count > (2 * _open.Count) + WorthSweeping)
                Sweep();
        }

        open?.Abandon();
    }

    /// <summary>Closes all tables. A leased table closes when its last lease ends.</summary>
    public void Dispose()
    {
        List<OpenTable> tables;
        lock (_lock)
        {
            _disposed = true;
            tables = [.. _open.Values];
            _open.Clear();
            _memorySize = 0;
            _clock.Clear();
        }
        foreach (OpenTable table in tables)
            table.Abandon();
    }

    private OpenTable AcquireSlow(TableInfo info)
    {
        if (TryAcquireOpen(info) is { } known)
            return known;

        // Opening reads from disk, so it runs outside the lock. If two threads race, the slower one discards its reader.
        string path = $"{directory}/{FileNames.Table(info.Number)}";
        TableReader reader = Damage is null
            ? TableReader.Open(fileSystem, path, info.Number, blocks)
            : TableReader.OpenOrSalvage(fileSystem.OpenRead(path), info, blocks, Damage);
        bool hasRoomForFilter = MemorySize + reader.MemorySize <= options.PageFiltersAboveBytes;
        if (blocks is not null && !hasRoomForFilter)
            reader.Filter?.PageOut();
        var opened = new OpenTable(reader, info);
        lock (_lock)
        {
            if (_disposed)
            {
                opened.Reader.Dispose();
                throw new ObjectDisposedException(nameof(TableCache));
            }
            if (_open.TryGetValue(info.Number, out OpenTable? faster) && faster.TryAcquire())
            {
                opened.Reader.Dispose();
                return faster;
            }
            opened.TryAcquire();
            _open[info.Number] = opened;
            Charge(opened.Reader.MemorySize);
            _clock.Enqueue(opened);
            Volatile.Write(ref info.CacheSlot, opened);
        }
        CloseTooMany();
        return opened;
    }

    private OpenTable? TryAcquireOpen(TableInfo info)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (!_open.TryGetValue(info.Number, out OpenTable? open) || !open.TryAcquire())
                return null;
            Volatile.Write(ref info.CacheSlot, open);
            return open;
        }
    }

    private void Charge(long bytes)
    {
        _memorySize += bytes;
        if (options.CacheIncludesIndexes)
            blocks?.Reserve(_memorySize);
    }

    /// <summary>Removes evicted tables from the queue, which nothing else does while few tables are open.</summary>
    private void Sweep()
    {
        for (int left = _clock.Count; left > 0; left--)
        {
            OpenTable table = _clock.Dequeue();
            if (_open.TryGetValue(table.Reader.Info.Number, out OpenTable? current) && current == table)
                _clock.Enqueue(table);
        }
    }

    private void CloseTooMany()
    {
        List<OpenTable> abandoned = [];
        lock (_lock)
        {
            for (int turns = 2 * _clock.Count; HasTooMany && turns > 0; turns--)
            {
                OpenTable table = _clock.Dequeue();
                if (!_open.TryGetValue(table.Reader.Info.Number, out OpenTable? current) || current != table)
                    continue; // Already evicted.
                if (table.Used)
                {
                    table.Used = false;
                    _clock.Enqueue(table);
                    continue;
                }
                _open.Remove(table.Reader.Info.Number);
                Charge(-table.Reader.MemorySize);
                abandoned.Add(table);
            }
        }
        foreach (OpenTable table in abandoned)
            table.Abandon();
    }
}
