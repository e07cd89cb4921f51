namespace KvStore.Core.Tests.Elections;

public sealed class ElectionModelSpec
{
    [Fact]
    public void No_term_is_won_twice_despite_restarts_lost_messages_and_changing_views()
    {
        var terms = 0;
        Seeds.Run(1, 100, fresh: 1_000, seed =>
        {
            var world = new ElectionWorld(seed);
            world.Run(seconds: 10, hasFaults: true);
            Assert.True(world.Won.Distinct().Count() == world.Won.Count, "a term was won twice");
            terms += world.Won.Count;
        });
        Assert.True(terms > 500, $"only {terms} terms were won");
    }

    [Fact]
    public void Once_the_views_are_stable_elections_stop_and_every_call_is_served_however_the_views_differ()
    {
        List<string> failures = [];
        Seeds.Run(1, 500, fresh: 5_000, Check);
        // In these, two nodes promise each other's terms, and then their link fails.
        Check(70022888);
        Check(70023967);
        Assert.True(failures.Count == 0, string.Join('\n', failures));

        void Check(int seed)
        {
            var world = new ElectionWorld(seed);
            world.Run(seconds: 1, hasFaults: true);
            world.Run(seconds: 4, hasFaults: false);
            var terms = world.Won.Count;
            world.Run(seconds: 2, hasFaults: false);
            if (world.Won.Count > terms) failures.Add($"seed {seed}: elections continue; {world}");
            failures.AddRange(world.Unserved.Distinct().Select(node => $"seed {seed}: node {node.Low} is not served; {world}"));
        }
    }
}
