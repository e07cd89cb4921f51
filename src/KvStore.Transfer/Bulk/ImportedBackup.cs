using System.Collections.Concurrent;
using KvStore.Backups.Full;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Ingestion;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Writes the tables of a bulk import into a folder of backups, and makes a copy for each node of them. Partitions may be added
/// on several threads. Nothing refers to the files until the caller commits a manifest with the copies.
/// </summary>
internal sealed class ImportedBackup(BackupWriter writer, IReadOnlyList<EmptyCopy> copies, CancellationToken cancelled)
{
    /// <summary>The format that a node with the default settings writes to its deep levels.</summary>
    private static readonly EngineOptions Format = new()
    {
        Compression = Compression.Zstd, BlockSize = 8 << 10, IndexPartitionSize = 8 << 10, UnfilteredKeys = DataKeys.AllNames,
    };

    /// <summary>A node compares sequence numbers to notice that its data has gone back in time, so none may decrease.</summary>
    private readonly CheckpointBuilder _builder = new(Format, new SequenceNumber(copies.Max(copy => copy.Sequence)));
    private readonly ConcurrentQueue<(TableInfo Table, BackupFile File)> _shared = [];
    private readonly DateTimeOffset _writtenAt = DateTimeOffset.UtcNow;

    /// <summary>Builds a partition's tables once, and stores them for each of its primaries.</summary>
    public void AddPartition(PartitionId partition, IEnumerable<SortRecord> sorted)
    {
        var primaries = copies.Where(copy => copy.Partitions.Contains(partition)).Select(copy => copy.Source.Node).ToList();
        foreach (var stored in StoreTables(sorted, primaries)) _shared.Enqueue(stored);
    }

    /// <summary>Stores the rest of a node's files, after all partitions.</summary>
    public NodeCopy Complete(EmptyCopy empty, OwnRecords records, VersionVector imported)
    {
        var node = empty.Source.Node;
        using var sorter = new RecordSorter(PartitionBuilder.SortBytes);
        foreach (var (key, value) in empty.RecordsWith(imported)) sorter.Add(key.Span, value.Span);
        records.CopyTo(sorter, node, empty.Partitions);
        var own = StoreTables(sorter.Records(), [node]);
        var shared = _shared.Where(stored => stored.File.Node == node).OrderBy(stored => stored.Table.Number.Value).ToList();
        var manifest = _builder.ManifestOf([.. own.Select(one => one.Table)], [.. shared.Select(one => one.Table)])
            .Select(file => writer.Store(Describe(file.Name, file.File) with { Node = node }, file.File));
        return empty.Source with
        {
            WholePartitions = [.. empty.Partitions.Select(partition => partition.Value).Order()],
            Files = [.. own.Concat(shared).Select(one => one.File), .. manifest],

            // The tables have the log's writes already. A restore that replayed them would undo the new metadata and counts.
            Log = empty.Source.Log! with { Sequence = empty.Sequence },
        };
    }

    private List<(TableInfo Table, BackupFile File)> StoreTables(IEnumerable<SortRecord> sorted, List<NodeId> nodes)
    {
        var stored = new List<(TableInfo, BackupFile)>();
        foreach (var (table, bytes) in _builder.TablesOf(sorted.Select(record => (record.Key, record.Value))))
        {
            cancelled.ThrowIfCancellationRequested();
            var file = Describe(FileNames.Table(table.Number), bytes);
            stored.AddRange(nodes.Select(node => (table, writer.Store(file with { Node = node }, bytes))));
        }
        return stored;
    }

    private BackupFile Describe(string name, byte[] bytes) => new(name, bytes.Length, _writtenAt, Checksum.Of(bytes));
}
