using KvStore.Simulator.Machines;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Worlds;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Latency, failover and stability in three sites, at default settings and 200 requests a second.</summary>
public sealed class SiteTargetsSpec(ITestOutputHelper output)
{
    private const int Rate = 200;
    private const string Three = "abc", Six = "aabbcc";
    private const string Killed = "killed", PoweredOff = "powered off", CutOff = "cut off";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static IEnumerable<object[]> Losses =>
        from layout in (string[])[Three, Six]
        from site in SiteCluster.Names
        from fault in (string[])[Killed, PoweredOff, CutOff]
        select (object[])[layout, site, fault];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(Three)]
    [InlineData(Six)]
    public void A_write_in_the_preferred_site_takes_one_round_trip_and_a_weak_read_stays_in_any_site(string layout) =>
        Run(layout, async (world, sites, load) =>
        {
            await load.FillTable();
            var missed = new List<string>();
            foreach (var site in SiteCluster.Names)
            {
                var requests = await load.Run(Rate, world.Delay(5 * Second), sites.In(site));
                Assert.DoesNotContain(requests, request => !request.IsDone);
                foreach (var kind in requests.GroupBy(request => (request.Kind, request.IsWrite)))
                {
                    var latencies = kind.Select(request => request.Latency).Order().ToList();
                    var median = latencies[latencies.Count / 2];
                    var slowest = latencies[^1];
                    var figure = $"{layout}, {kind.Key.Kind} in {site}: p50 {Show(median)}, slowest {Show(slowest)}";
                    output.WriteLine(figure);
                    if (kind.Key.IsWrite ? site == SiteCluster.A && median > 1.5 * SiteCluster.Near : slowest >= SiteCluster.Near)
                        missed.Add(figure);
                }
            }
            Assert.Empty(missed);
        });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(Three, PoweredOff)]
    [InlineData(Six, CutOff)]
    public void The_others_serve_within_three_seconds_of_losing_the_preferred_site(string layout, string fault) =>
        Lose(layout, SiteCluster.A, fault);

    [Theory]
    [Trait("Run", "Long")]
    [MemberData(nameof(Losses))]
    public void The_others_serve_within_three_seconds_of_losing_any_site(string layout, string site, string fault) =>
        Lose(layout, site, fault);

    [Fact]
    [Trait("Run", "Release")]
    public void Half_a_minute_of_jitter_causes_no_election() => Jitter(Three, 30 * Second);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(Three)]
    [InlineData(Six)]
    public void Ten_minutes_of_jitter_cause_no_election(string layout) => Jitter(layout, 600 * Second);

    private static string Show(TimeSpan time) => $"{time.TotalMilliseconds:F1} ms";

    private static long Elections(SiteCluster sites) => sites.Serving.Sum(node => sites.Nodes.Node(node)!.Requests.Elections);

    /// <summary>The first request to a partition elects its leader, so the load runs until all have one.</summary>
    private static void Run(string layout, Func<World, SiteCluster, SiteLoad, Task> script) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var load = new SiteLoad(world, sites.Nodes);
            await load.Prepare();
            await load.Run(Rate, world.Delay(10 * Second));
            while (Elections(sites) < sites.Nodes.Ring(0)!.PartitionCount) await load.Run(Rate, world.Delay(Second));
            await script(world, sites, load);
        });

    /// <summary>The outage lasts until the end of the last request that fails or takes more than a second.</summary>
    private void Lose(string layout, string site, string fault) => Run(layout, async (world, sites, load) =>
    {
        var running = load.Run(Rate, world.Delay(10 * Second));
        await world.Delay(Second);
        var lostAt = world.Now;
        var others = sites.Serving.Except(sites.In(site)).ToArray();
        if (fault == CutOff) sites.Cut(site);
        else sites.Kill(site, fault == Killed ? CrashKind.Reset : CrashKind.Silent);
        var requests = Array.FindAll(await running, request => others.Contains(request.Node));
        sites.Destroy(site);

        var last = requests.Where(request => !request.IsDone || request.Latency > Second).MaxBy(request => request.Ended);
        var outage = (last?.Ended ?? lostAt) - lostAt;
        output.WriteLine(
            $"{layout}, {site} {fault}: outage {Show(outage)}, slowest request {Show(requests.Max(one => one.Latency))}, "
            + $"{requests.Count(request => !request.IsDone)} of {requests.Length} failed");
        var violations = await load.Check(others[0]);
        Assert.True(violations.Count == 0, string.Join('\n', violations));
        Assert.True(outage <= 3 * Second, $"The site was lost at {lostAt}. {last}");
    });

    private void Jitter(string layout, TimeSpan time) => Run(layout, async (world, sites, load) =>
    {
        var before = Elections(sites);
        sites.SetDistances(SiteCluster.Near, SiteCluster.Far, jitter: TimeSpan.FromMilliseconds(20));
        var requests = await load.Run(Rate, world.Delay(time));

        output.WriteLine(
            $"{layout}, {time} of jitter: {Elections(sites) - before} elections, "
            + $"slowest of {requests.Length} requests {Show(requests.Max(request => request.Latency))}");
        Assert.Equal(before, Elections(sites));
        Assert.DoesNotContain(requests, request => !request.IsDone);
    });
}
