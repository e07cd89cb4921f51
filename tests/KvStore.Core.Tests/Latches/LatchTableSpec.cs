using KvStore.Core.Identity;
using KvStore.Core.Latches;

namespace KvStore.Core.Tests.Latches;

public sealed class LatchTableSpec
{
    private static readonly NodeId Self = new(1, 1), Other = new(1, 2);
    private static readonly LatchKey A = new LatchKey(10).AsExclusive(), B = new LatchKey(20).AsExclusive();

    private readonly LatchTable _table = new(Self);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void Conflicting_claims_exclude_each_other_and_all_are_granted_without_expiring(int nodes)
    {
        for (var seed = 0; seed < 300; seed++) new LatchCluster(nodes, new Random(seed)).Run(claims: 40);
    }

    [Fact]
    public void Conflicting_runs_that_wait_together_take_one_turn()
    {
        Holder[] runs = [new(), new(), new()];
        _table.AddRun([A], runs[0], TimeSpan.Zero);
        _table.AddRun([B], runs[1], TimeSpan.Zero);
        _table.AddRun([A.AsShared()], runs[2], TimeSpan.Zero);

        Assert.Equal(2, _table.Announce([]).Length);

        Assert.Contains(_table.Granted, granted => granted.Holders.SequenceEqual([runs[0], runs[2]]));
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public void A_run_joins_a_claim_that_waits_for_another_node_unless_a_later_one_waits_for_it(bool hasSuccessor, int holders)
    {
        _table.OnAnnounced(Other, new LatchAnnouncement(1, [A]), TimeSpan.Zero);
        _table.AddRun([A], new Holder(), TimeSpan.Zero);
        var stamp = Assert.Single(_table.Announce([Other])).Stamp;
        if (hasSuccessor) _table.OnAnnounced(Other, new LatchAnnouncement(stamp + 1, [A]), TimeSpan.Zero);

        _table.AddRun([A], new Holder(), TimeSpan.Zero);
        var repeated = _table.Announce([Other]);
        _table.OnReleased(Other, 1);
        _table.OnGranted(Other, repeated.IsEmpty ? stamp : repeated[0].Stamp);

        Assert.Equal(holders, Assert.Single(_table.Granted).Holders.Count);
    }

    [Fact]
    public void A_read_waits_only_for_the_runs_that_were_there_before_it()
    {
        _table.OnAnnounced(Other, new LatchAnnouncement(1, [A]), TimeSpan.Zero);
        Assert.True(_table.TryPass([B.AsShared()], new Holder(), TimeSpan.Zero));
        Assert.False(_table.TryPass([A.AsShared()], new Holder(), TimeSpan.Zero));
        _table.OnAnnounced(Other, new LatchAnnouncement(2, [A]), TimeSpan.Zero);

        _table.OnReleased(Other, 1);

        Assert.Single(_table.Granted);
    }

    [Fact]
    public void A_forgotten_node_neither_holds_latches_nor_withholds_grants()
    {
        _table.OnAnnounced(Other, new LatchAnnouncement(1, [A]), TimeSpan.Zero);
        Assert.Null(_table.AddLone([A], new Holder(), TimeSpan.Zero));
        _table.AddRun([B], new Holder(), TimeSpan.Zero);
        _table.Announce([Other]);
        Assert.Equal([Other], _table.AwaitedSince(TimeSpan.MaxValue));

        _table.Forget(Other);

        Assert.Equal(2, _table.Granted.Count);
        Assert.Empty(_table.AwaitedSince(TimeSpan.MaxValue));
    }

    [Fact]
    public void A_forgotten_node_gets_the_grants_that_it_awaits()
    {
        Assert.NotNull(_table.AddLone([A], new Holder(), TimeSpan.Zero));
        _table.OnAnnounced(Other, new LatchAnnouncement(1, [A]), TimeSpan.Zero);
        Assert.Empty(_table.TakeGrants(Other));

        _table.Forget(Other);

        Assert.Equal(1UL, Assert.Single(_table.TakeGrants(Other)));
    }

    [Fact]
    public void A_claim_that_is_never_granted_runs_when_it_expires()
    {
        _table.AddRun([A], new Holder(), TimeSpan.Zero);
        var stamp = Assert.Single(_table.Announce([Other])).Stamp;
        _table.Expire(LatchTable.MaxAge - TimeSpan.FromTicks(1));
        Assert.Empty(_table.Granted);

        _table.Expire(LatchTable.MaxAge);

        _table.Release(Assert.Single(_table.Granted).Claim);
        Assert.Equal([stamp], _table.TakeReleases().ToArray());
        Assert.Equal(1, _table.Expirations);
        Assert.Equal(0, _table.Runs);
    }

    [Fact]
    public void A_granted_claim_expires_only_when_its_commands_stop_finishing()
    {
        _table.AddRun([A], new Holder(), TimeSpan.Zero);
        _table.Announce([]);
        var claim = Assert.Single(_table.Granted).Claim;
        _table.Expire(TimeSpan.Zero);
        claim.OnProgress();
        _table.Expire(LatchTable.MaxIdle);
        Assert.Equal(1, _table.Runs);

        _table.Expire(2 * LatchTable.MaxIdle);

        Assert.Equal(0, _table.Runs);
    }

    private sealed class Holder : ILatchHolder
    {
        public void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders) => throw new NotSupportedException();
    }
}
