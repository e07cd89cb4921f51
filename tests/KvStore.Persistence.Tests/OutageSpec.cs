using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.Client;

namespace KvStore.Persistence.Tests;

public sealed class OutageSpec(SharedCluster own) : PluginSpec(own.Nodes), IClassFixture<SharedCluster>
{
    [Fact]
    public async Task Writes_and_a_live_query_continue_while_each_node_fails_in_its_own_way()
    {
        const int writers = 12;
        Func<Task>[] faults =
        [
            () => Task.CompletedTask, () => Cluster.StopAsync(0), () => Cluster.RestartAsync(0),
            () => Do(() => Cluster.Freeze(1)), Cluster.HealAsync, () => Do(() => Cluster.CutOff(2)), Cluster.HealAsync,
        ];
        var found = Queries.EventsByTag("t", null).Take(writers * faults.Length)
            .RunWith(Sink.Seq<EventEnvelope>(), Sys.Materializer());
        foreach (var (round, fault) in faults.Index())
        {
            var writes = Enumerable.Range(0, writers).Select(id => Write($"id{id}", round + 1, new Tagged(round, ["t"])))
                .ToList();
            await fault();
            await Task.WhenAll(writes);
        }
        var events = await found.WaitAsync(RemainingOrDefault);
        Assert.Equal(Enumerable.Range(1, events.Count), events.Select(one => (int)((Sequence)one.Offset).Value));
        Assert.All(
            events.GroupBy(one => one.PersistenceId),
            ofOne => Assert.Equal(Enumerable.Range(0, faults.Length).Cast<object>(), ofOne.Select(one => one.Event)));
    }

    [Fact]
    public async Task An_unknown_outcome_is_a_failure_and_the_write_cannot_land_after_the_next_recovery()
    {
        var impatient = OtherSystem($"{KvPersistence.JournalId}.timeout = 1s");
        await Write("a", 1, 1);
        await Replay("a", system: impatient);
        for (var node = 0; node < 3; node++) Cluster.Freeze(node);
        var health = PluginsOf(impatient).CheckJournalHealthAsync(KvPersistence.JournalId);
        var failure = Assert.IsType<WriteMessageFailure>(Assert.Single(await Send(impatient, Atomic("a", 2, 2))));
        Assert.Equal(WriteStatus.Unknown, Assert.IsType<KvException>(failure.Cause).Status);
        Assert.Equal(PersistenceHealthStatus.Unhealthy, (await health).Status);

        await Cluster.HealAsync();
        var (_, highest) = await Replay("a");
        await Write("a", highest + 1, "next");
        Assert.Equal(highest + 1, (await Replay("a")).Events.Count);
    }

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
