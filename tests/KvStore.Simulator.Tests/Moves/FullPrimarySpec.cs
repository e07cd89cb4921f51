using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;

namespace KvStore.Simulator.Tests.Moves;

/// <summary>A primary with a full disk keeps its reserve, and holds up neither a move nor the healing of another node.</summary>
public sealed class FullPrimarySpec : MovingPartitionTests
{
    private const string SmallReserve = "kv-store.storage.reserve-bytes = 4 MiB";
    private const int FirstMissed = 1_000, Missed = 20;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);

    private ulong _sessions;

    [Fact]
    public void Exchanges_bring_a_full_disk_no_values_until_it_has_space() => Run(async () =>
    {
        await FillAndMissWrites(Departing);

        await Repair();
        Assert.Empty(MissedKeysOn(Departing));
        await Delete(0);
        await World.Delay(TimeSpan.FromSeconds(1));
        Assert.True(StateOn(Departing, KeyOf(0)).IsDeadAt(0));

        Cluster.Files(Departing).CapacityBytes = long.MaxValue;
        while (MissedKeysOn(Departing).Count < Missed) await Repair();
    }, SmallReserve);

    [Fact]
    public void A_fill_stores_nothing_on_its_source() => Run(async () =>
    {
        await SetFields(key: -1, "old");
        await FillAndMissWrites(Departing);
        await SetFields(key: -1, "new");
        await SetFields(key: -2, "new");

        // With this hint, the receiver takes no image, and keeps the copies that it has for the source.
        await StoreOn(Receiver, KeyOf(-3), counter: 1, fallbackFor: Departing);
        await BeginLeave();
        var before = StatesOn(Departing);
        while (Ring.PhaseOf(Partition) < MovePhase.WriteBothReadOld) await World.Delay(Poll);
        await SetFields(key: -1, "newer");
        while (Ring.PhaseOf(Partition) == MovePhase.WriteBothReadOld) await World.Delay(Poll);

        Assert.Equal(before, StatesOn(Departing));
        Assert.False(StateOn(Receiver, KeyOf(-3)).IsEmpty);
        while (Ring.IsChanging) await World.Delay(Poll);
    }, SmallReserve);

    [Fact]
    public void A_damaged_primary_becomes_complete_beside_a_full_one() => Run(async () =>
    {
        await FillAndMissWrites(Departing);
        await Cluster.Stop(Staying[1]);
        Cluster.DamageLargestTable(Staying[1]);
        await Cluster.Start(Staying[1]);
        var damaged = Cluster.Node(Staying[1])!;
        damaged.Repairs.Start();

        await Until(() => damaged.IncompletePartitions > 0);
        while (damaged.IncompletePartitions > 0) await World.Delay(Poll);

        Assert.Equal(StatesOn(Staying[0]), StatesOn(Staying[1]));
        Assert.Empty(MissedKeysOn(Departing));
    }, SmallReserve);

    private async Task FillAndMissWrites(int node)
    {
        var files = Cluster.Files(node);
        files.CapacityBytes -= files.FreeBytes("/data");
        for (var key = Keys; !Cluster.Node(node)!.Disk.IsFull; key++) await Put(key, bytes: 50_000);
        for (var key = FirstMissed; key < FirstMissed + Missed; key++) await Put(key);
    }

    private List<int> MissedKeysOn(int node) =>
        [.. Enumerable.Range(FirstMissed, Missed).Where(key => !StateOn(node, KeyOf(key)).IsEmpty)];

    private async Task Repair()
    {
        foreach (var node in Staying.Append(Departing))
            await Cluster.System(node).ActorSelection("/user/kv/anti-entropy").Ask(AntiEntropyActor.Repair.Instance, Budget);
        await World.Delay(TimeSpan.FromSeconds(10));
    }

    /// <summary>Writes a hash that is too large to be copied in one step.</summary>
    private async Task SetFields(int key, string value)
    {
        string[] fields = [.. Enumerable.Range(0, 200).SelectMany(field => new[] { $"field{field}", value.PadRight(1_500) })];
        var written = await new CommandSession(World, Cluster, ++_sessions).Send(KeyOf(key), ["HSET", NameOf(key), .. fields]);
        Assert.Equal(RequestResult.Done, written.Result);
    }
}
