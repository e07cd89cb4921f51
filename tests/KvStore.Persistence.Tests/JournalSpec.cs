using Akka.Persistence;
using Akka.Persistence.Journal;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Persistence.Tests;

/// <summary>The contract of AsyncWriteJournal, and what this journal guarantees beyond it.</summary>
[Collection(nameof(SharedCluster))]
public sealed class JournalSpec(SharedCluster shared) : PluginSpec(shared.Nodes, Note.Settings)
{
    [Fact]
    public async Task A_replay_respects_both_bounds_and_the_limit()
    {
        await Send(Sys, Atomic("a", 1, 1), Atomic("a", 2, 2), Atomic("a", 3, 3, 4, 5));
        await Write("ab", 1, "another id");
        const long any = long.MaxValue;
        (long From, long To, long Max, int[] Expected)[] cases =
        [
            (0, any, any, [1, 2, 3, 4, 5]), (3, any, any, [3, 4, 5]), (1, 3, any, [1, 2, 3]), (1, any, 3, [1, 2, 3]),
            (2, 3, any, [2, 3]), (2, 5, 2, [2, 3]), (2, 2, any, [2]), (2, 4, 1, [2]), (2, 4, 0, []), (3, 2, any, []),
            (6, any, any, []),
        ];
        foreach (var (from, to, max, expected) in cases)
        {
            var (events, highest) = await Replay("a", from, to, max);
            Assert.Equal(expected.Cast<object>(), events.Select(replayed => replayed.Payload));
            Assert.Equal(5, highest);
        }
        Assert.Equal(0, (await Replay("unknown")).Highest);
    }

    [Fact]
    public async Task A_replay_of_several_pages_is_complete_and_stops_at_its_limit()
    {
        await Write("a", 1, [.. Enumerable.Range(0, 300).Select(_ => new byte[10_000])]);
        Assert.Equal(Enumerable.Range(1, 300), (await Replay("a")).Events.Select(replayed => (int)replayed.SequenceNr));
        Assert.Equal(250, (await Replay("a", max: 250)).Events.Count);
    }

    [Fact]
    public async Task An_event_keeps_its_metadata_and_passes_through_serializers_and_adapters()
    {
        var before = DateTime.UtcNow.Ticks;
        await Write("Grüße/{1}", 1, new Note("n"), new Pair("x", "y"), new WithActor(TestActor), new Tagged("t", ["tag"]));
        var (events, _) = await Replay("Grüße/{1}");
        Assert.Equal([new Note("n v2"), "x pair-1", "y", new WithActor(TestActor), "t"], events.Select(one => one.Payload));
        Assert.Equal([1, 2, 2, 3, 4], events.Select(one => one.SequenceNr));
        Assert.All(
            events, one => Assert.Equal(("Grüße/{1}", "writer", false), (one.PersistenceId, one.WriterGuid, one.IsDeleted)));
        Assert.All(events, one => Assert.InRange(one.Timestamp, before, DateTime.UtcNow.Ticks));
        Assert.Equal("pair-1", events[1].Manifest);
    }

    [Fact]
    public async Task A_delete_keeps_later_events_and_the_highest_number()
    {
        await Write("a", 1, 1, 2, 3, 4, 5);
        await Delete("a", 3);
        await Delete("a", 2);
        Assert.Equal([4, 5], (await Replay("a")).Events.Select(replayed => replayed.SequenceNr));
        await Delete("a", long.MaxValue);
        await Delete("unknown", 9);
        var (events, highest) = await Replay("a");
        Assert.Equal((0, 5), (events.Count, highest));
        await Write("a", 6, 6);
        Assert.Equal(6, Assert.Single((await Replay("a")).Events).SequenceNr);
    }

