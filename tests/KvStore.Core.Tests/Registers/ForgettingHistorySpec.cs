using KvStore.Core.Identity;
using KvStore.Core.Tests.Checking;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// A key is repeatedly written, deleted and reaped, while messages are lost, duplicated and long delayed, and an acceptor is
/// replaced.
/// </summary>
public sealed class ForgettingHistorySpec
{
    [Fact]
    public void Every_history_is_linearizable_and_no_version_comes_twice()
    {
        var begunAgain = 0;
        var runs = Seeds.Run(0, 500, fresh: 5_000, seed =>
        {
            var run = Run(seed);
            Assert.True(run is { Verdict: LinearizabilityVerdict.Linearizable, RepeatsVersion: false }, $"{run}");
            begunAgain += run.BegunAgain;
        });

        Assert.True(begunAgain > runs / 5, $"only {begunAgain} puts on version 0 met a key that was forgotten");
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("ForgottenAtMajority")]
    [InlineData("NoBallotFloor")]
    public void A_planted_bug_breaks_linearizability(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(0, 10_000), seed => Run(seed).Verdict == LinearizabilityVerdict.Violation);
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("NoVersionFloor")]
    public void Without_a_version_floor_a_version_is_reused(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(0, 10_000), seed => Run(seed).RepeatsVersion);
    }

    private static (LinearizabilityVerdict Verdict, bool RepeatsVersion, int BegunAgain) Run(int seed)
    {
        var (clients, inFlight) = (new List<DeletingClient>(), new HashSet<RequestId>());
        var world = new RegisterWorld(seed, world =>
        {
            LeaderNode[] leaders = [new(world, Rings.Node(2), 0), new(world, Rings.Node(3), 0)];
            clients.AddRange([new(world, leaders, 1, inFlight), new(world, leaders, 2, inFlight)]);
            return [.. clients, new SweepingClient(world, Rings.Node(4), inFlight)];
        })
        {
            ReplacedFrom = seed % 20 * 100,
            HasEchoes = true,
        };
        world.Run();
        var versions = clients.SelectMany(client => client.Versions).ToList();
        return (WglChecker.Check(world.History), versions.Distinct().Count() < versions.Count,
            clients.Sum(client => client.BegunAgain));
    }
}
