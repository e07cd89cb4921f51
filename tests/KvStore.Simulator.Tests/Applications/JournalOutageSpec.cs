using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Persistence;
using KvStore.Persistence.Storage;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Applications;

public sealed class JournalOutageSpec : ApplicationScript
{
    [Theory]
    [InlineData("killed")]
    [InlineData("frozen")]
    [InlineData("cut off from its peers")]
    public void Writes_and_a_live_query_continue_within_seconds_when_a_node_is(string fault) => Run(async app =>
    {
        var entities = Enumerable.Range(0, 12).Select(id => new Entity(app, $"id{id}")).ToList();
        var found = app.Queries.EventsByTag(EntityActor.Tag, null).Take(2 * entities.Count)
            .RunWith(Sink.Seq<EventEnvelope>(), await app.Materializer());
        await Task.WhenAll(entities.Select(entity => entity.Append("before")));

        if (fault == "killed") Cluster.Crash(0, CrashKind.Reset);
        else if (fault == "frozen") Nodes[0].Pause();
        else Cluster.Split([0]);

        Assert.All(await Takes(0, 3, Task.WhenAll(entities.Select(entity => entity.Append("after")))), Assert.NotNull);
        Assert.All(
            (await Takes(0, 3, found)).GroupBy(one => one.PersistenceId),
            ofOne => Assert.Equal(["before", "after"], ofOne.Select(one => one.Event)));
    });

    [Fact]
    public void A_recovery_that_a_pause_has_delayed_does_not_fence_a_later_one() => Run(async app =>
    {
        await new Entity(app, "a").Append("first");
        var journal = await JournalStore.Of(app.System, KvPersistence.JournalId).Open();
        World.Network.ExtraDelay = Second / 50;
        var late = journal.Claim(Key.Of("a"));
        await World.Delay(Second / 100);
        app.Machine.Pause();
        World.Network.ExtraDelay = TimeSpan.Zero;
        await World.Delay(Second / 5);
        var later = new Entity(NewApplication(), "a");
        await later.Append("second");

        app.Machine.Resume();

        Assert.Equal(2, await late);
        Assert.NotNull(await later.Append("third"));
    });

    [Fact]
    public void A_late_attempt_to_delete_all_snapshots_spares_newer_ones() => Run(async app =>
    {
        var journal = await JournalStore.Of(app.System, KvPersistence.JournalId).Open();
        var id = Key.Of("a");
        var all = new SnapshotCriteria(0, long.MaxValue, 0, DateTime.MaxValue.Ticks);
        await Save(number: 1, time: 9);
        await Save(number: 2, time: 5);
        await Save(number: 3, time: 6, parts: 2);
        var removal = (await journal.SnapshotRemoval(id, all))!;
        await journal.Send(removal);
        Assert.Null(await journal.SnapshotRemoval(id, all));

        foreach (var (number, time) in new[] { (2, 10), (4, 7) })
        {
            await Save(number, time);
            await journal.Send(removal);
            var newest = FindSnapshot.ReadReply(await journal.Send(new FindSnapshot(journal.SliceOf(id), id, all)));
            Assert.Equal(number, newest?.Header.SequenceNr);
        }

        async Task Save(long number, long time, int parts = 1) => await journal.Send(
            new PutSnapshotPart(journal.SliceOf(id), id, new(number, time, journal.Store.NextId(), parts), 0, new byte[1]));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_later_of_two_overlapping_recoveries_becomes_the_writer(bool isEarlierPaused) => Run(async app =>
    {
        var id = Key.Of("a");
        var later = await JournalStore.Of(NewApplication().System, KvPersistence.JournalId).Open();
        await later.Claim(id);
        await new Entity(app, "a").Append("first");
        var earlier = await JournalStore.Of(app.System, KvPersistence.JournalId).Open();
        World.Network.ExtraDelay = Second / 50;
        var delayed = earlier.Claim(id);
        await World.Delay(Second / 40);
        if (isEarlierPaused) app.Machine.Pause();

        await later.Claim(id);
        await World.Delay(Second);
        if (isEarlierPaused) app.Machine.Resume();
        await delayed;

        Assert.Equal(2, await later.Run(new JournalWrite(id, default, First: 2, Last: 2, [])));
    });

    [Fact]
    public void An_unknown_outcome_is_a_failure_and_the_write_cannot_land_after_the_next_recovery() => Run(async app =>
    {
        await new Entity(app, "a").Append("first");
        Nodes.ForEach(node => node.Pause());
        var plugins = Akka.Persistence.Persistence.Instance.Apply(app.System);
        var health = plugins.CheckJournalHealthAsync(KvPersistence.JournalId);
        var write = new AtomicWrite(new Persistent("unknown", 2, "a"));

        var failure = await Takes(20, 25.2, plugins.JournalFor("").Ask<WriteMessagesFailed>(
            sender => new WriteMessages([write], sender, actorInstanceId: 1), Timeout.InfiniteTimeSpan, CancellationToken.None));

        Assert.Equal(WriteStatus.Unknown, Assert.IsType<KvException>(failure.Cause).Status);
        Assert.Equal(PersistenceHealthStatus.Unhealthy, (await health).Status);
        Nodes.ForEach(node => node.Resume());
        var state = await new Entity(NewApplication(), "a").Append("next");
        Assert.Equal(("first", "next"), (state![0], state[^1]));
        await World.Delay(10 * Second);
        Assert.Equal(state, await new Entity(app, "a").Append());
    });
}
