using KvStore.Core.Tests.Checking;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// Tests strong keys on their leaders while messages are lost, duplicated and delayed, leaders crash and change, clocks differ,
/// values expire and an acceptor is replaced.
/// </summary>
public sealed class RegisterLeaderHistorySpec
{
    [Fact]
    public void Every_history_of_commands_is_linearizable()
    {
        var calls = 0;
        var runs = Seeds.Run(0, 500, fresh: 5_000, seed =>
        {
            var world = Run(seed);
            calls += world.History.Count(call => !call.IsUnknown);
            Assert.True(WglChecker.Check(world.History) == LinearizabilityVerdict.Linearizable);
        });

        Assert.True(calls > runs * 15, $"only {calls} operations came to an end");
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("BallotUsedTwice")]
    [InlineData("NextBallotNotPromised")]
    [InlineData("ExpiryNotWritten")]
    [InlineData("ReadBeforeChosen")]
    [InlineData("PromiseForgotten")]
    [InlineData("AcceptedValueIgnored")]
    [InlineData("RequestIdForgotten")]
    [InlineData("OneElectorateWhileMoving")]
    [InlineData("ReadNewBeforeReaffirmed")]
    public void A_planted_bug_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        var caught = Enumerable.Range(0, 10_000)
            .Any(seed => WglChecker.Check(Run(seed).History) == LinearizabilityVerdict.Violation);
        Assert.True(caught, $"{bug} went unnoticed");
    }

    private static RegisterWorld Run(int seed)
    {
        var world = new RegisterWorld(seed, world =>
        {
            var half = LeaderClient.MaxSkew / 2;
            LeaderNode[] leaders =
                [new(world, Rings.Node(2), half), new(world, Rings.Node(3), 0), new(world, Rings.Node(4), -half)];
            return Enumerable.Range(0, 4).Select(client => new LeaderClient(world, leaders, 20 + (ulong)client, 6));
        });
        world.Run();
        return world;
    }
}
