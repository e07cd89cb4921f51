using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Core.Tests.PartitionLogs;

namespace KvStore.Core.Tests.Journals;

/// <summary>Runs random appends and deletes, with requests and deliveries that come late or twice, against a model.</summary>
public sealed class JournalModelSpec
{
    private static readonly Key[] Ids = [.. Enumerable.Range(0, 8).Select(number => Key.Of($"id-{number}"))];
    private static readonly Key[] Tags = [Key.Of("red"), Key.Of("green")];

    [Fact]
    public void Each_index_lists_exactly_the_stored_events_and_assigns_consecutive_offsets() => ForEachSeed(history =>
    {
        history.Rows.DeliverAll();
        Assert.Equal(history.Model.Order(), history.Rows.Events().Select(one => (one.Id, one.Event.SequenceNr)).Order());
        AssertIndexesAreExact(history.Rows);
        Assert.Equal(history.Highest.Keys.Order(), history.Rows.Index(JournalKeys.PersistenceIds).Select(one => one.Id).Order());
    });

    [Fact]
    public void Deleting_all_events_leaves_only_heads_counters_and_the_index_of_ids() => ForEachSeed(history =>
    {
        foreach (var id in Ids) history.Delete(id, long.MaxValue);
        history.Rows.DeliverAll();
        Assert.Equal(
            [JournalKeys.PersistenceIds],
            JournalRows.SortedRowsOf(history.Rows.Disks.Values)
                .Where(one => one.Row.Key[0] is not ((byte)'c' or JournalKeys.HeadArea))
                .Select(one => one.PartitionKey).Distinct());
    });

    [Fact]
    public void A_journal_whose_partitions_were_copied_at_different_times_is_restored_with_exact_indexes() =>
        ForEachSeed(deletes: false, check: history =>
        {
            var backup = history.Rows.Disks.Keys.Order()
                .Select(partition => history.Past[history.Random.Next(history.Past.Count)].GetValueOrDefault(partition))
                .OfType<MemoryLog>().ToList();
            var repair = new JournalRepair();
            var restored = new JournalRows();
            foreach (var (key, row) in JournalRows.SortedRowsOf(backup)) repair.Survey(key, row);
            var rows = JournalRows.SortedRowsOf(backup).Where(one => repair.Keep(one.PartitionKey, one.Row, JournalRows.Layout))
                .Select(one => (one.PartitionKey, new SortedRow(one.Row.Key, one.Row.Value.ToArray())));
            foreach (var (key, row) in rows.Concat(repair.IndexRows(JournalRows.Layout, LogWorld.Epoch, "monday")))
                restored.Ask(new WriteRows(JournalRows.KeyOf(key), [], [row]));
            AssertIndexesAreExact(restored);

            var late = Key.Of("first used after the backup");
            foreach (var id in Ids)
            {
                var next = restored.Write(JournalWrite.Claim(id, new UniqueId(9, 1))).Highest + 1;
                restored.Write(new JournalWrite(id, new UniqueId(9, 2), next, next, [new(next, [.. Tags, late], default)]));
            }
            restored.DeliverAll();
            AssertIndexesAreExact(restored);
            Assert.Equal(LogWorld.Epoch * 1000 + 1, restored.Index(JournalKeys.Tag(late))[0].Offset);
            Assert.Equal(Ids.Order(), restored.Index(JournalKeys.PersistenceIds).Select(entry => entry.Id).Order());
        });

    private static void AssertIndexesAreExact(JournalRows rows)
    {
        foreach (var index in Tags.Select(JournalKeys.Tag).Append(JournalKeys.AllEvents))
        {
            var expected = rows.Events().Where(one => IndexUpdates.IndexesOf(one.Event, indexesAll: true).Contains(index))
                .Select(one => (one.Id, one.Event.SequenceNr));
            var entries = rows.Index(index);
            // The sort is stable, so this also checks the order within each id.
            Assert.Equal(expected.Order(), entries.Select(entry => (entry.Id, entry.SequenceNr)).OrderBy(entry => entry.Id));
            Assert.Equal(entries.Select(entry => entry.Offset).Distinct().Order(), entries.Select(entry => entry.Offset));
        }
    }

    private static void ForEachSeed(Action<History> check, bool deletes = true)
    {
        Seeds.Run(0, 12, fresh: 500, seed =>
        {
            var history = new History(new Random(seed));
            for (var step = 0; step < 80; step++) history.Step(deletes);
            check(history);
        });
    }

    private sealed class History(Random random)
    {
        private readonly List<Action> _repeats = [];
        private ulong _writes;

        public Random Random => random;

        public JournalRows Rows { get; } = new();

        public HashSet<(Key Id, long SequenceNr)> Model { get; } = [];

        public Dictionary<Key, long> Highest { get; } = [];

        public List<Dictionary<PartitionId, MemoryLog>> Past { get; } = [];

        public void Step(bool deletes)
        {
            var id = Ids[random.Next(Ids.Length)];
            switch (random.Next(10))
            {
                case < 4: Append(id); break;
                case 4 when deletes: Delete(id, random.NextInt64(Highest.GetValueOrDefault(id) + 1)); break;
                case 5 when _repeats.Count > 0: _repeats[random.Next(_repeats.Count)](); break;
                default: Deliver(deletes); break;
            }
            Past.Add(Rows.Disks);
        }

        public void Delete(Key id, long to)
        {
            var request = new DeleteEvents(JournalRows.SliceOf(id), true, id, Math.Min(to, Highest.GetValueOrDefault(id)));
            Assert.Equal(DeleteOutcome.Complete, DeleteEvents.ReadReply(Rows.Ask(request)));
            Model.RemoveWhere(stored => stored.Id == id && stored.SequenceNr <= to);
            _repeats.Add(() => Rows.Ask(request));
        }

        /// <summary>Some appends span two chunks, and some of their numbers belong to rejected events.</summary>
        private void Append(Key id)
        {
            var first = Highest.GetValueOrDefault(id) + 1;
            var count = random.Next(40) == 0
                ? IndexChunk.MaxEvents + 9
                : random.Next(1, 4);
            JournalEvent[] events =
            [
                .. Enumerable.Range(0, count).Where(_ => random.Next(8) > 0)
                    .Select(i => new JournalEvent(first + i, [.. Tags.Where(_ => random.Next(2) == 0)], new byte[3])),
            ];
            var write = new JournalWrite(id, new UniqueId(1, ++_writes), first, Highest[id] = first + count - 1, events);
            Assert.Equal((AppendOutcome.Done, write.Last), Rows.Write(write));
            Model.UnionWith(events.Select(appended => (id, appended.SequenceNr)));
            _repeats.Add(() => Rows.Write(write));
        }

        private void Deliver(bool deletes)
        {
            if (Rows.WithOutbox.ToList() is not [_, ..] sources) return;
            var deliveries = Rows.PickUp(sources[random.Next(sources.Count)]);
            var delivery = deliveries[random.Next(deliveries.Count)];
            Rows.Apply(delivery);
            _repeats.Add(() => Rows.Apply(delivery));
            if (random.Next(3) > 0) Rows.Confirm(delivery);

            var offsets = Rows.Index(JournalKeys.AllEvents).ConvertAll(entry => entry.Offset);
            if (!deletes) Assert.Equal(Enumerable.Range(1, offsets.Count).Select(offset => (long)offset), offsets);
        }
    }
}
