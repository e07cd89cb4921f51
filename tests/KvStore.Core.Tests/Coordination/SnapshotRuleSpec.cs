using KvStore.Core.Coordination;

namespace KvStore.Core.Tests.Coordination;

public sealed class SnapshotRuleSpec
{
    private const int Keys = 3, Rounds = 3;

    /// <summary>Writes and the reads of three rounds interleave at random. A key's stamp is the number of its writes.</summary>
    [Fact]
    public void An_accepted_result_is_a_state_that_all_keys_have_had_at_once()
    {
        var random = new Random(1);
        var accepted = 0;
        for (var run = 0; run < 5_000; run++)
        {
            List<ulong[]> history = [new ulong[Keys]];
            var rounds = Enumerable.Range(0, Rounds).Select(_ => ReadBesideWrites(history, random)).ToList();
            var holds = SnapshotRule.Holds(rounds[0], rounds[1]) || SnapshotRule.Holds(rounds[0], rounds[1], rounds[2]);
            if (!holds) continue;
            accepted++;
            Assert.Contains(history, state => state.SequenceEqual(rounds[1]));
        }

        Assert.InRange(accepted, 1_000, 4_000);
    }

    [Fact]
    public void One_key_may_change_in_every_round() => Assert.True(SnapshotRule.Holds([1, 5], [2, 5], [3, 5]));

    private static ulong[] ReadBesideWrites(List<ulong[]> history, Random random)
    {
        var stamps = new ulong[Keys];
        int[] order = [.. Enumerable.Range(0, Keys)];
        random.Shuffle(order);
        foreach (var key in order)
        {
            while (random.Next(3) == 0)
            {
                history.Add([.. history[^1]]);
                history[^1][random.Next(Keys)]++;
            }

            stamps[key] = history[^1][key];
        }

        return stamps;
    }
}
