using Akka.Actor;
using Akka.Persistence;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Persistence.Tests;

/// <summary>An actor can change nothing once another actor system has recovered its id, or its journal is replaced.</summary>
[Collection(nameof(SharedCluster))]
public sealed class StaleActorSpec(SharedCluster shared) : PluginSpec(shared.Nodes)
{
    private const string Id = "a";

    [Fact]
    public async Task A_stale_actor_can_neither_delete_nor_save()
    {
        await Write(Id, 1, "one", "two");
        await Ask<SaveSnapshotSuccess>(Sys, Save(1));
        var successor = OtherSystem();
        await Replay(Id, system: successor);

        PluginsOf(Sys).JournalFor("").Tell(new DeleteMessagesTo(Id, 2, TestActor));
        await ExpectMsgAsync<DeleteMessagesFailure>();
        await Ask<SaveSnapshotFailure>(Sys, Save(2));
        await Ask<DeleteSnapshotsFailure>(Sys, new DeleteSnapshots(Id, SnapshotSelectionCriteria.Latest));

        Assert.Equal(2, (await Replay(Id, system: successor)).Events.Count);
        Assert.Equal(1, await Load(successor));
        await Ask<SaveSnapshotSuccess>(successor, Save(2));
    }

    [Fact]
    public async Task A_recovery_fails_if_a_newer_snapshot_has_replaced_the_events_after_its_own()
    {
        await Write(Id, 1, "one", "two", "three");
        await Ask<SaveSnapshotSuccess>(Sys, Save(1));
        var successor = OtherSystem();
        Assert.Equal(1, await Load(successor));

        await Ask<SaveSnapshotSuccess>(Sys, Save(2));
        await Delete(Id, 2);

        await Assert.ThrowsAsync<KvException>(() => Replay(Id, from: 2, system: successor));
        Assert.Equal(2, await Load(successor));
        Assert.Equal("three", Assert.Single((await Replay(Id, from: 3, system: successor)).Events).Payload);
    }

    [Fact]
    public async Task A_recovery_skips_events_that_were_deleted_without_a_snapshot()
    {
        await Write(Id, 1, "one", "two");
        await Delete(Id, 1);
        Assert.Null(await Load(Sys));
        Assert.Equal("two", Assert.Single((await Replay(Id)).Events).Payload);
    }

    [Fact]
    public async Task An_actor_that_knows_an_emptied_journal_changes_nothing_until_it_recovers()
    {
        await Write(Id, 1, "one", "two");
        (await Cluster.Client.EmptyBucketAsync(BucketName.Create(Bucket))).EnsureDone();

        // The first failure makes the plugins open the new journal.
        await Ask<SaveSnapshotFailure>(Sys, Save(2));
        await Ask<SaveSnapshotFailure>(Sys, Save(2));
        await Ask<DeleteSnapshotsFailure>(Sys, new DeleteSnapshots(Id, SnapshotSelectionCriteria.Latest));
        var write = Assert.IsType<WriteMessageFailure>(Assert.Single(await Send(Sys, Atomic(Id, 3, "three"))));
        PluginsOf(Sys).JournalFor("").Tell(new DeleteMessagesTo(Id, 2, TestActor));
        await ExpectMsgAsync<DeleteMessagesFailure>();

        Assert.Contains("must recover again", write.Cause.Message, StringComparison.Ordinal);
        Assert.Null(await Load(Sys));
        Assert.Equal(0, (await Replay(Id)).Highest);
        await Write(Id, 1, "new");
        await Ask<SaveSnapshotSuccess>(Sys, Save(1));
    }

    [Fact]
    public async Task A_recovery_fails_if_the_journal_is_emptied_after_it_has_loaded_its_snapshot()
    {
        await Write(Id, 1, "one");
        await Ask<SaveSnapshotSuccess>(Sys, Save(1));
        Assert.Equal(1, await Load(Sys));
        (await Cluster.Client.EmptyBucketAsync(BucketName.Create(Bucket))).EnsureDone();
        await Assert.ThrowsAsync<KvException>(() => Replay("the first to notice"));

        var problem = await Assert.ThrowsAsync<KvException>(() => Replay(Id, from: 2));

        Assert.Contains("emptied or restored", problem.Message, StringComparison.Ordinal);
        Assert.Null(await Load(Sys));
        Assert.Equal(0, (await Replay(Id)).Highest);
    }

    private static SaveSnapshot Save(long number) => new(new SnapshotMetadata(Id, number, DateTime.UnixEpoch), $"s{number}");

    private async Task<T> Ask<T>(ActorSystem system, object request) =>
        Assert.IsType<T>(await PluginsOf(system).SnapshotStoreFor("").Ask(request, RemainingOrDefault));

    private async Task<long?> Load(ActorSystem system) =>
        (await Ask<LoadSnapshotResult>(system, new LoadSnapshot(Id, SnapshotSelectionCriteria.Latest, long.MaxValue)))
            .Snapshot?.Metadata.SequenceNr;
}
