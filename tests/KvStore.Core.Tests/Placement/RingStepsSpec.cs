using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>Tests the steps that depend on the cluster version or on lost members.</summary>
public sealed class RingStepsSpec
{
    private static readonly Account App = new("app", Rights.Of(Role.Write)) { CertificateNames = ["shop"] };

    [Fact]
    public void No_successor_joins_if_no_removal_follows_the_change()
    {
        Assert.Null(RingPlanner.Plan(RingAt(ClusterVersion.V5), [new RingChange.Remove(Rings.Node(1))], null, out var plan));

        Assert.False(RingSteps.WithSuccessors(plan!.Next, [Rings.Member(9)]).Contains(Rings.Node(9)));
    }

    [Fact]
    public void A_removal_that_has_rewound_a_log_cannot_be_canceled()
    {
        RingChange[] removals = [new RingChange.Remove(Rings.Node(1)), new RingChange.Remove(Rings.Node(2))];
        Assert.Null(RingPlanner.Plan(RingAt(ClusterVersion.V5), [.. removals], null, out var plan));

        Assert.Equal(RingRefusal.TooLateToCancel, RingSteps.Cancel(plan!.Next, out _));
    }

    [Theory]
    [InlineData(ClusterVersion.V5, false)]
    [InlineData(ClusterVersion.V6, true)]
    public void A_new_bucket_has_split_brain_protection_from_version_6(int version, bool isProtected)
    {
        var create = new BucketChange.Create(BucketName.Create("users"), BucketPolicy.Siblings, Quorum.Default);

        Assert.Null(RingSteps.ChangeBucket(RingAt(version), create, out var next));

        Assert.Equal(isProtected, next!.Buckets.Find(create.Name)!.SplitBrainProtection);
    }

    [Fact]
    public void Accounts_need_version_4()
    {
        var create = new AccountChange.Create(App);

        AssertRefused(RingAt(ClusterVersion.Objects), create, "need cluster version 4");
        Assert.Null(RingSteps.ChangeAccounts(RingAt(ClusterVersion.V4), create, out _));
    }

    [Fact]
    public void An_account_that_accepts_any_password_needs_version_5()
    {
        var create = new AccountChange.Create(App with { AcceptsAnyPassword = true });

        AssertRefused(RingAt(ClusterVersion.V4), create, "need cluster version 5");
        Assert.Null(RingSteps.ChangeAccounts(RingAt(ClusterVersion.V5), create, out _));
    }

    [Fact]
    public void Below_version_5_no_credential_is_removed_whose_client_could_then_connect_as_default()
    {
        Assert.Null(RingSteps.ChangeAccounts(RingAt(ClusterVersion.V4), new AccountChange.Create(App), out var ring));

        AssertRefused(ring!, new AccountChange.Drop([App.Name]), "without a login");
    }

    private static Ring RingAt(int version) => Rings.Of(5, 64).Next(level: version);

    private static void AssertRefused(Ring ring, AccountChange change, string reason) =>
        Assert.Contains(reason, RingSteps.ChangeAccounts(ring, change, out _)?.Message, StringComparison.Ordinal);
}
