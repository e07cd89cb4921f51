using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// A primary adopts the dots that a fallback minted before the fallback drops them, so that their tombstones can be reaped.
/// </summary>
public sealed class RetirementSpec
{
    private const int Keys = 12;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);

    private ulong _requests;

    public static TheoryData<int> Seeds => [1, .. LongForm.Seeds(LongForm.IsOn ? 2 : 0)];

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Seeds))]
    public void A_tombstone_that_names_a_fallback_is_reaped(int seed)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "retirement") with { ReplayLine = LongForm.Replay });
        var cluster = new SimulatedCluster(world, nodes: 5, "kv-store.anti-entropy { interval = 8s, reap-interval = 6s }");
        var reaped = 0L;
        var tombstones = 0L;
        var kept = 0L;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await world.Delay(TimeSpan.FromSeconds(5));
            cluster.Split([0, 1]);
            await world.Delay(TimeSpan.FromSeconds(10));
            var minted = 0;
            for (var key = 0; key < Keys; key++) minted += await Write(cluster, node: 0, key, $"v{key}", isDelete: false);
            Assert.True(minted > 0, "no fallback coordinated a write");
            cluster.HealAll();
            await world.Delay(TimeSpan.FromSeconds(60));
            for (var key = 0; key < Keys; key++) await Write(cluster, node: 2, key, "", isDelete: true);
            await world.Delay(TimeSpan.FromSeconds(120));
            for (var node = 0; node < cluster.Count; node++)
            {
                var status = await cluster.Node(node)!.AntiEntropy.Ask<AntiEntropyStatus>(
                    AntiEntropyActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
                reaped += status.Reaped;
                tombstones += status.Tombstones;
                kept += StoredObjects.KeysOn(cluster.Node(node)!);
            }
        });
        Assert.Equal((0, 0), (tombstones, kept));
        Assert.True(reaped >= Keys);
    }

    /// <summary>Returns 1 if the write's dot was minted by a node that is not a primary.</summary>
    private async Task<int> Write(SimulatedCluster cluster, int node, int number, string value, bool isDelete)
    {
        var key = new BucketKey(BucketName.Default, Key.Of($"k{number}"));
        ReadOnlyMemory<byte>? bytes = null;
        if (!isDelete) bytes = Encoding.UTF8.GetBytes(value);
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), key, bytes, Budget);
        var answer = await cluster.Coordinator(node)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
        var done = Assert.IsType<ClientProtocol.PutDone>(answer);
        Assert.Equal(RequestResult.Done, done.Result);
        return cluster.Ring(node)!.PreferenceList(key, 3).IsPrimary(done.Dot!.Value.Incarnation.Node) ? 0 : 1;
    }
}
