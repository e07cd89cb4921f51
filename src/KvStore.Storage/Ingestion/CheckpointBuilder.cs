using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Ingestion;

/// <summary>
/// Creates the files of checkpoints in memory, from sorted entries and without a store. A table is written once, and may be
/// listed in the manifests of several checkpoints. Thread-safe.
/// <para>Invariant: no key is in two tables of a checkpoint, so all entries can have the same sequence number.</para>
/// <para>The entries come from the caller, so this is not asserted. <c>BulkImportSpec</c> checks the checkpoints.</para>
/// </summary>
/// <param name="options">The format and size of the tables, and the sizes of the levels.</param>
/// <param name="sequence">The sequence number of all entries, above which a store continues.</param>
internal sealed class CheckpointBuilder(EngineOptions options, SequenceNumber sequence)
{
    private const string Folder = "/checkpoint";

    private ulong _lastNumber;

    /// <summary>Returns the tables that hold the entries, which must ascend. Each table is built when it is requested.</summary>
    internal IEnumerable<(TableInfo Table, byte[] File)> TablesOf(
        IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> entries)
    {
        using IEnumerator<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> next = entries.GetEnumerator();
        byte[] key = new byte[options.MaxKeyBytes + InternalKey.TrailerSize];
        bool hasMore = next.MoveNext();
        while (hasMore)
        {
            FileNumber number = NextNumber();
            using var file = new TableBuffer(FileNames.Table(number), expectedBytes: (int)(2 * options.TargetTableBytes));
            using var builder = new TableBuilder(file, number, options);
            for (; hasMore && builder.FileSize < options.TargetTableBytes; hasMore = next.MoveNext())
            {
                int length = InternalKey.Write(key, next.Current.Key.Span, sequence, ValueKind.Put);
                builder.Add(key.AsSpan(0, length), next.Current.Value.Span);
            }

            TableInfo table = builder.Finish();
            yield return (table, file.ToArray());
        }
    }

    /// <summary>Returns the manifest and CURRENT of a checkpoint, whose tables are in two levels.</summary>
    /// <param name="upper">The smaller set. Its tables must not overlap each other.</param>
    /// <param name="lower">The larger set, under the same condition. It gets the first level that has room for it.</param>
    internal List<(string Name, byte[] File)> ManifestOf(IReadOnlyList<TableInfo> upper, IReadOnlyList<TableInfo> lower)
    {
        FileNumber number = NextNumber();
        var whole = new ManifestEdit
        {
            NextFile = new FileNumber(number.Value + 1),
            FirstLog = new FileNumber(number.Value + 1),
            LastSequence = sequence,
        };
        int level = LevelFor(lower.Sum(table => table.FileSize));
        whole.Added.AddRange(upper.Select(table => (level - 1, table)));
        whole.Added.AddRange(lower.Select(table => (level, table)));
        MemoryFileSystem files = NewFolder();
        ManifestWriter.Begin(files, Folder, number, whole).Dispose();
        return [.. files.List(Folder).Select(name => (name, BytesOf(files, name)))];
    }

    private static MemoryFileSystem NewFolder()
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory(Folder);
        return files;
    }

    private static byte[] BytesOf(MemoryFileSystem files, string name)
    {
        using IRandomAccessFile file = files.OpenRead($"{Folder}/{name}");
        byte[] bytes = GC.AllocateUninitializedArray<byte>((int)file.Length);
        file.Read(0, bytes);
        return bytes;
    }

    private FileNumber NextNumber() => new(Interlocked.Increment(ref _lastNumber));

    /// <summary>In a level that is too small, the store would begin by compacting all of the tables.</summary>
    private int LevelFor(long bytes)
    {
        int level = 2;
        while (level < TableSet.LevelCount - 1 && bytes > options.LevelBaseBytes * Math.Pow(options.LevelMultiplier, level - 1))
            level++;
        return level;
    }
}
