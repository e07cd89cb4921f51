using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;
using KvStore.Core.Tests.Strong;

namespace KvStore.Core.Tests.Journals;

public sealed class JournalTotalsSpec
{
    private static readonly BucketName Bucket = LogWorld.Bucket.Name;
    private static readonly byte[] FullPart = new byte[SnapshotHeader.PartBytes];
    private static readonly int[] Slices = [3, 42, 127];

    private readonly StrongRows _rows = new() { Ring = RingOfOne() };
    private readonly RowTally _tally = new(extension: null);
    private long _writes;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_journal_without_totals_is_counted_exactly_while_it_changes(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < 80; i++) Change(random);
        Assert.Null(Asked().IfComplete());
        Assert.Equal(_tally.Total, Loaded());

        while (CountJournal.ReadReply(Ask(new CountJournal(Bucket))))
        {
            Assert.Equal(Bucket, _tally.UncountedIn(_rows.Ring));
            for (var i = 0; i < 10; i++) Change(random);
        }

        Assert.Null(_tally.UncountedIn(_rows.Ring));
        for (var i = 0; i < 40; i++)
        {
            Assert.Equal((Stored(), Stored(), Stored()), (Asked(), _tally.Total, Loaded()));
            Change(random);
        }
        _tally.Apply(RowWrite.Delete(_rows.Bucket.All));
        Assert.Equal(default, _tally.Total);
    }

    [Fact]
    public void The_totals_of_a_journal_are_unknown_until_it_has_been_counted()
    {
        Append(SliceOf(3), Key.Of("a"), bytes: 1);

        Assert.False(_rows.Disk.TryGet(_rows.Bucket.JournalTotals, out _));
        Assert.Equal(RowCounts.Unknown, _tally.Total);
    }

    [Fact]
    public void Removing_many_large_snapshots_reads_a_page_of_them_at_a_time()
    {
        Ask(new CountJournal(Bucket));
        var slice = SliceOf(3);
        var id = Key.Of("a");
        for (var number = 0; number <= new LogOptions().BatchReadBytes / FullPart.Length; number++)
            Ask(new PutSnapshotPart(slice, id, new SnapshotHeader(number, 1, NextId(), Parts: 1), 0, FullPart));
        var remove = new RemoveSnapshots(slice, id, new(0, long.MaxValue, 0, long.MaxValue));
        Assert.Equal(DeleteOutcome.Partial, RemoveSnapshots.ReadReply(Ask(remove)));
        Assert.Equal(DeleteOutcome.Complete, RemoveSnapshots.ReadReply(Ask(remove)));
        Assert.Equal(default, Asked());
    }

    private static Ring RingOfOne() => new(
        Rings.Cluster, RingEpoch.First, replicas: 3, [.. Rings.Members(1)], LogWorld.OwnersOf([Rings.Node(1)]),
        buckets: new([BucketDefinition.Default(3), LogWorld.Bucket with { Placement = KeyPlacement.Together }], []));

    private static BucketKey SliceOf(int number) => new(Bucket, JournalKeys.Slice(number));

    private UniqueId NextId() => new(1, (ulong)++_writes);

    private void Change(Random random)
    {
        var slice = SliceOf(Slices[random.Next(Slices.Length)]);
        var id = Key.Of($"id{random.Next(2)}");
        switch (random.Next(8))
        {
            case 0:
                Ask(new DeleteEvents(slice, IndexesAll: true, id, random.NextInt64(3 * _writes + 1)));
                break;
            case 1 or 2:
                var header = new SnapshotHeader(random.Next(3), 1, NextId(), Parts: random.Next(1, 3));
                for (var part = 0; part < header.Parts && random.Next(5) > 0; part++)
                    Ask(new PutSnapshotPart(slice, id, header, part, part + 1 < header.Parts ? FullPart : new byte[7]));
                break;
            case 3:
                Ask(new RemoveSnapshots(slice, id, new(0, random.Next(2), 0, long.MaxValue)));
                break;
            case 4:
                var value = random.Next(3) == 0 ? null : new byte[random.Next(50)];
                Ask(new WriteRows(slice, [], [new SortedRow(JournalKeys.Event(Key.Of("restored"), 1), value)]));
                break;
            default:
                Append(slice, id, random.Next(80_000));
                break;
        }
    }

    /// <summary>The second sequence number belongs to a rejected event, and the request is repeated.</summary>
    private void Append(BucketKey slice, Key id, int bytes)
    {
        var writeId = NextId();
        var first = 3 * _writes;
        var write = new JournalWrite(id, writeId, first, first + 1, [new JournalEvent(first, [id], FullPart.AsMemory(0, bytes))]);
        Ask(new AppendEvents(slice, IndexesAll: true, [write, write]));
    }

    private ReadOnlyMemory<byte> Ask(RowRequest request)
    {
        var reply = _rows.Ask(request);
        Array.ForEach(_rows.Written, _tally.Apply);
        return reply;
    }

    private RowCounts Asked() => CountStrongKeys.ReadReply(Ask(new CountStrongKeys(Bucket, WithRows: true))).Rows;

    private RowCounts Loaded()
    {
        var tally = new RowTally(extension: null);
        tally.Load(_rows.Disk);
        return tally.Total;
    }

    private RowCounts Stored()
    {
        var sizes = JournalRows.SortedRowsOf([_rows.Disk]).ToLookup(one => (char)one.Row.Key[0], one => one.Row.Value.Length);
        return new RowCounts(
            Events: sizes['e'].Count(), Snapshots: sizes['s'].Count(), Bytes: sizes['e'].Sum() + sizes['p'].Sum());
    }
}
