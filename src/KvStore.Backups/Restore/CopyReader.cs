using KvStore.Backups.Full;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Registers;
using KvStore.Wire;

namespace KvStore.Backups.Restore;

/// <summary>
/// Reads the records of one node's copy in a backup. Unreadable data throws <see cref="DamagedCopyException"/>. Not thread-safe.
/// </summary>
internal sealed class CopyReader(SavedCluster saved, NodeCopy copy) : IDisposable
{
    private const int ChunkBytes = 128 << 10;

    /// <summary>The lazily opened store. A failure to open it is cached too.</summary>
    private readonly Lazy<LsmStore> _store = new(() => saved.Open(copy));

    /// <summary>The last range that was found to have no states. Most of the 16 databases are empty, and lie in one.</summary>
    private (byte[] Begin, byte[] End) _gap = ([], []);
    private (PartitionId Partition, PartitionCopy? Copy) _described;

    public NodeId Node => copy.Node;

    public PartitionCopy Describe(PartitionId partition)
    {
        if (_described.Copy is null || _described.Partition != partition) _described = (partition, ReadDescription(partition));
        return _described.Copy!;
    }

    private PartitionCopy ReadDescription(PartitionId partition) => Guarded(() =>
    {
        var stored = StoredCopy.Describe(_store.Value, copy.Node, partition, saved.Manifest.Ring.Epoch);
        return stored with
        {
            Meta = stored.Meta with { IsWhole = stored.Meta.IsWhole && !copy.IsForHints },
            LastMinted = new Lazy<ulong>(() => Guarded(() => stored.LastMinted.Value)),
            ReadCells = (key, cells, type) => Guarded(stored.ReadCells(key, cells, type)),
        };
    });

    public IEnumerable<(Key Key, SiblingSet Held)> States(BackupPart part, Func<Key, bool> takes) =>
        Guarded(() => HasStates(part) && !HasStaleKeys(part.Partition))
            ? StatesUnder(DataKeys.States(part.Partition, part.Bucket.Name), takes)
            : [];

    public IEnumerable<(Key Key, Register Held)> Registers(BackupPart part) =>
        Guarded(() => HasStaleKeys(part.Partition)) ? [] : Guarded(StoredRegisters.In(_store.Value, part.Partition, part.Bucket));

    public Ballot RegisterFloorOf(PartitionId partition) =>
        Guarded(() => StoredRegisters.FloorOf(_store.Value, partition).Ballot);

    public LogState? LogStateOf(PartitionId partition) => Guarded(() => LogOf(partition).ReadState());

    public LogBatch BatchOf(PartitionId partition, ulong slot) => Guarded(() => LogOf(partition).ReadBatch(slot));

    /// <summary>Opens a part's rows, which <paramref name="open"/> follows.</summary>
    public LogCopies RowsOf(BackupPart part, LogBatch? open) =>
        Guarded(() => new LogCopies(part.Bucket, LogOf(part.Partition), open));

    /// <summary>Enumerates something that is read from this copy.</summary>
    public IEnumerable<T> Guarded<T>(IEnumerable<T> items)
    {
        using var cursor = items.GetEnumerator();
        var next = cursor.MoveNext;
        while (Guarded(next)) yield return cursor.Current;
    }

    public void Dispose()
    {
        if (_store.IsValueCreated) _store.Value.Dispose();
    }

    private bool HasStaleKeys(PartitionId partition) => StoredCopy.HasStaleKeys(_store.Value, partition);

    private bool HasStates(BackupPart part)
    {
        var prefix = DataKeys.States(part.Partition, part.Bucket.Name);
        if (prefix.AsSpan().SequenceCompareTo(_gap.Begin) < 0 || prefix.AsSpan().SequenceCompareTo(_gap.End) > 0)
        {
            var all = DataKeys.States(part.Partition);
            using var states = _store.Value.NewIterator(new IterateOptions { Prefix = all, FillCache = false });
            states.Seek(prefix);
            _gap = (prefix, states.Valid ? states.Key.ToArray() : [.. all, byte.MaxValue]);
        }
        return _gap.End.AsSpan().StartsWith(prefix);
    }

    private IEnumerable<(Key Key, SiblingSet Held)> StatesUnder(byte[] prefix, Func<Key, bool> takes)
    {
        using var records = Guarded(() => _store.Value.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false }));
        var isBegun = false;
        foreach (var record in ReadAhead.Of(() => Guarded(NextChunk), saved.IsSingleThreaded)) yield return record;

        List<(Key, SiblingSet)> NextChunk()
        {
            if (!isBegun) records.SeekToFirst();
            isBegun = true;
            var chunk = new List<(Key, SiblingSet)>();
            for (var bytes = 0; records.Valid && bytes < ChunkBytes; records.Next())
            {
                if (!DataKeys.TryReadState(records.Key, out _, out var name)) throw Unreadable();
                if (!takes(name.Key)) continue;
                chunk.Add((name.Key, StateOf(records.Value.ToArray())));
                bytes += records.Key.Length + records.Value.Length;
            }
            return chunk;
        }
    }

    private StoredLog LogOf(PartitionId partition) => new(_store.Value, new LogKeys(partition)) { FillsCache = false };

    private SiblingSet StateOf(ReadOnlyMemory<byte> bytes) =>
        SiblingSetCodec.TryRead(bytes, out var state) ? state : throw Unreadable();

    private DamagedCopyException Unreadable() => new(this, "a record cannot be read");

    public T Guarded<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (CellsException unread)
        {
            throw new DamagedCopyException(this, $"a part of the key {unread.Key} cannot be read");
        }
        catch (Exception failure) when (failure is StorageException or WireFormatException or RowsUnavailableException)
        {
            var problem = failure is RowsUnavailableException { InnerException: { } cause } ? cause : failure;
            // Omit the engine's advice, which applies to a node's data directory.
            throw new DamagedCopyException(
                this, problem is CorruptionException found ? $"{found.File}: {found.Detail}" : problem.Message);
        }
    }
}

internal sealed class DamagedCopyException(CopyReader copy, string what)
    : Exception($"the copy of node {copy.Node.Short()} is damaged ({what.TrimEnd('.')})")
{
    public CopyReader Copy => copy;
}
