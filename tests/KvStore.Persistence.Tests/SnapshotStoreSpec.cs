using Akka.Actor;
using Akka.Persistence;

namespace KvStore.Persistence.Tests;

/// <summary>The contract of SnapshotStore.</summary>
[Collection(nameof(SharedCluster))]
public sealed class SnapshotStoreSpec(SharedCluster shared) : PluginSpec(shared.Nodes, Note.Settings)
{
    private static readonly DateTime Start = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private IActorRef Store => PluginsOf(Sys).SnapshotStoreFor("");

    [Fact]
    public async Task The_newest_snapshot_that_matches_is_loaded()
    {
        await SaveFive();
        (SnapshotSelectionCriteria Criteria, long To, long? Expected)[] cases =
        [
            (SnapshotSelectionCriteria.Latest, long.MaxValue, 5), (SnapshotSelectionCriteria.Latest, 3, 3),
            (new(3), long.MaxValue, 3),
            (new(4, At(2)), 9, 2), (new(9, At(2).AddTicks(-1)), 9, 1), (new(2, At(9), minSequenceNr: 3), 9, null),
            (new(2, At(9), 0, minTimestamp: At(3)), 9, null), (new(0), 9, null), (new(-1), 9, null),
            (SnapshotSelectionCriteria.None, 9, null),
        ];
        foreach (var (criteria, to, expected) in cases)
            Assert.Equal(expected is { } n ? new SelectedSnapshot(Of(n), $"s{n}") : null, await Load(criteria, to));
        Assert.Null(await Load(SnapshotSelectionCriteria.Latest, id: "unknown"));
    }

    [Fact]
    public async Task One_snapshot_is_deleted_unless_it_is_newer_than_the_given_time()
    {
        await SaveFive();
        SnapshotMetadata[] deleted =
            [new("a", 5, DateTime.MinValue), Of(4), new("a", 3, At(3).AddTicks(-1)), new("a", 2, At(9)), Of(7)];
        foreach (var metadata in deleted) await Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(metadata));
        Assert.Equal([3, 1], await Stored());
    }

    [Fact]
    public async Task Snapshots_are_deleted_within_all_four_bounds()
    {
        await SaveFive();
        await Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", new(4, At(4).AddTicks(-1), minSequenceNr: 3)));
        await Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", new(2, At(9), 0, minTimestamp: At(2))));
        Assert.Equal([5, 4, 1], await Stored());
    }

    [Fact]
    public async Task Of_concurrent_saves_with_one_number_the_last_wins()
    {
        await Task.WhenAll(Enumerable.Range(0, 6).Select(i => Save(Of(0), i % 2 == 0 ? new byte[1_500_000] : i)));
        Assert.Equal(5, (await Load(SnapshotSelectionCriteria.Latest))!.Snapshot);
    }

    [Fact]
    [Trait("Run", "Release")]
    public Task A_snapshot_larger_than_a_frame_comes_back_unchanged() => A_snapshot_of_any_serializer_comes_back_unchanged(30);

    [Theory]
    [InlineData(3)]
    public async Task A_snapshot_of_any_serializer_comes_back_unchanged(int mebibytes)
    {
        var large = new byte[mebibytes << 20];
        new Random(1).NextBytes(large);
        await Save(Of(1), large);
        var whole = (byte[])(await Load(SnapshotSelectionCriteria.Latest))!.Snapshot;
        Assert.True(large.AsSpan().SequenceEqual(whole));
        (object, object)[] cases = [(new Note("n"), new Note("n v2")), (new WithActor(TestActor), new WithActor(TestActor))];
        foreach (var (saved, loaded) in cases)
        {
            await Save(Of(2), saved);
            Assert.Equal(loaded, (await Load(SnapshotSelectionCriteria.Latest))!.Snapshot);
        }
    }

    /// <summary>The same time stands for a save that was stored, but whose reply was lost.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_failed_save_does_not_delete_the_snapshot_with_its_sequence_number(int time)
    {
        await Save(Of(1), "kept");
        await Ask<SaveSnapshotFailure>(new SaveSnapshot(new SnapshotMetadata("a", 1, At(time)), new Note("bad")));
        Assert.Equal([1], await Stored());
    }

    /// <summary>The circuit breaker sends this message if it rejects a save, or stops waiting for it.</summary>
    [Fact]
    public async Task A_save_that_fails_in_the_circuit_breaker_deletes_nothing()
    {
        await Save(Of(1), "kept");
        await Ask<SaveSnapshotFailure>(new SaveSnapshotFailure(new SnapshotMetadata("a", 1, At(2)), new TimeoutException()));
        Assert.Equal([1], await Stored());
    }

    private static DateTime At(long second) => Start.AddSeconds(second);

    private static SnapshotMetadata Of(long number) => new("a", number, At(number));

    private async Task<T> Ask<T>(object request) => Assert.IsType<T>(await Store.Ask(request, RemainingOrDefault));

    private async Task Save(SnapshotMetadata metadata, object snapshot) =>
        Assert.Equal(metadata, (await Ask<SaveSnapshotSuccess>(new SaveSnapshot(metadata, snapshot))).Metadata);

    private Task SaveFive() => Task.WhenAll(Enumerable.Range(1, 5).Select(number => Save(Of(number), $"s{number}")));

    private async Task<SelectedSnapshot?> Load(SnapshotSelectionCriteria criteria, long to = long.MaxValue, string id = "a") =>
        (await Ask<LoadSnapshotResult>(new LoadSnapshot(id, criteria, to))).Snapshot;

    private async Task<List<long>> Stored()
    {
        var numbers = new List<long>();
        while (await Load(SnapshotSelectionCriteria.Latest, numbers.LastOrDefault(99) - 1) is { } found)
            numbers.Add(found.Metadata.SequenceNr);
        return numbers;
    }
}
