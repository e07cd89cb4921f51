using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Simulator.Objects;

namespace KvStore.Simulator.Tests;

/// <summary>
/// The calls are sequential. Each lists what it found (? for no reply), and what it adds (+) or removes (-). A digit is a value.
/// </summary>
public sealed class ObjectCheckerSpec
{
    [Theory]
    [InlineData("+a | a +b | a b -a | b", null)]
    [InlineData("+a | ? -a | ? +b | a | b", null)]
    [InlineData("+a | a +b | b", "lost member")]
    [InlineData("+a1 | a1 +a2 | ", "lost member")]
    [InlineData("+a | a -a | a", "removed member is back")]
    [InlineData("+a1 | a1 +a2 | a1", "removed member is back")]
    [InlineData("+a | a a", "doubled member")]
    [InlineData("+a | a b", "invented member")]
    [InlineData("+a | a +b | a b | b a", "elements changed places")]
    public void Both_checkers_find_what_is_wrong(string calls, string? violation)
    {
        Assert.Equal(violation, ObjectChecker.Check(Calls(calls), TimeSpan.Zero, []).SingleOrDefault()?.Split(':')[0]);
        Assert.Equal(violation is not null, StrongObjectChecker.Check(Calls(calls)).Any());
    }

    [Theory]
    [InlineData("+a | +b | a b")]
    [InlineData("+a1 | +a2 | a1")]
    [InlineData("? +a | a | ")]
    public void A_merged_object_history_from_a_network_partition_is_not_linearizable(string calls)
    {
        Assert.Empty(ObjectChecker.Check(Calls(calls), sureFrom: TimeSpan.FromSeconds(2), []));
        Assert.Single(StrongObjectChecker.Check(Calls(calls)));
    }

    [Theory]
    [InlineData("+a | +b | b", 0)]
    [InlineData("+a | a", 1)]
    [InlineData("+a | +b | ", 1)]
    public void A_flush_removes_everything_before_it_and_nothing_after_it(string calls, int violations) =>
        Assert.Equal(
            violations,
            ObjectChecker.Check(Calls(calls), TimeSpan.Zero, [(TimeSpan.FromSeconds(0.6), TimeSpan.FromSeconds(0.7))]).Count());

    private static IEnumerable<ObjectCall> Calls(string text) => text.Split('|').Select((call, second) =>
    {
        var words = call.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .ToLookup(word => char.IsLetter(word[0]) ? ' ' : word[0], word => word.Trim('+', '-'));
        var change = new ObjectChange(call) { Adds = [.. words['+'].Select(ItemOf)], Removes = [.. words['-']] };
        return new ObjectCall(
            new BucketKey(BucketName.Default, Key.Of("k")), ObjectType.List, change, TimeSpan.FromSeconds(second),
            TimeSpan.FromSeconds(second + 0.5), words.Contains('?') ? RequestResult.Unknown : RequestResult.Done,
            words.Contains('?') ? null : [.. words[' '].Select(ItemOf)]);
    });

    private static Item ItemOf(string word) => new(word[..1], word[1..]);
}
