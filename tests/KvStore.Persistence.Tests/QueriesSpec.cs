using Akka;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using KvStore.Client;

namespace KvStore.Persistence.Tests;

/// <summary>The contract of the eight queries.</summary>
[Collection(nameof(SharedCluster))]
public sealed class QueriesSpec(SharedCluster shared) : PluginSpec(shared.Nodes, Note.Settings)
{
    [Fact]
    public async Task Events_come_in_the_order_of_their_indexing_with_consecutive_exclusive_offsets()
    {
        await WriteSamples();
        Assert.Equal(["1 a1", "2 b1", "3 a2", "4 c1", "5 b2"], await Lines(Queries.CurrentAllEvents(null)));
        Assert.Equal(["1 a1", "2 c1", "3 b2"], await Lines(Queries.CurrentEventsByTag("green", Offset.NoOffset())));
        Assert.Equal(["3 b2"], await Lines(Queries.CurrentEventsByTag("green", Offset.Sequence(2))));
        Assert.Equal(["5 b2"], await Lines(Queries.CurrentAllEvents(Offset.Sequence(4))));
        Assert.Empty(await Lines(Queries.CurrentEventsByTag("green", Offset.Sequence(long.MaxValue))));
        Assert.Empty(await Lines(Queries.CurrentEventsByTag("gree", null)));
        Assert.Equal(["a", "b", "c"], await All(Queries.CurrentPersistenceIds()));
        Assert.Throws<ArgumentException>(
            () => Queries.AllEvents(new TimeBasedUuid(Guid.Parse("e1a2b3c4-0000-1000-8000-000000000001"))));
    }

