using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Core.Tests.Placement;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

public sealed class CommitRoutesSpec
{
    private static readonly PartitionId Part = new(9);
    private static readonly TimeSpan Later = PartitionRoute.ReconnectGrace;

    private readonly HashSet<NodeId> _down = [];
    private BucketDefinition _bucket = BucketDefinition.Default(replicas: 3);
    private Ring _ring = null!;
    private CommitRoutes _routes = null!;

    [Fact]
    public void The_decisions_of_a_node_share_one_log_that_it_leads()
    {
        var self = Start(nodes: 3, primariesDown: 0);

        var route = Assert.Single(_ring.Partitions.Select(part => _routes.Choose(_ring, _bucket, [part], default)).Distinct());

        Assert.Equal(self, _ring.PreferenceList(route!.Value, 3).Primaries[0]);
    }

    [Fact]
    public void A_transaction_is_refused_after_a_lasting_outage_although_fallbacks_are_reachable()
    {
        Start(nodes: 5, primariesDown: 2);

        Assert.NotNull(Choose(Later / 2));
        Assert.Null(Choose(Later));
    }

    [Fact]
    public void A_majority_that_has_returned_meanwhile_is_awaited_again()
    {
        Start(nodes: 5, primariesDown: 2);
        var returning = _down.First();
        _down.Remove(returning);
        _routes.OnAvailabilityChanged(_ring, Later / 2);
        _down.Add(returning);

        Assert.NotNull(Choose(Later));
    }

    [Fact]
    public void A_bucket_that_writes_to_a_minority_needs_the_majority_too()
    {
        Start(nodes: 3, primariesDown: 2);
        _bucket = _bucket with { Quorum = Quorum.Create(3, 1, 1, sloppy: false) };

        Assert.Null(Choose(Later));
    }

    [Fact]
    public void A_part_that_has_its_majority_is_not_prepared_while_no_log_has_one()
    {
        var self = Start(nodes: 3, primariesDown: 2);
        var single = _bucket with { Quorum = Quorum.Create(1, 1, 1) };
        var own = _ring.PartitionsOf(self, 1).First();

        Assert.Null(_routes.Choose(_ring, single, [own], Later / 2));
        Assert.Null(_routes.Choose(_ring, single, [own], Later));
    }

    private NodeId Start(int nodes, int primariesDown)
    {
        _ring = Rings.Of(nodes, Ring.MinPartitions).Next(level: ClusterVersion.Highest);
        var primaries = _ring.PreferenceList(Part, 3).Primaries;
        _down.UnionWith(primaries.Take(primariesDown));
        _routes = new CommitRoutes(primaries[2], node => !_down.Contains(node), _ => false);
        _routes.OnAvailabilityChanged(_ring, TimeSpan.Zero);
        return primaries[2];
    }

    private PartitionId? Choose(TimeSpan now) => _routes.Choose(_ring, _bucket, [Part], now);
}
