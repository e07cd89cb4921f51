using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Tests.PartitionLogs;

namespace KvStore.Core.Tests.Journals;

public sealed class JournalImportSpec
{
    private static readonly Key Anna = Key.Of("anna"), Ben = Key.Of("ben"), All = JournalKeys.AllEvents;

    private readonly JournalRows _rows = new();

    public JournalImportSpec()
    {
        Import(Anna, sequenceNr: 1, ordering: 3);
        Import(Anna, sequenceNr: 2, ordering: 40);
        Import(Ben, sequenceNr: 2, ordering: 5);
    }

    private IEnumerable<long> Offsets => _rows.Index(All).Select(entry => entry.Offset);

    [Fact]
    public void A_late_event_takes_its_place_and_a_repeated_one_changes_nothing()
    {
        Import(Ben, sequenceNr: 1, ordering: 4);
        var count = Import(Anna, sequenceNr: 1, ordering: 3);

        Assert.Equal(count, Import(Anna, sequenceNr: 2, ordering: 40));
        Assert.Equal([3, 4, 5, 40], Offsets);
        Assert.Equal((4, 2), (_rows.Events().Count, _rows.Index(JournalKeys.PersistenceIds).Count));
    }

    [Fact]
    public void A_delete_removes_imported_entries_and_a_delayed_request_does_not_undo_it()
    {
        _rows.Ask(new DeleteEvents(JournalRows.SliceOf(Anna), IndexesAll: true, Anna, To: 2));
        _rows.DeliverAll();
        Store(Anna, sequenceNr: 2, ordering: 40);

        Assert.Equal([5], Offsets);
        Assert.Equal(Ben, Assert.Single(_rows.Events()).Id);
    }

    [Fact]
    public void A_finished_import_stores_nothing_more_and_appends_continue_above_its_last_row()
    {
        _rows.Ask(new ImportEvents(JournalRows.SliceOf(Ben), RunNumber: 2, [], LastOrdering: 41));

        Assert.Null(Store(Ben, sequenceNr: 3, ordering: 42));
        Assert.Equal((AppendOutcome.Done, 2L), _rows.Write(JournalWrite.Claim(Ben, new UniqueId(7, 1))));
        _rows.Write(new JournalWrite(Ben, new UniqueId(7, 2), 3, 3, [new JournalEvent(3, [], default)]));
        _rows.DeliverAll();
        Assert.Equal([3, 5, 40, 48], Offsets);
    }

    [Fact]
    public void A_rewind_does_not_list_imported_events_twice()
    {
        var disks = _rows.Disks;
        _rows.Rewind(partition => disks.GetValueOrDefault(partition, MemoryLog.Empty));
        while (_rows.Sweep()) _rows.DeliverAll();

        Assert.Equal([3, 5, 40], Offsets);
    }

    [Fact]
    public void A_restore_keeps_imported_entries_and_adds_none()
    {
        var repair = new JournalRepair();
        var rows = JournalRows.SortedRowsOf(_rows.Disks.Values).ToList();
        var layout = JournalLayout.Parse((JournalRows.Layout with { ImportedTo = 40 }).Encode())!;
        rows.ForEach(one => repair.Survey(one.PartitionKey, one.Row));

        var dropped = rows.Where(one => !repair.Keep(one.PartitionKey, one.Row, layout)).Select(one => (char)one.Row.Key[0]);

        Assert.Equal("ci", string.Concat(dropped.Distinct().Order()));
        Assert.DoesNotContain(repair.IndexRows(layout, 1, "backup"), one => one.Row.SortKey[0] == JournalKeys.ChunkArea);
    }

    private long? Store(Key id, long sequenceNr, long ordering)
    {
        var entity = new ImportedEntity(id, [new ImportedEvent(id, ordering, new JournalEvent(sequenceNr, [], default))]);
        _rows.Ask(new ImportEvents(JournalRows.SliceOf(id), RunNumber: 1, []));
        return ImportEvents.ReadReply(_rows.Ask(new ImportEvents(JournalRows.SliceOf(id), RunNumber: 1, [entity])))?.Events;
    }

    private long? Import(Key id, long sequenceNr, long ordering)
    {
        var count = Store(id, sequenceNr, ordering);
        _rows.Ask(new ImportEntries(JournalRows.KeyOf(All), [(All, [new IndexEntry(id, sequenceNr, 0) { Offset = ordering }])]));
        _rows.DeliverAll();
        return count;
    }
}
