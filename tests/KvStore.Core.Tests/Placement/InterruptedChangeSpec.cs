using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>Members fail permanently at every epoch of every kind of ring change, and an operator removes them.</summary>
public sealed class InterruptedChangeSpec
{
    private static readonly BucketName Locks = BucketName.Create("locks");

    public static TheoryData<string, int> Changes => new()
    {
        { "join", 2 }, { "join", 3 }, { "join", 6 }, { "join two", 3 }, { "leave", 3 }, { "leave", 4 }, { "leave", 6 },
        { "remove", 4 }, { "remove", 6 }, { "replace", 3 }, { "replace", 5 },
    };

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Changes))]
    public void A_change_ends_whichever_member_dies_and_only_a_plan_at_risk_loses_writes(string kind, int nodes)
    {
        var start = Begin(kind, nodes);
        var epochs = new MovingRing(start).Run(int.MaxValue);
        foreach (var victim in start.Members.Where(member => !start.IsLost(member.Id)))
        {
            for (var epoch = 0; epoch < epochs; epoch++)
            {
                var model = new MovingRing(start);
                model.Run(epoch);
                model.Dead.Add(victim.Id);
                Assert.Contains($"kv remove {victim.Id.Short()}", model.Advice, StringComparison.Ordinal);

                var plan = model.Remove(victim.Id);
                model.Run(int.MaxValue);

                Assert.False(model.Ring.IsChanging, $"{victim.Address} died {epoch} epochs into the change");
                Assert.DoesNotContain(model.Ring.Members, member => model.Dead.Contains(member.Id));
                Assert.False(plan.IsAtRisk && model.Dead.Count == 1, "the loss of one member puts no write at risk");
                if (!plan.IsAtRisk) model.AssertEveryReadQuorumHasEveryWrite();
            }
        }
    }

    [Fact]
    public void A_join_of_lost_nodes_is_reversed_and_keeps_strong_keys()
    {
        var start = WithStrongBucket(Begin("join two", 3));
        var model = new MovingRing(start);
        model.Run(1);
        NodeId[] joining = [Rings.Node(4), Rings.Node(5)];
        model.Dead.UnionWith(joining);

        var plan = model.Remove(joining);
        model.Run(int.MaxValue);

        Assert.False(plan.IsAtRisk);
        Assert.Equal(start.Owners.AsEnumerable(), model.Ring.Owners.AsEnumerable());
        model.AssertEveryReadQuorumHasEveryWrite();
    }

    [Fact]
    public void Two_of_five_nodes_can_be_removed_at_a_risk()
    {
        RingChange[] removals = [new RingChange.Remove(Rings.Node(1)), new RingChange.Remove(Rings.Node(2))];

        Assert.Null(RingPlanner.Plan(WithStrongBucket(Of(5)), removals, null, out var plan));
        var model = new MovingRing(plan!.Next);
        model.Run(int.MaxValue);

        Assert.True(plan.IsAtRisk);
        Assert.Equal((false, 3), (model.Ring.IsChanging, model.Ring.Members.Length));
    }

    [Fact]
    public void A_plan_survives_the_progress_of_other_partitions()
    {
        var model = new MovingRing(Begin("leave", 5));
        var staged = new StagedChanges();
        Assert.Null(staged.Stage(model.Ring, new RingChange.Remove(Rings.Node(2))));
        Assert.Equal(RingRefusal.ChangeInProgress, staged.Stage(model.Ring, new RingChange.Leave(Rings.Node(3))));
        Assert.Null(staged.Plan(model.Ring, null, out _));
        model.Run(2);
        staged.OnRing(model.Ring);

        Assert.Null(staged.Commit(model.Ring, acceptRisk: false, out var next));

        Assert.Equal((model.Ring.Epoch.Next(), true), (next!.Epoch, next.IsLost(Rings.Node(2))));
        staged.OnRing(next);
        Assert.Empty(staged.Changes);
    }

    [Fact]
    public void A_lost_member_does_not_vote() => Assert.Contains(
        "kv remove", StalledChange.Advice(Begin("replace", 3), node => node != Rings.Node(4)), StringComparison.Ordinal);

    [Theory]
    [InlineData("join", 9, 0)]
    [InlineData("join", 9, 3)]
    [InlineData("leave", 10, 4)]
    [InlineData("replace", 12, 2)]
    [InlineData("join", 4, 0)]
    public void Recovery_keeps_every_surviving_primary_a_primary(string kind, int nodes, int racks)
    {
        var model = new MovingRing(Begin(kind, nodes, racks: racks));
        do
        {
            var ring = model.Ring;
            var lost = Enumerable.Range(1, nodes / 2 + 1).Select(Rings.Node).Where(ring.Contains).ToHashSet();
            var recovered = DisasterRecovery.Recover(ring, lost);
            foreach (var partition in ring.Partitions)
            {
                var after = recovered.PreferenceList(partition, 3);
                Assert.All(
                    ring.PreferenceList(partition, 3).OldPrimaries.Except(lost), node => Assert.Contains(node, after.Primaries));
            }
            var resumed = new MovingRing(recovered);
            resumed.Run(int.MaxValue);
            Assert.False(resumed.Ring.IsChanging);
        }
        while (model.Run(1) > 0);
    }

    [Theory]
    [InlineData("join", 1, new[] { 2 }, true)]
    [InlineData("replace", 3, new[] { 1, 4 }, true)]
    [InlineData("join", 3, new[] { 3, 4 }, false)]
    [InlineData("leave", 3, new[] { 2, 3 }, false)]
    public void Recovery_keeps_strong_keys_only_if_the_survivors_intersect_every_majority(
        string kind, int nodes, int[] lost, bool keeps)
    {
        var model = new MovingRing(Begin(kind, nodes));
        model.Run(kind == "leave" ? 1 : 6);
        var recovered = DisasterRecovery.Recover(model.Ring, lost.Select(Rings.Node).ToHashSet());
        Assert.Equal(keeps, DisasterRecovery.KeepsStrongKeys(model.Ring, recovered));
    }

    [Fact]
    public void Recovery_counts_neither_a_member_that_is_being_removed_nor_an_unfilled_primary_as_a_copy()
    {
        var model = new MovingRing(Begin("replace", 3));
        model.Run(1);

        var lost = DisasterRecovery.AllLost(model.Ring, [Rings.Node(2)], self: Rings.Node(3));

        Assert.True(lost.SetEquals([Rings.Node(1), Rings.Node(2)]));
        Assert.Equal(new RecoveryRisk(Gone: 0, Doubtful: Ring.MinPartitions), DisasterRecovery.RiskOf(model.Ring, lost));
    }

    private static Ring Of(int nodes, int racks = 0) => Rings.Of(nodes, Ring.MinPartitions, racks: racks);

    private static Ring Begin(string kind, int nodes, int racks = 0)
    {
        static RingChange Join(int number) => new RingChange.Join(Rings.Member(number));
        RingChange[] changes = kind switch
        {
            "join" => [Join(nodes + 1)],
            "join two" => [Join(nodes + 1), Join(nodes + 2)],
            "leave" => [new RingChange.Leave(Rings.Node(1))],
            "remove" => [new RingChange.Remove(Rings.Node(1))],
            _ => [new RingChange.Replace(Rings.Node(1), Rings.Member(nodes + 1))],
        };
        Assert.Null(RingPlanner.Plan(Of(nodes, racks), changes, null, out var plan));
        return plan!.Next;
    }

    private static Ring WithStrongBucket(Ring ring)
    {
        var create = new BucketChange.Create(Locks, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Assert.Null(RingSteps.ChangeBucket(ring, create, out var next));
        return next!;
    }

    /// <summary>
    /// Runs a <see cref="MoveCoordinator"/> against members that reply at once unless they are dead. Each partition starts with
    /// one write for each majority of its primaries, stored on exactly that majority.
    /// </summary>
    private sealed class MovingRing
    {
        private readonly MoveCoordinator _moveCoordinator = new(new MoveOptions { MaxMoving = 24 });
        private readonly Dictionary<PartitionId, List<HashSet<NodeId>>> _writes;

        public MovingRing(Ring ring)
        {
            Ring = ring;
            Dead = [.. ring.Members.Select(member => member.Id).Where(ring.IsLost)];
            _writes = ring.Partitions.ToDictionary(partition => partition, partition =>
            {
                var primaries = ring.PreferenceList(partition, 3).Primaries;
                return primaries.Select(missed => primaries.Where(node => primaries.Length < 3 || node != missed).ToHashSet())
                    .ToList();
            });
        }

        public Ring Ring { get; private set; }

        public HashSet<NodeId> Dead { get; }

        public string? Advice => StalledChange.Advice(Ring, IsLive);

        /// <summary>Decides at most this many epochs, and returns how many there were.</summary>
        public int Run(int epochs)
        {
            var decided = 0;
            for (; decided < epochs && Step() is { } next; decided++) Ring = next;
            return decided;
        }

        public RingPlan Remove(params NodeId[] lost)
        {
            Assert.Null(RingPlanner.Plan(Ring, [.. lost.Select(node => new RingChange.Remove(node))], null, out var plan));
            Ring = plan!.Next;
            return plan;
        }

        public void AssertEveryReadQuorumHasEveryWrite()
        {
            foreach (var (partition, writes) in _writes)
            {
                var primaries = Ring.PreferenceList(partition, 3).Primaries;
                Assert.All(writes, holders =>
                    Assert.True(primaries.Count(holders.Contains) + primaries.Length / 2 + 1 > primaries.Length));
            }
        }

        private bool IsLive(NodeId node) => !Dead.Contains(node);

        private Ring? Step()
        {
            var effects = new List<MoveEffect>();
            _moveCoordinator.OnRing(Ring, IsLive, effects);
            for (var tick = 0; tick < 3; tick++)
            {
                _moveCoordinator.OnTick(IsLive, effects);
                for (var i = 0; i < effects.Count; i++) Reply(effects[i], effects);
                if (effects.OfType<MoveEffect.Propose>().FirstOrDefault() is { } proposal) return proposal.Ring;
                effects.Clear();
            }
            return null;
        }

        private void Reply(MoveEffect effect, List<MoveEffect> effects)
        {
            switch (effect)
            {
                case MoveEffect.AskImage image when IsLive(image.Receiver):
                    _moveCoordinator.OnImagePrepared(image.Receiver, image.Partition, image.Epoch, IsLive, effects);
                    break;
                case MoveEffect.AskFence fence:
                    _moveCoordinator.OnFenced(fence.Primary, fence.Partition, fence.Epoch, IsLive, effects);
                    break;
                case MoveEffect.AskStrongMove strongMove:
                    _moveCoordinator.OnStrongDataMoved(
                        strongMove.Primary, strongMove.Partition, strongMove.Epoch, IsLive, effects);
                    break;
                case MoveEffect.AskFill ask when IsLive(ask.Fill.Receiver) && ask.Fill.Sources.All(IsLive):
                    foreach (var holders in _writes[ask.Partition].Where(holders => holders.Overlaps(ask.Fill.Sources)))
                        holders.Add(ask.Fill.Receiver);
                    _moveCoordinator.OnFilled(ask.Fill.Receiver, ask.Partition, ask.Epoch, IsLive, effects);
                    break;
            }
        }
    }
}
