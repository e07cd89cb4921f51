using Akka.Actor;
using Akka.Persistence;
using KvStore.Client;

namespace KvStore.Persistence.Tests;

/// <summary>An actor whose id another actor system has recovered can change nothing.</summary>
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

    private static SaveSnapshot Save(long number) => new(new SnapshotMetadata(Id, number, DateTime.UnixEpoch), $"s{number}");

    private async Task<T> Ask<T>(ActorSystem system, object request) =>
        Assert.IsType<T>(await PluginsOf(system).SnapshotStoreFor("").Ask(request, RemainingOrDefault));

    private async Task<long?> Load(ActorSystem system) =>
        (await Ask<LoadSnapshotResult>(system, new LoadSnapshot(Id, SnapshotSelectionCriteria.Latest, long.MaxValue)))
            .Snapshot?.Metadata.SequenceNr;
}
