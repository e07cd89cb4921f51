using KvStore.Cli.Upgrades;
using KvStore.Core.Coordination;

namespace KvStore.Cli;

public sealed class UpgradeVerdictSpec
{
    private static readonly NodeFacts Well = new(new Version(0, 10, 0), ReleaseClusterVersion: 7, "e1");
    private static readonly MemberFacts New = new("", "", "", HighestClusterVersion: 7) { Reported = Well };
    private static readonly MemberFacts Held = New with { HighestClusterVersion = 6 };
    private static readonly MemberFacts Old =
        Held with { Reported = new NodeFacts(new Version(0, 9, 0), ReleaseClusterVersion: 6, "e1") };

    [Fact]
    public void Any_problem_on_one_node_means_that_no_node_may_be_stopped()
    {
        (string Kind, NodeFacts Reported)[] troubles =
        [
            ("unheard", Well with { IsReady = false }), ("unreachable", Well with { Misses = ["1"] }),
            ("ring", Well with { IsRingChanging = true }), ("ring", Well with { Epoch = "e2" }),
            ("ring", Well with { IsMigrating = true }),
            ("transfers", Well with { Transfers = 1 }), ("incomplete", Well with { IncompletePartitions = 1 }),
            ("hints", Well with { Hints = 1 }), ("disk_full", Well with { IsDiskFull = true }),
            ("damage", Well with { IsDamaged = true }),
            ("damage", Well with { Problems = [new("abstaining", "", "has lost its votes", "Run kv repair.")] }),
            ("incomplete", Well with { Problems = [new("incomplete", "", "is catching up", "Wait.")] }),
            ("incomplete", Well with { ProblemsOfOthers = [new("incomplete", "1", "is catching up", "Wait.")] }),
            ("damage", Well with { ProblemsOfOthers = [new("damaged", "1", "has damaged data", "Run kv repair.")] }),
        ];
        Assert.All(troubles, trouble =>
        {
            MemberFacts[] members = [New, New, New with { Reported = trouble.Reported }];
            Assert.Equal(trouble.Kind, Assert.Single(Of(7, members).Obstacles).Kind);
            Assert.StartsWith("stop no node", Of(7, members).Next, StringComparison.Ordinal);
            Assert.Equal(trouble.Kind == "damage", Of(7, members, acceptsRisk: true).IsReady);
        });
    }

    [Fact]
    public void The_verdict_names_the_next_node_and_warns_about_rollback_before_the_last()
    {
        Assert.Equal("stop node 1, update it, start it, and check again.", Of(6, [Old, Old, Old]).Next);
        Assert.Equal("stop node 3, update it, start it, and check again.", Of(6, [Held, New, Old]).Next);
        Assert.EndsWith(
            "unless you start it with kv-store.node.max-cluster-version = 6.", Of(6, [New, New, Old]).Next,
            StringComparison.Ordinal);
        Assert.StartsWith("to finish, restart node 3 without", Of(6, [New, New, Held]).Next, StringComparison.Ordinal);
        Assert.StartsWith("nothing.", Of(7, [New, New, New]).Next, StringComparison.Ordinal);
    }

    [Fact]
    public void Rollback_is_possible_while_a_node_keeps_the_cluster_version_down()
    {
        Assert.All([Old, Held, New with { Reported = null, Silence = "is away" }], last =>
            Assert.True(Of(6, [New, New, last]).CanRollBack));
        Assert.True(Of(6, [New, New, New]) is { CanRollBack: false, Obstacles: [{ Kind: "level" }] });
        Assert.True(Of(7, [New, New, New]) is { CanRollBack: false, IsReady: true });
    }

    [Fact]
    public void Skipped_checks_are_reported()
    {
        Assert.StartsWith(
            "check the other nodes", Of(7, [New, New with { Reported = null }, New with { Reported = null }]).Next,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Two_nodes_are_ready_only_if_the_risk_is_accepted()
    {
        Assert.Equal("quorum", Assert.Single(Of(7, [New, New]).Obstacles).Kind);
        Assert.True(Of(7, [New, New], acceptsRisk: true) is { IsReady: true, Warnings.Count: 1 });
    }

    [Theory]
    [InlineData(3, 3, 2, 2, 0, false, true)]
    [InlineData(2, 3, 1, 1, 0, false, true)]
    [InlineData(1, 3, 1, 1, 0, true, false)]
    [InlineData(5, 1, 1, 1, 0, true, false)]
    [InlineData(3, 3, 1, 3, 0, true, false)]
    [InlineData(4, 3, 1, 3, 0, true, true)]
    [InlineData(4, 3, 1, 3, 0, false, false)]
    [InlineData(4, 3, 1, 3, 3, true, false)]
    [InlineData(4, 3, 3, 1, 0, false, false)]
    public void A_bucket_tolerates_a_stopped_node_if_the_rest_meet_its_quorums(
        int members, int n, int r, int w, int pw, bool sloppy, bool spares) =>
        Assert.Equal(
            spares, new BucketFacts("b", IsStrong: false, Quorum.Create(n, r, w, pw: pw, sloppy: sloppy)).SparesOneOf(members));

    [Theory]
    [InlineData(3, 3, true)]
    [InlineData(2, 3, false)]
    [InlineData(5, 2, false)]
    public void A_strong_bucket_tolerates_a_stopped_node_if_a_majority_is_left(int members, int n, bool spares) =>
        Assert.Equal(spares, new BucketFacts("b", IsStrong: true, Quorum.Create(n, 1, 1)).SparesOneOf(members));

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Stopping_a_node_is_a_risk_with_two_sites(int sites, bool isRisk) => Assert.Equal(
        isRisk, UpgradeBlocker.AllOf(new ClusterFacts(7, [New, New, New], []) { Sites = sites }).Any(blocker => blocker.IsRisk));

    private static UpgradeVerdict Of(int clusterVersion, MemberFacts[] members, bool acceptsRisk = false) => new(
        new ClusterFacts(
            clusterVersion, [.. members.Select((member, i) => member with { Name = $"{i + 1}" })],
            [new BucketFacts("default", false, Quorum.Default)]),
        (Well.Release, Well.ReleaseClusterVersion), acceptsRisk);
}
