using KvStore.Storage.Repairs;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Engine;

/// <summary>Tests how an owner finds and removes damage, and how the store works until then.</summary>
public sealed class RepairSpec : IDisposable
{
    private const int Keys = 120;
    private const string Unreadable = "unreadable", Absent = "absent";
    private MemoryFileSystem _files = new();
    private ManualScheduler _scheduler = new();
    private LsmStore _store;

    public RepairSpec() => _store = Open();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_rewrite_makes_exactly_the_unreadable_keys_absent()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            Reopen(new MemoryFileSystem());
            PutAll(0);
            _store.Compact();
            for (int table = 0; table < 3; table++)
            {
                Change(random);
                // A snapshot keeps several versions of a key in one table.
                using StoreSnapshot versions = _store.Snapshot();
                Change(random);
                _store.Flush();
            }

            Change(random);
            string[] intact = ReadAll();
            foreach (string path in Paths(".sst").Concat(Paths(".sst")))
                _files.FlipBit(path, random.NextInt64(8 * _files.LengthOf(path) * 2 / 3));
            string[] damaged = ReadAll();
            Heal();
            Reopen(_files.Clone());
            Assert.Equal(intact.Zip(damaged, (value, read) => read == Unreadable ? Absent : value), ReadAll());
        }
    }

    [Fact]
    public void Damaged_metadata_of_a_closed_table_loses_nothing()
    {
        PutAll(1);
        _store.Flush();
        string[] intact = ReadAll();
        MemoryFileSystem files = _files.Clone();
        string path = Paths(".sst").Single();
        long dataBytes;
        using (var table = Storage.Tables.TableReader.Open(files, path, NumberOf(path), null))
            dataBytes = table.Properties.DataSize;
        // The steps skip the version, which cannot be told from that of a newer release.
        for (long at = files.LengthOf(path) - 1; at >= dataBytes; at -= 13)
        {
            MemoryFileSystem damaged = files.Clone();
            damaged.FlipBit(path, 8 * at);
            Reopen(damaged);
            Assert.Equal(intact, ReadAll());
            Heal();
            Assert.Equal(intact, ReadAll());
        }
    }

    [Fact]
    public void A_damaged_range_tombstone_is_rewritten_from_memory_and_is_never_ignored()
    {
        PutAll(1);
        _store.Compact();
        _store.DeleteRange([10], [20]);
        _store.Flush();
        // The table has only an empty index before its range tombstones.
        _files.FlipBit(Paths(".sst").MinBy(_files.LengthOf)!, 8 * 12);
        MemoryFileSystem stopped = _files.Clone();
        Heal();
        Assert.Equal(Absent, ReadAll()[15]);
        Reopen(stopped);
        Assert.Equal(Unreadable, ReadAll()[15]);
    }

    [Fact]
    public void A_snapshot_from_before_a_drop_does_not_find_the_keys_missing()
    {
        PutAll(1);
        _store.Flush();
        _files.FlipBit(Paths(".sst").Single(), 0);
        using StoreSnapshot before = _store.Snapshot();
        Heal();
        using StoreSnapshot after = _store.Snapshot();
        Assert.Throws<CorruptionException>(() => _store.Get([0], before));
        Assert.Throws<CorruptionException>(() => _store.NewIterator(new IterateOptions { Snapshot = before }));
        Assert.NotNull(_store.Get([Keys - 1], before));
        Assert.Null(_store.Get([0], after));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Compaction_continues_around_a_damaged_table(int level)
    {
        PutAll(0);
        _store.Flush();
        if (level > 0)
            _store.Compact();
        _scheduler.RunAll();
        _files.FlipBit(Paths(".sst").Single(), 0);
        for (byte round = 1; round <= 10; round++)
        {
            PutAll(round);
            _store.Flush();
            _scheduler.RunAll();
        }

        Assert.Single(_store.Statistics().Damage);
        Assert.InRange(Paths(".sst").Count, 2, 4);
    }

    [Fact]
    public void A_damaged_last_edit_of_the_manifest_is_not_taken_for_a_torn_one()
    {
        PutAll(1);
        _store.Flush();
        string manifest = Paths("MANIFEST").Single();
        _files = _files.Clone();
        _files.FlipBit(manifest, (8 * _files.LengthOf(manifest)) - 1);
        _files.FlipBit(manifest, (8 * _files.LengthOf(manifest)) - 2);
        Assert.Throws<CorruptionException>(() => Reopen(_files));
    }

    private static Storage.Format.FileNumber NumberOf(string path)
    {
        Assert.True(Storage.Format.FileNames.TryParse(Path.GetFileName(path), out _, out var number));
        return number;
    }

    private void Heal()
    {
        TableScrub scrub = _store.Repair.Scrub(from: 0);
        while (scrub.Position is not null)
            scrub.Step(500);
        Assert.NotEmpty(_store.Repair.Damaged);
        foreach (var (table, _) in _store.Repair.Damaged)
            Assert.True(_store.Repair.TryRewrite(table, _store.Repair.Survey(table)));
        Assert.Empty(_store.Verify());
        Assert.Empty(_store.Statistics().Damage);
    }

    private void Change(Random random)
    {
        for (int i = 0; i < 30; i++)
        {
            byte[] key = [(byte)random.Next(Keys)];
            (i % 3 == 0 ? _store.Delete(key) : _store.Put(key, BitConverter.GetBytes(random.NextInt64()))).ThrowIfRefused();

            // A patch whose base is lost must not apply to an older value.
            byte[] patched = i % 2 == 0 ? key : [(byte)random.Next(Keys)];
            _store.Write(new WriteBatch().Patch(patched, [(byte)i], keptBytes: 2)).ThrowIfRefused();
        }
    }

    private void PutAll(byte version)
    {
        for (byte key = 0; key < Keys; key++)
            _store.Put([key], [key, version]).ThrowIfRefused();
    }

    private string[] ReadAll() =>
    [
        .. Enumerable.Range(0, Keys).Select(key =>
        {
            try
            {
                return _store.Get([(byte)key]) is { } value ? Convert.ToHexString(value) : Absent;
            }
            catch (CorruptionException)
            {
                return Unreadable;
            }
        }),
    ];

    private List<string> Paths(string part)
    {
        _scheduler.RunAll();
        return
        [
            .. _files.List("/store").Where(name => name.Contains(part, StringComparison.Ordinal)).Order(StringComparer.Ordinal)
                .Select(name => $"/store/{name}"),
        ];
    }

    private void Reopen(MemoryFileSystem files)
    {
        _store.Dispose();
        _files = files;
        _scheduler = new ManualScheduler();
        _store = Open();
    }

    private LsmStore Open() => LsmStore.Open("/store", new EngineOptions
    {
        FileSystem = _files,
        Scheduler = () => _scheduler,
        MemtableBytes = 64 << 10,
        BlockSize = 256,
        BlockCacheBytes = 0,
        ReserveBytes = 0,
        OnDamage = static () => { },
    });
}