    [Fact]
    public async Task Only_the_atomic_write_that_cannot_be_stored_is_rejected_and_all_of_it()
    {
        object[] refused =
        [
            new Note("bad"), new byte[KvJournal.MaxAtomicBytes], new Tagged(1, [""]), new Tagged(1, [new string('t', 1025)]),
            new Tagged(1, Enumerable.Range(0, 65).Select(tag => $"{tag}")),
        ];
        foreach (var (i, payload) in refused.Index())
        {
            var replies = await Send(
                Sys, Atomic($"a{i}", 1, "kept"), Atomic($"a{i}", 2, "lost", payload), Atomic($"a{i}", 4, "kept"));
            Assert.Equal(
                [typeof(WriteMessageSuccess), typeof(WriteMessageRejected), typeof(WriteMessageRejected),
                    typeof(WriteMessageSuccess)],
                replies.Select(reply => reply.GetType()));
            Assert.Equal([1, 4], (await Replay($"a{i}")).Events.Select(replayed => replayed.SequenceNr));
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Writes_that_together_exceed_one_request_are_all_stored()
    {
        var replies = await Send(
            Sys, [.. Enumerable.Range(1, 3).Select(i => Atomic("a", i, new byte[KvJournal.MaxAtomicBytes - 4096]))]);
        Assert.All(replies, reply => Assert.IsType<WriteMessageSuccess>(reply));
        Assert.Equal(3, (await Replay("a")).Events.Count);
    }

    [Fact]
    public async Task A_recovery_in_another_system_fences_the_old_writer_even_before_the_new_one_has_written()
    {
        var other = OtherSystem();
        await Write("a", 1, "old");
        Assert.Equal(1, (await Replay("a", system: other)).Highest);
        var failure = Assert.IsType<WriteMessageFailure>(Assert.Single(await Send(Sys, Atomic("a", 2, "stale"))));
        Assert.Contains("This actor is stale", failure.Cause.Message, StringComparison.Ordinal);
        Assert.IsType<WriteMessageSuccess>(Assert.Single(await Send(other, Atomic("a", 2, "new"))));
        Assert.Equal(["old", "new"], (await Replay("a")).Events.Select(replayed => replayed.Payload));
    }

    [Fact]
    public async Task A_sequence_number_is_used_once_and_a_recovery_sees_the_writes_before_it()
    {
        await Write("a", 1, 1);
        var pending = Send(Sys, Atomic("a", 2, 2));
        Assert.Equal(2, (await Replay("a")).Highest);
        await pending;
        Assert.IsType<WriteMessageFailure>(Assert.Single(await Send(Sys, Atomic("a", 2, "again"))));
    }

    [Fact]
    public async Task A_persistence_id_that_cannot_be_stored_fails_with_its_limit() => Assert.Contains(
        "1 to 1024 bytes", (await Assert.ThrowsAsync<ArgumentException>(() => Replay(new string('x', 1025)))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task A_system_that_configures_no_layout_uses_the_stored_one()
    {
        var creator = OtherSystem($"{KvPersistence.JournalId}.slices = 2");
        foreach (var id in Enumerable.Range(0, 8)) await Send(creator, Atomic($"id{id}", 1, id));
        foreach (var id in Enumerable.Range(0, 8)) Assert.Single((await Replay($"id{id}")).Events);
    }

    [Theory]
    [InlineData("slices = 1")]
    [InlineData("all-events = off")]
    public async Task A_layout_that_differs_from_the_stored_one_is_refused(string setting)
    {
        await Write("a", 1, 1);
        var other = OtherSystem($"{KvPersistence.JournalId}.{setting}");

        var problem = await Assert.ThrowsAsync<KvException>(() => Replay("a", system: other));

        Assert.Contains("created with slices = 8 and all-events = on", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Emptying_the_bucket_fails_the_running_writer_and_a_recovery_starts_afresh()
    {
        await Write("a", 1, 1);
        (await Cluster.Client.EmptyBucketAsync(BucketName.Create(Bucket))).EnsureDone();
        Assert.IsType<WriteMessageFailure>(Assert.Single(await Send(Sys, Atomic("a", 2, 2))));
        Assert.Equal(0, (await Replay("a")).Highest);
    }

    [Theory]
    [InlineData("format=1 slices=4 all-events=on restoring=1/monday", "is being restored from backup monday")]
    [InlineData("format=1 slices=4 all-events=on importing=0", "kv journal import with --finish")]
    [InlineData("format=2", "does not describe a journal of this release")]
    public async Task A_journal_that_is_not_ready_is_refused(string marker, string message)
    {
        await Cluster.Client.EnsureBucketAsync(Bucket, Core.Buckets.BucketPolicy.Strong);
        await Cluster.Client.Bucket<string>(Bucket).SetAsync("akka-persistence-journal", marker);
        var impatient = OtherSystem($"{KvPersistence.JournalId}.timeout = 1s");
        var problem = await Assert.ThrowsAsync<KvException>(() => Replay("a", system: impatient));
        Assert.Contains(message, problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_does_not_create_the_journal()
    {
        var health = await PluginsOf(Sys).CheckJournalHealthAsync(KvPersistence.JournalId);
        Assert.Equal(PersistenceHealthStatus.Healthy, health.Status);
        Assert.DoesNotContain((await Cluster.Client.GetRingAsync()).Buckets.Definitions, bucket => bucket.Name.Value == Bucket);
    }
}
