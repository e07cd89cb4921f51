using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Retention;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Tests.Crashes;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.CommitLog;

/// <summary>Tests which segments recovery replays, refuses, seals and keeps for the readers of the log.</summary>
public sealed class LogRecoverySpec
{
    private const string Home = SmallWorkload.Home;
    private const string Reader = "backup";

    private readonly List<string> _discardedTails = [];
    private readonly MemoryFileSystem _files = new();

    [Fact]
    public void A_missing_segment_is_damage_if_a_later_one_marks_it_as_durable()
    {
        Open().Dispose();
        AddSegment(100, writes: [1]);
        AddSegment(102, writes: [3]);

        Assert.Contains("writes are missing", Assert.Throws<CorruptionException>(Open).Message);
    }

    [Fact]
    public void A_gap_between_two_valid_records_of_a_segment_is_damage()
    {
        Open().Dispose();
        AddSegment(100, writes: [1, 3], earlierAreDurable: false);

        Assert.Contains("was expected", Assert.Throws<CorruptionException>(Open).Message);
    }

    [Fact]
    public void A_torn_tail_is_reported_only_once()
    {
        Open().Dispose();
        string segment = AddSegment(100, writes: [1, 2]);
        CutLastByte(segment);

        Open().Dispose();
        Open().Dispose();

        Assert.Single(_discardedTails);
    }

    [Fact]
    public void Batches_that_are_already_in_a_table_are_not_stored_again()
    {
        using (LsmStore store = Open())
            FlushOneWrite(store);
        AddSegment(100, writes: [1]);

        using LsmStore recovered = Open();
        recovered.Flush();

        Assert.Equal(0, recovered.Statistics().Flushes);
    }

    [Fact]
    public void A_segment_whose_batches_are_all_in_tables_is_kept_for_a_reader()
    {
        using (LsmStore store = Open())
        {
            store.Feed.Register(Reader, isDurable: true);
            FlushOneWrite(store);
        }
        string segment = AddSegment(100, writes: [1]);

        Open().Dispose();

        Assert.True(_files.Exists(segment));
    }

    [Fact]
    public void A_reader_still_gets_a_flushed_write_after_a_restart()
    {
        using (LsmStore store = Open())
        {
            store.Feed.Register(Reader, isDurable: true);
            FlushOneWrite(store);
        }
        var read = new FirstNumbers();

        using LsmStore recovered = Open();
        recovered.Feed.Read(Reader, new LogRead(After: 0, Through: 1, MaxBytes: 4096, ImageOffset: 0), read);

        Assert.Equal([1UL], read);
    }

    [Fact]
    public void Restarts_keep_the_writes_of_an_absent_reader_without_the_preallocated_space()
    {
        const int restarts = 5;
        using (LsmStore store = Open())
            store.Feed.Register(Reader, isDurable: true);
        for (int i = 0; i < restarts; i++)
        {
            using LsmStore store = Open();
            store.Put("key"u8, "value"u8).ThrowIfRefused();
        }
        using (LsmStore store = Open())
            store.Flush();
        var read = new FirstNumbers();

        using LsmStore recovered = Open();
        recovered.Feed.Read(Reader, new LogRead(After: 0, Through: restarts, MaxBytes: 4096, ImageOffset: 0), read);

        Assert.Equal([1UL, 2, 3, 4, 5], read);

        // Only the segment that the flush has ended keeps its full size.
        const int segmentBytes = 4608;
        Assert.InRange(recovered.Feed.Retention.Bytes, segmentBytes, segmentBytes + (restarts * 200));
    }

    [Fact]
    public void A_new_store_does_not_inherit_the_readers_of_a_deleted_one()
    {
        using (LsmStore deleted = Open())
            deleted.Feed.Register(Reader, isDurable: true);
        foreach (string name in _files.List(Home).Where(name => !name.Contains(Reader, StringComparison.Ordinal)))
            _files.Delete($"{Home}/{name}");

        using LsmStore created = Open();

        Assert.False(created.Feed.Retention.HasReaders);
    }

    [Fact]
    public void A_table_whose_edit_is_torn_is_discarded_while_the_first_segment_still_exists()
    {
        using (LsmStore store = Open())
        {
            FlushOneWrite(store);
            FlushOneWrite(store);
        }
        string manifest = _files.List(Home).Single(name => name.StartsWith("MANIFEST", StringComparison.Ordinal));
        CutLastByte($"{Home}/{manifest}");

        // The power has failed before the second write reached its segment.
        ManifestState state = ManifestReader.Read(_files, Home, ManifestReader.ReadCurrent(_files, Home)!.Value);
        _files.Put($"{Home}/{FileNames.CommitLog(state.FirstLog)}", []);

        using LsmStore recovered = Open();

        Assert.Equal(1UL, recovered.LastSequence.Value);
    }

    [Fact]
    public void A_power_failure_does_not_bring_back_a_dropped_segment()
    {
        Open().Dispose();
        AddSegment(100, writes: [1]);
        string dropped = AddSegment(101, writes: [3], earlierAreDurable: false);
        _files.SyncDirectory(Home);
        var losesUnsynced = new CrashPlan(0, 512, 1);
        Assert.True(_files.AfterCrash(losesUnsynced).Exists(dropped));

        using LsmStore recovered = Open();

        Assert.False(_files.AfterCrash(losesUnsynced).Exists(dropped));
    }

    private static void FlushOneWrite(LsmStore store)
    {
        store.Put("key"u8, "value"u8).ThrowIfRefused();
        store.Flush();
    }

    private LsmStore Open() =>
        LsmStore.Open(Home, SmallWorkload.Options(_files, new ManualScheduler()) with { OnDiscardedTail = _discardedTails.Add });

    /// <summary>Writes a segment with one batch for each sequence number, and returns its path.</summary>
    private string AddSegment(ulong number, ulong[] writes, bool earlierAreDurable = true)
    {
        string path = $"{Home}/{FileNames.CommitLog(new FileNumber(number))}";
        using var writer = new SegmentWriter(_files.Create(path), new FileNumber(number));
        if (earlierAreDurable)
            writer.EarlierAreDurable();
        foreach (ulong sequence in writes)
            writer.AppendOne(new SequenceNumber(sequence), ValueKind.Put, "key"u8, "value"u8);
        return path;
    }

    private void CutLastByte(string path)
    {
        using IWritableFile file = _files.OpenWrite(path);
        file.SetLength(_files.LengthOf(path) - 1);
    }

    private sealed class FirstNumbers : List<ulong>, ILogSink
    {
        public void OnBatch(ulong first, ulong count, ReadOnlySpan<byte> operations) => Add(first);

        public void OnImagePart(ulong first, ImagePart part) => Add(first);
    }
}
