using KvStore.Simulator.Combined;
using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Combined;

public sealed class CoverageSpec
{
    [Fact]
    public void A_feature_meets_only_the_faults_during_which_it_has_a_request_in_flight()
    {
        using var world = new World(new SimulationOptions());
        var periods = new FaultPeriods(world);
        world.Run(async () =>
        {
            await Task.WhenAll(Request("tables"), Fault(FaultKind.Kill));
            await Fault(FaultKind.Damage);
            await Request("journals");
        });
        Assert.Equal([new(Mix.Sites, FaultKind.Kill), new("tables", FaultKind.Kill)], periods.Meetings([Mix.Sites]));

        Task Request(string feature) => RequestObserver.Run(() => periods.BeginRequest(feature), async () =>
        {
            using (RequestObserver.Begin()) await world.Delay(TimeSpan.FromSeconds(1));
        });

        async Task Fault(FaultKind kind)
        {
            using (periods.BeginFault(kind, "")) await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void Three_hundred_seeds_draw_every_pair_of_a_feature_and_a_fault()
    {
        var coverage = new Coverage();
        foreach (var mix in Enumerable.Range(1, 300).Select(seed => Mix.Draw(new SimulationRandom((ulong)seed))))
        {
            var features = mix.ClusterFeatures.Concat(mix.Features.Select(feature => feature.Name));
            coverage.Add(features.SelectMany(_ => mix.Faults, (feature, fault) => new Meeting(feature, fault)));
        }
        Assert.Contains("\n0 of ", $"{coverage}", StringComparison.Ordinal);
    }
}
