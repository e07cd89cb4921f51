using KvStore.Core.Tests.Checking;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// Checks strong keys with the general checker, under message loss, duplication and reordering and the replacement of an
/// acceptor.
/// </summary>
public sealed class RegisterLinearizabilitySpec
{
    [Fact]
    public void Every_history_of_a_strong_key_is_linearizable()
    {
        var calls = 0;
        var runs = Seeds.Run(0, 500, fresh: 5_000, seed =>
        {
            var world = Run(seed);
            calls += world.History.Count(call => !call.IsUnknown);
            Assert.True(Verdict(world) == LinearizabilityVerdict.Linearizable);
        });

        Assert.True(calls > runs * 15, $"only {calls} operations came to an end");
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("PromiseForgotten")]
    [InlineData("AcceptedValueIgnored")]
    [InlineData("RequestIdForgotten")]
    [InlineData("OneElectorateWhileMoving")]
    [InlineData("ReadNewBeforeReaffirmed")]
    public void A_planted_bug_is_caught(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        var caught = Enumerable.Range(0, 10_000).Any(seed => Verdict(Run(seed)) == LinearizabilityVerdict.Violation);
        Assert.True(caught, $"{bug} went unnoticed");
    }

    private static RegisterWorld Run(int seed)
    {
        var world = new RegisterWorld(seed);
        world.Run();
        return world;
    }

    private static LinearizabilityVerdict Verdict(RegisterWorld world) => WglChecker.Check(world.History);
}
