using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Hints;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>
/// Refills a node from the other sites, and then again without the delay between them. Processing takes almost no virtual time,
/// so the round trips weigh more than on real machines.
/// </summary>
[Trait("Run", "Release")]
public sealed class RefillSpec(ITestOutputHelper output)
{
    /// <summary>The simulator's tiny memtables would spend the run on compactions.</summary>
    private const string Settings = "kv-store.storage { memtable-bytes = 8 MiB, cache-bytes = 16 MiB }";

    /// <summary>Nothing else limits an idle refill, which would take no virtual time at all without the delay.</summary>
    private const long Bandwidth = 32 << 20;

    /// <summary>
    /// A ring change takes about twenty round trips at any size, so only a longer transfer shows its rate. More data than these
    /// tests have would not fit into the simulator's memory.
    /// </summary>
    private const long LowBandwidth = 8 << 20;

    private World _world = null!;
    private SiteCluster _sites = null!;
    private long _bandwidth = Bandwidth;

    private SimulatedCluster Nodes => _sites.Nodes;

    private int[] Running => [.. Enumerable.Range(0, Nodes.Count).Where(node => Nodes.Ring(node) is not null)];

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void The_farthest_node_is_replaced_at_half_the_rate_or_more(string bucket) =>
        Compare("abc", "c", Replace, () => FillAllPartitions(bucket));

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("abc", RedisCluster.Default)]
    [InlineData("abc", RedisCluster.Strong)]
    [InlineData("aabbcc", RedisCluster.Default)]
    [InlineData("aabbcc", RedisCluster.Strong)]
    public void A_node_in_any_site_is_replaced_at_half_the_rate_or_more(string layout, string bucket) =>
        Compare(layout, "abc", Replace, () => FillAllPartitions(bucket));

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void One_large_partition_moves_at_half_the_rate_or_more(string bucket) =>
        Compare("abc", "c", Replace, () => Write(bucket, "{tag}", keys: 3072, bytes: 16_000));

    /// <summary>The share of background work decides the time, so the compared refills must start with the same one.</summary>
    [Theory]
    [Trait("Run", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_is_replaced_under_load_at_half_the_rate_or_more(bool hasFullShare)
    {
        SiteLoad load = null!;
        Compare("abc", "ac", hasFullShare ? ReplaceUnderLoad : ReplaceAsLoadBegins, async () =>
        {
            await FillAllPartitions(RedisCluster.Default);
            await (load = new SiteLoad(_world, Nodes)).Prepare();
        });

        async Task<TimeSpan> ReplaceUnderLoad(int node)
        {
            var replaced = Replace(node, () => Running.Min(source => Nodes.Node(source)!.Disk.Pace.Share) >= 1);
            await load.Run(perSecond: 200, replaced, Running);
            return await replaced;
        }

        // A new load resets the share to its minimum.
        async Task<TimeSpan> ReplaceAsLoadBegins(int node)
        {
            var commits = new TaskCompletionSource();
            var replaced = Replace(node, commits.TrySetResult);
            var sources = Running;
            await commits.Task;
            await load.Run(perSecond: 200, replaced, sources);
            return await replaced;
        }
    }

    [Fact]
    public void Anti_entropy_refills_a_large_partition_at_half_the_rate_or_more() => RefillOnePartition(valueBytes: 100);

    [Fact]
    public void Anti_entropy_refills_a_partition_over_a_slow_link_at_half_the_rate_or_more()
    {
        _bandwidth = LowBandwidth;
        RefillOnePartition(valueBytes: 2000);
    }

    private void RefillOnePartition(int valueBytes)
    {
        const int Keys = 8192;
        Compare("abc", "c", Heal, () => Write(RedisCluster.Default, "{tag}", Keys, valueBytes));

        async Task<TimeSpan> Heal(int node)
        {
            await Empty(node);
            var partition = Nodes.Ring(0)!.PartitionOf(SingleAttempts.KeyOf("{tag}", Core.Identity.BucketName.Default));
            Nodes.System(0).ActorSelection("/user/kv/anti-entropy").Tell(new AntiEntropyActor.CompareNow(partition));
            await TimeUntil(() => Nodes.Node(node)!.Disk.Keys[partition.Value] > 0);
            return await TimeUntil(() => Nodes.Node(node)!.Disk.Keys[partition.Value] == Keys);
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Anti_entropy_refills_an_emptied_node_at_half_the_rate_or_more()
    {
        const int Keys = 32_768;
        Compare("abc", "c", Heal, () => Write(RedisCluster.Default, "key", Keys, bytes: 100));

        async Task<TimeSpan> Heal(int node)
        {
            await Empty(node);
            return await TimeUntil(() => Nodes.Node(node)!.Disk is var disk && disk.Keys.Sum() == Keys
                && !disk.Incomplete.Contains(true));
        }
    }

    [Fact]
    public void Hints_reach_the_farthest_node_at_half_the_rate_or_more() => Compare("abc", "c", async node =>
    {
        const int Keys = 16_384;
        await Nodes.Stop(node);
        await Write(RedisCluster.Default, $"{_world.Now.Ticks}:", Keys, bytes: 100);
        Assert.Equal(Keys, await Hints());
        await Nodes.Start(node);
        while (await Hints() == Keys) await _world.Delay(TimeSpan.FromMilliseconds(10));
        var began = _world.Now;
        while (await Hints() > 0) await _world.Delay(TimeSpan.FromMilliseconds(10));
        return _world.Now - began;
    });

    /// <summary>Refills a node of each of the lost sites with delay, and then one of the last without.</summary>
    private void Compare(string layout, string lost, Func<int, Task<TimeSpan>> refill, Func<Task>? prepare = null) =>
        SiteScript.Run(layout, settings: Settings, script: async (world, sites) =>
        {
            _world = world;
            _sites = sites;
            if (prepare is not null) await prepare();
            foreach (var node in Running) Nodes.Machine(node).Bandwidth = _bandwidth;
            var times = new List<double>();
            foreach (var site in lost) times.Add(await Seconds(site));
            sites.SetDistances(TimeSpan.Zero, TimeSpan.Zero);
            var undelayed = await Seconds(lost[^1]);
            output.WriteLine($"{lost}: {string.Join(", ", times.Select(time => $"{time:F2}"))} s; no delay: {undelayed:F2} s");
            // The last ring is still being stored, and Akka.NET's real timer for that write would keep the whole world alive.
            await world.Delay(TimeSpan.FromSeconds(1));
            Assert.InRange(times.Max(), 0, 2 * undelayed);

            async Task<double> Seconds(char site)
            {
                await world.Delay(TimeSpan.FromSeconds(3));
                return (await refill(sites.In($"{site}").Intersect(Running).First())).TotalSeconds;
            }
        });

    private Task FillAllPartitions(string bucket)
    {
        _bandwidth = LowBandwidth;
        return Write(bucket, "key", keys: 2048, bytes: 16_000);
    }

    /// <summary>Images are compressed, so they would need none of the bandwidth for values that repeat.</summary>
    private static string ValueOf(int key, int length)
    {
        var bytes = new byte[length * 3 / 4];
        new Random(key).NextBytes(bytes);
        return Convert.ToBase64String(bytes);
    }

    private async Task Write(string bucket, string prefix, int keys, int bytes)
    {
        var connection = await _sites.Redis.Connect(0, bucket);
        foreach (var some in Enumerable.Range(0, keys).Chunk(256))
        {
            connection.Send(some.Select(key => $"SET {prefix}{key} {ValueOf(key, bytes)}"));
            Assert.All(await connection.Receive(some.Length), reply => Assert.Equal(RequestResult.Done, reply.Result));
        }
        await _world.Delay(TimeSpan.FromSeconds(1));
    }

    private Task<TimeSpan> Replace(int node) => Replace(node, () => true);

    /// <summary>Returns the time from the commit until the ring has settled.</summary>
    private async Task<TimeSpan> Replace(int node, Func<bool> mayCommit)
    {
        var lost = Nodes.Node(node)!.Settings.Id;
        Nodes.Crash(node, CrashKind.Reset);
        Nodes.Wipe(node);
        var via = Running[0];
        var owner = Nodes.Node(via)!.RingOwner;
        var ring = Nodes.Ring(via)!;
        var seed = ring.Member(Nodes.Node(via)!.Settings.Id)!.Address;
        var added = Nodes.Add($"kv-store.cluster.seeds = [\"{seed}\"]", site: ring.SiteOf(lost));
        Nodes.Machine(added).Bandwidth = _bandwidth;
        await _world.Delay(TimeSpan.FromSeconds(8));
        await TimeUntil(mayCommit);
        var status = await owner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        var joining = Assert.IsType<RingChange.Join>(Assert.Single(status.Staged)).Member.Id;
        await owner.Ask(new RingCommands.StageReplace(lost, joining), Timeout.InfiniteTimeSpan);
        await Nodes.CommitStaged(via, next => next.Contains(joining));
        return await TimeUntil(() => !Nodes.Ring(via)!.IsChanging);
    }

    private async Task Empty(int node)
    {
        await Nodes.Stop(node);
        Nodes.Empty(node);
        await Nodes.Start(node);
        await Nodes.Connected();
    }

    private async Task<long> Hints() => (await Nodes.System(0).ActorSelection("/user/kv/hints")
        .Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan)).Hints;

    private async Task<TimeSpan> TimeUntil(Func<bool> isDone)
    {
        var began = _world.Now;
        while (!isDone()) await _world.Delay(TimeSpan.FromMilliseconds(10));
        return _world.Now - began;
    }
}
