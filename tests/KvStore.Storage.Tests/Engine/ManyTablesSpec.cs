using System.Text;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>A store has as many tables as a terabyte needs, with one key in each.</summary>
[Trait("Run", "Release")]
public sealed class ManyTablesSpec
{
    private const string Directory = "/store";
    private const string CheckpointDirectory = "/checkpoint";
    private const int Tables = 32_000, Edits = 20;

    private readonly MemoryFileSystem _files = new();
    private readonly SortedDictionary<int, byte> _versions = [];

    [Fact]
    public void A_store_with_32000_tables_keeps_its_data_through_compactions_a_checkpoint_and_a_restart()
    {
        var scheduler = new ManualScheduler();
        using (LsmStore store = Open(scheduler, Directory, _files))
        {
            for (int key = 0; key < Tables; key++)
                Put(store, key, version: 1);
            store.Compact();
            Assert.Equal(Tables, TablesOf(store));

            FlushesAppendOnlyTheirOwnEdits(store);
            store.DeleteRange(KeyOf(100), KeyOf(200)).ThrowIfRefused();
            for (int key = 100; key < 200; key++)
                _versions.Remove(key);
            store.Compact(KeyOf(100), KeyOf(200));
            scheduler.RunAll();
            Assert.Equal(TablesOf(store), _files.List(Directory).Count(IsTable));
            store.Checkpoint(CheckpointDirectory);
        }

        OpensWithEveryVersion(Directory);
        OpensWithEveryVersion(CheckpointDirectory);
    }

    private static int TablesOf(LsmStore store) => store.Statistics().Levels.Sum(level => level.Tables);

    private static bool IsTable(string name) => name.EndsWith(".sst", StringComparison.Ordinal);

    /// <summary>With keys of this length, the list of all tables exceeds 4 MiB.</summary>
    private static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"{number:D64}");

    private void OpensWithEveryVersion(string directory)
    {
        int tableReads = 0;
        var watched = new FaultyFileSystem(_files)
        {
            Done = call => tableReads += call.Operation == FileOperation.Read && IsTable(call.Path) ? 1 : 0,
        };
        using LsmStore reopened = Open(new ManualScheduler(), directory, watched);
        Assert.Equal(0, tableReads);
        HoldsEveryVersion(reopened);
        Assert.Equal(new EngineOptions().MaxOpenTables, reopened.Statistics().OpenTables);
        Assert.Empty(reopened.Verify());
    }

    private void FlushesAppendOnlyTheirOwnEdits(LsmStore store)
    {
        string manifest = CurrentManifest();
        long before = _files.LengthOf(manifest);
        for (int edit = 0; edit < Edits; edit++)
        {
            Put(store, edit * (Tables / Edits), version: 2);
            store.Flush();
            store.WaitForBackgroundWork();
        }

        Assert.Equal(manifest, CurrentManifest());
        Assert.InRange((_files.LengthOf(manifest) - before) / Edits, 1, 1024);
    }

    private string CurrentManifest() => $"{Directory}/{FileNames.Manifest(ManifestReader.ReadCurrent(_files, Directory)!.Value)}";

    private void HoldsEveryVersion(LsmStore store)
    {
        using StoreIterator scan = store.NewIterator();
        scan.SeekToFirst();
        foreach ((int key, byte version) in _versions)
        {
            Assert.True(scan.Key.SequenceEqual(KeyOf(key)));
            Assert.Equal(version, scan.Value[0]);
            Assert.Equal(version, store.Get(KeyOf(key))![0]);
            scan.Next();
        }

        Assert.False(scan.Valid);
    }

    private void Put(LsmStore store, int key, byte version)
    {
        var value = new byte[1024];
        value[0] = version;
        store.Put(KeyOf(key), value).ThrowIfRefused();
        _versions[key] = version;
    }

    private static LsmStore Open(ManualScheduler scheduler, string path, IFileSystem files) => LsmStore.Open(path, new()
    {
        FileSystem = files,
        Scheduler = () => scheduler,
        Durability = Durability.None,
        TargetTableBytes = 1024,
        ReserveBytes = 0,
    });
}
