using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Tests.PartitionLogs;

namespace KvStore.Core.Tests.Journals;

public sealed class JournalRewindSpec
{
    private static readonly Key Tag = Key.Of("tag");
    private static readonly Key[] Ids = [.. Enumerable.Range(0, 4).Select(number => Key.Of($"id{number}"))];

    private readonly JournalRows _rows = new();
    private ulong _writes;

    [Fact]
    public void An_index_that_has_lost_entries_gets_each_event_once_and_in_order_while_appends_continue()
    {
        AppendToAll(5);
        _rows.DeliverAll();
        var early = _rows.Disks;
        AppendToAll(520);
        _rows.DeliverAll();
        AppendToAll(1);
        var late = _rows.Disks;
        var lastOffset = _rows.Index(JournalKeys.Tag(Tag))[^1].Offset;

        _rows.Rewind(partition => (HasSlice(late, partition) ? late : early).GetValueOrDefault(partition, MemoryLog.Empty));
        do AppendToAll(1);
        while (_rows.Sweep());

        var index = _rows.Index(JournalKeys.Tag(Tag));
        Assert.True(index[5 * Ids.Length].Offset > lastOffset);
        foreach (var events in _rows.Events().GroupBy(one => one.Id, one => one.Event.SequenceNr))
        {
            Assert.Equal(events, index.Where(entry => entry.Id == events.Key).Select(entry => entry.SequenceNr));
            var delete = new DeleteEvents(JournalRows.SliceOf(events.Key), true, events.Key, events.Max());
            while (DeleteEvents.ReadReply(_rows.Ask(delete)) != DeleteOutcome.Complete) _rows.DeliverAll();
        }
        _rows.DeliverAll();
        Assert.Empty(_rows.Index(JournalKeys.Tag(Tag)));
    }

    [Fact]
    public void A_slice_that_has_lost_events_fences_their_writer_and_its_next_entries_are_not_taken_for_duplicates()
    {
        AppendToAll(1);
        var early = _rows.Disks;
        for (var i = 0; i < 9; i++) AppendToAll(1);
        _rows.DeliverAll();
        var late = _rows.Disks;
        var lastOffset = _rows.Index(JournalKeys.Tag(Tag))[^1].Offset;

        _rows.Rewind(partition => (HasSlice(late, partition) ? early : late).GetValueOrDefault(partition, MemoryLog.Empty));
        Assert.Equal(AppendOutcome.Fenced, Append(Ids[0], first: 11, count: 1));
        AppendToAll(1);
        while (_rows.Sweep()) _rows.DeliverAll();

        var added = _rows.Index(JournalKeys.Tag(Tag)).Where(entry => entry.Offset > lastOffset);
        Assert.Equal([2L, 2, 2, 2], added.Select(entry => entry.SequenceNr));
        Assert.Empty(_rows.Disks.Values.SelectMany(disk => disk.Scan(Core.Rows.RowKeys.Outbox)));
    }

    [Fact]
    public void A_physical_restore_repeats_no_offset_and_delivers_its_outboxes_without_a_scan()
    {
        AppendToAll(1);
        var cut = _rows.Disks;
        AppendToAll(9);
        _rows.DeliverAll();
        var lastOffset = _rows.Index(JournalKeys.Tag(Tag))[^1].Offset;

        _rows.Restore(cut);
        Assert.Empty(_rows.Disks.Values.SelectMany(disk => disk.Scan(Core.Rows.RowKeys.Reindexes)));
        AppendToAll(1);
        _rows.DeliverAll();

        var index = _rows.Index(JournalKeys.Tag(Tag));
        Assert.Equal([1L, 1, 1, 1, 2, 2, 2, 2], index.Select(entry => entry.SequenceNr).Order());
        Assert.All(index.Where(entry => entry.SequenceNr == 2), entry => Assert.True(entry.Offset > lastOffset));
    }

    private static bool HasSlice(Dictionary<PartitionId, MemoryLog> disks, PartitionId partition) =>
        JournalRows.SortedRowsOf([disks.GetValueOrDefault(partition, MemoryLog.Empty)])
            .Any(row => JournalKeys.SliceNumberOf(row.PartitionKey) is not null);

    private void AppendToAll(int count)
    {
        foreach (var id in Ids)
            Assert.Equal(AppendOutcome.Done, Append(id, _rows.Write(JournalWrite.Claim(id, NextId())).Highest + 1, count));
    }

    private AppendOutcome Append(Key id, long first, int count) => _rows.Write(new JournalWrite(
        id, NextId(), first, first + count - 1,
        [.. Enumerable.Range(0, count).Select(i => new JournalEvent(first + i, [Tag], new byte[1]))])).Outcome;

    private UniqueId NextId() => new(1, ++_writes);
}
