using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Tests.Journals;

public sealed class JournalPurgeSpec
{
    private static readonly Key Id = Key.Of("person-anna"), Other = Key.Of("other"), Shared = Key.Of("shared");
    private static readonly BucketKey Slice = JournalRows.SliceOf(Id);

    private readonly JournalRows _rows = new();

    [Fact]
    public void No_row_keeps_the_id_and_other_ids_keep_their_offsets()
    {
        Append(new(1, 1), 1);
        _rows.DeliverAll();
        _rows.Write(new JournalWrite(Other, new(1, 2), 1, 1, [new JournalEvent(1, [Shared], new byte[1])]));
        Assert.True(Save(new(1, 3), 1) && Save(new(1, 4), 2, parts: 2));
        Assert.True(IsStored());

        Assert.Equal(DeleteOutcome.Complete, Purge(follows: 0));

        Assert.False(IsStored());
        Assert.Equal([(Other, 2L)], _rows.Index(JournalKeys.Tag(Shared)).Select(entry => (entry.Id, entry.Offset)));
        Assert.Equal(Other, Assert.Single(_rows.Events()).Id);
    }

    [Fact]
    public void A_running_actor_and_its_late_requests_store_nothing()
    {
        Append(new(1, 1), 1);
        Purge(follows: 0);

        Assert.Equal(AppendOutcome.Purged, Append(new(1, 1), 1));
        Assert.Equal(AppendOutcome.Purged, Append(new(1, 2), 2));
        Assert.False(Save(new(1, 3), 1));
        Assert.Equal(AppendOutcome.Superseded, _rows.Write(JournalWrite.Claim(Id, new(1, 4), generation: 2)).Outcome);
        Assert.Equal((AppendOutcome.Done, 2), _rows.Write(JournalWrite.Claim(Id, new(1, 5))));
        Assert.Equal(AppendOutcome.Conflict, Append(new(1, 6), 2));
        Assert.False(IsStored());
    }

    [Fact]
    public void The_id_and_its_tag_continue_their_numbers_and_a_late_purge_spares_them()
    {
        Append(new(1, 1), 1);
        Purge(follows: 0);
        _rows.DeliverAll();
        var counter = _rows.Ask(new GetRows(JournalRows.KeyOf(JournalKeys.Tag(Id)), [JournalKeys.Counter]));
        Assert.Equal(1, JournalKeys.ReadCounter(GetRows.ReadReply(counter)[0]));

        Assert.Equal((AppendOutcome.Done, 2), _rows.Write(JournalWrite.Claim(Id, new(2, 1), generation: 3)));
        Assert.True(Save(new(2, 2), 2));
        Assert.Equal(AppendOutcome.Done, Append(new(2, 3), 3));
        Purge(follows: 0);
        Purge(follows: null);

        _rows.DeliverAll();
        Assert.Equal([(3L, 2L)], _rows.Index(JournalKeys.Tag(Id)).Select(entry => (entry.SequenceNr, entry.Offset)));
        Assert.Single(_rows.Index(JournalKeys.PersistenceIds));
        Purge(follows: 2);
        Assert.False(IsStored());
    }

    [Fact]
    public void An_interrupted_purge_admits_no_recovery_until_it_is_repeated()
    {
        for (var number = 1; number <= 3; number++) Append(new(1, (ulong)number), number, bytes: 1 << 20);

        Assert.Equal(DeleteOutcome.Partial, Purge(follows: 0));
        Assert.Equal(AppendOutcome.Purged, _rows.Write(JournalWrite.Claim(Id, new(2, 1))).Outcome);
        Assert.Equal(AppendOutcome.Purged, Append(new(1, 4), 4));

        Assert.Equal(DeleteOutcome.Complete, Purge(follows: null));
        Assert.Equal((AppendOutcome.Done, 4), _rows.Write(JournalWrite.Claim(Id, new(2, 2))));
        Assert.False(IsStored());
    }

    [Fact]
    public void An_id_with_only_a_snapshot_is_purged()
    {
        Assert.True(Save(new(1, 1), 0));
        Purge(follows: 0);
        Assert.False(Save(new(1, 2), 0) || IsStored());
    }

    private AppendOutcome Append(UniqueId write, long number, int bytes = 1) =>
        _rows.Write(new JournalWrite(Id, write, number, number, [new(number, [Id, Shared], new byte[bytes])])).Outcome;

    private bool Save(UniqueId upload, long number, int parts = 1) => PutSnapshotPart.ReadReply(
        _rows.Ask(new PutSnapshotPart(Slice, Id, new SnapshotHeader(number, 1, upload, parts), 0, new byte[1])));

    private DeleteOutcome Purge(long? follows) =>
        PurgeEntity.ReadReply(_rows.Ask(new PurgeEntity(Slice, IndexesAll: true, Id, follows)));

    private bool IsStored()
    {
        _rows.DeliverAll();
        return _rows.Disks.Values.SelectMany(disk => ((IRowReader)disk).Scan(RowRange.All))
            .Any(row => row.Key.AsSpan().IndexOf(Id.Span) >= 0 || row.Value.Span.IndexOf(Id.Span) >= 0);
    }
}