    [Fact]
    public async Task A_query_from_an_offset_that_its_index_has_not_issued_fails()
    {
        await Write("a", 1, new Tagged(1, ["t"]), new Tagged(2, ["t"]));
        await Delete("a", 2);
        Assert.Empty(await All(Queries.CurrentEventsByTag("t", Offset.Sequence(2))));
        var ahead = Offset.Sequence(3);
        Source<EventEnvelope, NotUsed>[] queries =
        [
            Queries.CurrentEventsByTag("t", ahead), Queries.CurrentAllEvents(ahead), Queries.EventsByTag("t", ahead),
            Queries.AllEvents(ahead), Queries.EventsByTag("unused", ahead),
        ];
        foreach (var query in queries)
        {
            var problem = await Assert.ThrowsAnyAsync<Exception>(() => All(query));
            Assert.Contains("starts after offset 3", problem.GetBaseException().Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_envelope_has_the_tags_and_the_time_and_its_event_is_adapted()
    {
        await Write("a", 1, new Tagged("x", ["red", "green"]), new Pair("p", "q"));
        foreach (var query in new[] { Queries.CurrentAllEvents(null), Queries.CurrentEventsByPersistenceId("a", 0, 9) })
        {
            var found = await All(query);
            Assert.Equal([(1, "x"), (2, "p pair-1"), (2, "q")], found.Select(one => (one.SequenceNr, (string)one.Event)));
            Assert.Equal(["green", "red"], found[0].Tags.Order());
            Assert.All(found, one => Assert.InRange(new DateTime(one.Timestamp), DateTime.UtcNow.AddHours(-1), DateTime.UtcNow));
        }
        Assert.Equal(2, (await All(Queries.CurrentEventsByTag("pair", null))).Count);
    }

    [Fact]
    public async Task The_events_of_an_id_lie_within_inclusive_bounds()
    {
        await Write("a", 1, 1, 2, 3, 4);
        await Delete("a", 1);
        (long From, long To, int[] Expected)[] cases =
            [(0, long.MaxValue, [2, 3, 4]), (3, 3, [3]), (0, 0, []), (4, 3, []), (5, 9, []), (-1, -1, [])];
        foreach (var (from, to, expected) in cases)
            Assert.Equal(expected.Select(n => $"{n} a{n}"), await Lines(Queries.CurrentEventsByPersistenceId("a", from, to)));
        Assert.Empty(await Lines(Queries.CurrentEventsByPersistenceId("unknown", 0, 9)));
        Assert.Equal(["2 a2", "3 a3"], await Lines(Queries.EventsByPersistenceId("a", 0, 3)));
    }

    [Fact]
    public async Task Deleted_events_leave_every_query_and_FromEnd_counts_the_rest()
    {
        await WriteSamples();
        await Delete("c", 1);
        Assert.Equal(["1 a1", "3 b2"], await Lines(Queries.CurrentEventsByTag("green", Offset.FromEnd(2))));
        Assert.Equal(["3 a2", "5 b2"], await Lines(Queries.CurrentAllEvents(Offset.FromEnd(2))));
        Assert.Equal(4, (await Lines(Queries.CurrentAllEvents(Offset.FromEnd(99)))).Count);
        Assert.Empty(await Lines(Queries.CurrentEventsByTag("none", Offset.FromEnd(1))));
        Assert.Equal(["5 b2"], await Lines(Queries.AllEvents(Offset.FromEnd(1)).Take(1)));
        Assert.Contains("c", await All(Queries.CurrentPersistenceIds()));
    }

    [Fact]
    public async Task A_current_query_ends_with_what_existed_at_its_start_and_needs_no_further_demand_for_that()
    {
        const int count = 5000;
        await Write("a", 1, [.. Enumerable.Range(0, count).Select(i => new Tagged(i, ["t"]))]);
        List<TestSubscriber.Probe<EventEnvelope>> probes =
        [
            Probe(Queries.CurrentEventsByTag("t", null)), Probe(Queries.CurrentAllEvents(null)),
            Probe(Queries.CurrentEventsByPersistenceId("a", 0, long.MaxValue)),
        ];
        foreach (var probe in probes) await probe.Request(1).ExpectNextAsync();
        await Write("a", count + 1, new Tagged("late", ["t"]));
        foreach (var probe in probes)
        {
            Assert.Equal(count, probe.Request(count - 1).ExpectNextN(count - 1).Last().SequenceNr);
            await probe.ExpectCompleteAsync();
        }
    }

    [Fact]
    public async Task Live_queries_deliver_old_and_new_events_once()
    {
        await Write("a", 1, new Tagged(1, ["t"]));
        var byTag = Probe(Queries.EventsByTag("t", null));
        var all = Probe(Queries.AllEvents(Offset.Sequence(1)));
        var ids = Probe(Queries.PersistenceIds());
        var byId = Probe(Queries.EventsByPersistenceId("b", 0, 2));
        Assert.Equal("a", await ids.Request(9).ExpectNextAsync());
        Assert.Equal(1, (await byTag.Request(9).ExpectNextAsync()).Event);
        all.Request(9);
        byId.Request(9);
        await WriteIndexed("a", 2, 2);
        await Write("b", 1, new Tagged(3, ["t"]));
        await Write("b", 2, 4, 5);
        Assert.Equal(3, (await byTag.ExpectNextAsync()).Event);
        Assert.Equal([2, 3, 4, 5], all.ExpectNextN(4).Select(found => found.Event));
        Assert.Equal("b", await ids.ExpectNextAsync());
        Assert.Equal([3, 4], byId.ExpectNextN(2).Select(found => found.Event));
        await byId.ExpectCompleteAsync();
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_query_can_be_run_twice_and_large_events_come_in_pages()
    {
        foreach (var id in Enumerable.Range(0, 6)) await Write("a", id + 1, new byte[4 << 20]);
        var query = Queries.CurrentAllEvents(null).Select(found => found.SequenceNr);
        for (var run = 0; run < 2; run++) Assert.Equal([1, 2, 3, 4, 5, 6], await All(query));
    }

    [Fact]
    public async Task A_journal_without_the_index_of_all_events_says_so()
    {
        await Send(OtherSystem($"{KvPersistence.JournalId}.all-events = off"), Atomic("a", 1, new Tagged(1, ["t"])));
        Assert.Single(await All(Queries.CurrentEventsByTag("t", null)));
        var problem = await Assert.ThrowsAnyAsync<Exception>(() => All(Queries.AllEvents(null)));
        Assert.Contains(
            "all-events = off", Assert.IsType<KvException>(problem.GetBaseException()).Message, StringComparison.Ordinal);
    }

    private async Task WriteSamples()
    {
        await WriteIndexed("a", 1, new Tagged(1, ["green"]));
        await WriteIndexed("b", 1, 1);
        await WriteIndexed("a", 2, new Tagged(1, ["greens"]));
        await WriteIndexed("c", 1, new Tagged(1, ["green", "red"]));
        await Write("b", 2, new Tagged(1, ["green"]));
    }

    /// <summary>
    /// A confirmation waits only 250 ms for the indexes, so an event of another slice could overtake this one. A current query
    /// waits until its index has the event.
    /// </summary>
    private async Task WriteIndexed(string id, long number, object payload)
    {
        await Write(id, number, payload);
        await Task.WhenAll(
            All(Queries.CurrentAllEvents(null)), All(Queries.CurrentEventsByTag("green", null)),
            All(Queries.CurrentPersistenceIds()));
    }

    private TestSubscriber.Probe<T> Probe<T>(Source<T, NotUsed> query) => query.RunWith(this.SinkProbe<T>(), Sys.Materializer());

    private Task<IReadOnlyList<string>> Lines(Source<EventEnvelope, NotUsed> query) =>
        All(query.Select(found => $"{((Sequence)found.Offset).Value} {found.PersistenceId}{found.SequenceNr}"));
}
