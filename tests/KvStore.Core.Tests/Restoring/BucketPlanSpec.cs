using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Restoring;

public sealed class BucketPlanSpec
{
    private static readonly BucketDefinition Saved =
        BucketDefinition.Default(3) with
        {
            Quorum = Quorum.Create(3, 1, 3),
            DefaultTtl = TimeSpan.FromSeconds(1.5),
            Placement = KeyPlacement.Together,
        };

    [Theory]
    [InlineData("default")]
    [InlineData("other")]
    public void An_empty_cluster_gets_a_bucket_as_it_was(string name)
    {
        var saved = Saved with { Name = BucketName.Create(name) };
        var ring = Rings.Of(3);
        var buckets = ring.Buckets;
        foreach (var change in BucketPlan.Of(saved, ClusterVersion.V7, ring, isEmpty: true).Changes)
            Assert.Null(buckets!.Apply(change, ring.Epoch.Next(), 3, out buckets));
        Assert.Equal(saved, buckets!.Find(saved.Name)! with { CreatedAt = saved.CreatedAt });
    }

    [Theory]
    [InlineData(BucketPolicy.Strong)]
    [InlineData(BucketPolicy.LastWriterWins)]
    public void The_default_bucket_of_an_empty_cluster_and_its_databases_get_the_policy_of_the_backup(BucketPolicy policy)
    {
        var saved = policy == BucketPolicy.Strong
            ? Saved with { Policy = policy, Quorum = Quorum.OfMajorities(3, sloppy: false), DefaultTtl = null }
            : Saved with { Policy = policy };
        var ring = RingAt(ClusterVersion.V6);

        foreach (var change in BucketPlan.Of(saved, ClusterVersion.V7, ring, isEmpty: true).Changes)
            Assert.Null(RingSteps.ChangeBucket(ring!, change, out ring, DatabaseSet.All));

        var adopted = ring!.Buckets.Find(BucketName.Default)!;
        Assert.Equal(saved, adopted with { CreatedAt = saved.CreatedAt });
        Assert.All(ring.Buckets.Implicit, database => Assert.Equal(adopted, database with { Name = adopted.Name }));
    }

    [Fact]
    public void A_database_with_keys_keeps_its_policy_when_the_default_bucket_gets_another()
    {
        var change = new BucketChange.Empty(BucketName.Default) { Policy = BucketPolicy.Strong };

        Assert.Null(RingSteps.ChangeBucket(RingAt(ClusterVersion.V6), change, out var ring));

        var database = ring!.Buckets.Find(Databases.NameOf(3))!;
        Assert.Equal(BucketPolicy.Siblings, database.Policy);
        Assert.Equal(RingEpoch.None, database.CreatedAt);
    }

    [Fact]
    public void A_bucket_in_use_is_neither_emptied_nor_changed() =>
        Assert.Empty(BucketPlan.Of(Saved, ClusterVersion.V7, Rings.Of(3), isEmpty: false).Changes);

    [Fact]
    public void A_bucket_of_another_policy_is_refused() =>
        Assert.NotNull(
            BucketPlan.Of(Saved with { Policy = BucketPolicy.Strong }, ClusterVersion.V7, Rings.Of(3), isEmpty: false).Refusal);

    [Fact]
    public void A_cluster_that_keeps_fewer_copies_says_so() => Assert.Equal(
        "bucket 'other' had N=3. Here it gets N=2, R=2, W=2.",
        BucketPlan.Of(
            Saved with { Name = BucketName.Create("other") }, ClusterVersion.V7, Rings.Of(3, replicas: 2),
            isEmpty: true).Warning);

    private static Ring RingAt(int clusterVersion)
    {
        var ring = Rings.Of(3);
        return new Ring(ring.Cluster, ring.Epoch, ring.Replicas, ring.Members, ring.Owners, buckets: ring.Buckets)
        {
            Level = clusterVersion,
        };
    }
}
