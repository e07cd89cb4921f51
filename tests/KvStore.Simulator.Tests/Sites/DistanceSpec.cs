using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Distance is neither a fault nor a queue, up to the limit of a link's round trip.</summary>
[Trait("Run", "Release")]
public sealed class DistanceSpec(ITestOutputHelper output)
{
    private const int Rate = 100;

    public static IEnumerable<object[]> Sicknesses => Sickness.All.Select(sickness => new object[] { sickness.Name });

    [Fact]
    public void Sites_at_the_longest_round_trip_start_and_serve_without_a_slow_node() => Steady("abc", 400, 400);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("aabbcc", 400, 400)]
    [InlineData("aabbcc", 2, 300)]
    public void Larger_distant_sites_do_so_too(string layout, int near, int far) => Steady(layout, near, far);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("abc", "a", 150, 300)]
    [InlineData("aabbcc", "a", 150, 300)]
    [InlineData("aabbcc", "b", 150, 300)]
    [InlineData("aabc", "a", 20, 80)]
    public void The_others_serve_within_a_second_and_twelve_round_trips_of_a_cut(string layout, string site, int near, int far) =>
        Run(layout, near, far, async (world, sites) =>
        {
            var load = await Warm(world, sites);
            // Enrolling a partition in a table takes round trips that are no part of a failover. SiteTargetsSpec includes them.
            await load.FillTable();
            int[] others = [.. sites.Serving.Except(sites.In(site))];
            sites.Cut(site);
            var requests = await load.Run(Rate, world.Delay(Ms(8000)), others);
            Show(requests);
            Assert.DoesNotContain(requests, request => !request.IsDone || request.Latency > Ms(1000 + (12 * far)));
        });

    [Theory]
    [Trait("Run", "Long")]
    [MemberData(nameof(Sicknesses))]
    public void A_sick_leader_in_another_site_is_found(string name) => Run("abc", 20, 80, async (world, sites) =>
    {
        var load = await Warm(world, sites);
        var began = world.Now;
        var sick = Sickness.Named(name).Inflict(world, sites.Nodes, 0, Ms(8000));
        var running = load.Run(Rate, sick, [1, 2]);
        while (!sick.IsCompleted && !IsSlow(sites, 1, 0)) await world.Delay(Ms(10));
        var foundAfter = world.Now - began;
        output.WriteLine($"found after {foundAfter}");
        Show(await running);
        Assert.InRange(foundAfter, default, Ms(3000));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Requests_that_travel_do_not_lower_the_limit_in_flight(int node) => Run("abc", 20, 300, async (world, sites) =>
    {
        await Warm(world, sites);
        var end = world.Delay(Ms(node == 0 ? 1000 : 4000));
        var done = 0;
        var lowest = int.MaxValue;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(client => sites.Redis.Repeat(end, "default", async connection =>
        {
            connection.Send(Enumerable.Range(0, 32).Select(key => $"SET {client}-{key}-{done} v"));
            Assert.All(await connection.Receive(32), reply => Assert.Equal(RequestResult.Done, reply.Result));
            done += 32;
            lowest = Math.Min(lowest, sites.Nodes.Node(node)!.Admission.Limit);
        }, node)));
        output.WriteLine($"{done} writes, lowest limit {lowest}");
        Assert.InRange(lowest, AdmissionLimit.Initial, int.MaxValue);
    });

    [Theory]
    [InlineData("abc", "a")]
    [InlineData("aabbcc", "a")]
    [InlineData("aabbcc", "b")]
    public void A_bucket_without_terms_serves_within_three_seconds_of_a_cut(string layout, string site) =>
        Run(layout, 20, 80, async (world, sites) =>
        {
            await sites.Redis.Create(
                new BucketChange.Create(BucketName.Create("weak"), BucketPolicy.Siblings, Quorum.Create(3, 2, 1)));
            int[] others = [.. sites.Serving.Except(sites.In(site))];
            await Task.WhenAll(Enumerable.Range(0, 200).Select(Send));
            sites.Cut(site);
            var servesBy = world.Now + Ms(3000);
            await world.Delay(Ms(2000));
            Assert.DoesNotContain(false, await Task.WhenAll(Enumerable.Range(0, 100).Select(Send)));
            output.WriteLine($"served {servesBy - world.Now} early");
            Assert.InRange(world.Now, default, servesBy);

            async Task<bool> Send(int key)
            {
                var redis = await sites.Redis.Connect(others[key / 2 % others.Length], "weak");
                return (await redis.Ask(key % 2 == 0 ? $"SET k{key} 1" : $"INCR k{key}")).Result == RequestResult.Done;
            }
        });

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    private static bool IsSlow(SiteCluster sites, int judge, int node) =>
        sites.Nodes.Node(judge)!.SlowReasonOf(sites.Nodes.Id(node)) != SlowReason.None;

    private static async Task<SiteLoad> Warm(World world, SiteCluster sites)
    {
        var load = new SiteLoad(world, sites.Nodes);
        await load.Prepare();
        await load.Run(2 * Rate, world.Delay(Ms(8000)));
        return load;
    }

    private static void Run(string layout, int near, int far, Func<World, SiteCluster, Task> script)
    {
        using var world = new World(new SimulationOptions { Seed = 1 });
        var sites = new SiteCluster(world, layout);
        sites.SetDistances(Ms(near), Ms(far), jitter: Ms(near / 20));
        world.Run(() => ClusterSimulation.Bounded(world, sites.Nodes, TimeSpan.FromMinutes(5), isSound: true, async () =>
        {
            await sites.Redis.Start();
            await script(world, sites);
        }));
    }

    private void Steady(string layout, int near, int far) => Run(layout, near, far, async (world, sites) =>
    {
        var load = new SiteLoad(world, sites.Nodes);
        await load.Prepare();
        var running = load.Run(Rate, world.Delay(Ms(25_000)));
        for (; !running.IsCompleted; await world.Delay(Ms(500)))
            Assert.DoesNotContain(sites.Serving, judge => sites.Serving.Any(node => IsSlow(sites, judge, node)));
        Show(await running);
        Assert.DoesNotContain(await running, request => !request.IsDone);
        Assert.InRange(
            sites.Serving.Sum(node => sites.Nodes.Node(node)!.Requests.Elections), 1, sites.Nodes.Ring(0)!.PartitionCount);
    });

    private void Show(SiteRequest[] requests)
    {
        foreach (var kind in requests.GroupBy(request => request.Kind))
        {
            var times = kind.Select(request => (int)request.Latency.TotalMilliseconds).Order().ToList();
            output.WriteLine(
                $"{kind.Key}: p50 {times[times.Count / 2]} ms, slowest {times[^1]} ms, {kind.Count(one => !one.IsDone)} failed");
        }
    }
}
