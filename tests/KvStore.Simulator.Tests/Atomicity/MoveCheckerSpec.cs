using KvStore.Core.Calls;
using KvStore.Simulator.Atomicity;

namespace KvStore.Simulator.Tests.Atomicity;

public sealed class MoveCheckerSpec
{
    /// <summary>The source had x, y and z, and the move of x was acknowledged.</summary>
    [Theory]
    [InlineData("yz", "x", false, null)]
    [InlineData("yz", "x", true, null)]
    [InlineData("z", "xy", true, null)]
    [InlineData("z", "xy", false, "misplaced")]
    [InlineData("", "xyz", true, "misplaced")]
    [InlineData("xyz", "", true, "misplaced")]
    [InlineData("yz", "xy", true, "doubled")]
    [InlineData("z", "x", true, "lost")]
    [InlineData("yz", "xw", true, "invented")]
    public void A_move_with_an_unknown_outcome_explains_only_one_whole_move(
        string source, string target, bool hasUnknownMove, string? violation)
    {
        var checker = new MoveChecker();
        foreach (var element in Elements("xyz")) checker.OnAdded("source", element, RequestResult.Done);
        checker.OnMoved("source", "target", "x");
        if (hasUnknownMove) checker.OnUnknownMove("source", "target");

        var found = checker.Check(
            new Dictionary<string, string[]> { ["source"] = Elements(source), ["target"] = Elements(target) });
        Assert.Equal(violation, found is [var first, ..] ? first.Split(':')[0] : null);
    }

    private static string[] Elements(string letters) => [.. letters.Select(letter => $"{letter}")];
}
