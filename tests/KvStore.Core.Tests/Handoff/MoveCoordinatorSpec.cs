using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Handoff;

public sealed class MoveCoordinatorSpec
{
    private readonly List<MoveEffect> _effects = [];

    [Fact]
    public void A_partition_takes_its_three_epochs_one_fence_after_the_other()
    {
        var (director, ring) = Begin();
        ring = Decide(director, Proposed());
        var moving = ring.Partitions.First(partition => ring.PhaseOf(partition) == MovePhase.WriteBothReadOld);
        Assert.DoesNotContain(_effects, effect => effect is MoveEffect.AskFill or MoveEffect.AskStrongMove);
        foreach (var phase in new[] { MovePhase.WriteBothReadNew, MovePhase.Done })
        {
            Answer(director, ring.Epoch);
            ring = Decide(director, Proposed());
            Assert.Equal(phase, ring.PhaseOf(moving));
        }

        Answer(director, ring.Epoch);
        ring = Decide(director, Proposed());
        Assert.False(ring.IsChanging);
        Assert.True(ring.Contains(Rings.Node(5)) && !ring.Contains(Rings.Node(1)));
    }

    [Fact]
    public void A_living_primary_that_has_not_fenced_blocks_the_next_phase_and_a_dead_one_does_not()
    {
        var (director, ring) = Begin();
        ring = Decide(director, Proposed());
        var silent = Rings.Node(2);
        Answer(director, ring.Epoch, except: silent);
        Assert.DoesNotContain(_effects, effect => effect is MoveEffect.Propose);
        director.OnTick(node => node != silent, _effects);
        Answer(director, ring.Epoch, except: silent, isLive: node => node != silent);
        Assert.Contains(_effects, effect => effect is MoveEffect.Propose);
    }

    [Fact]
    public void New_primaries_are_not_read_until_the_log_has_moved()
    {
        var (director, _) = Begin();
        var ring = Decide(director, Proposed());

        Answer(director, ring.Epoch, movesLogs: false);
        director.OnTick(_ => true, _effects);

        Assert.Contains(_effects, effect => effect is MoveEffect.AskStrongMove);
        Assert.Empty(_effects.OfType<MoveEffect.Propose>());
    }

    [Fact]
    public void A_bucket_created_in_the_middle_of_a_move_takes_the_epoch_and_the_move_goes_on()
    {
        var (director, ring) = Begin();
        ring = Decide(director, Proposed());
        Answer(director, ring.Epoch);
        var beaten = Proposed();
        var create = new BucketChange.Create(BucketName.Create("users"), BucketPolicy.Siblings, Quorum.OfMajorities(3));
        Assert.Null(RingSteps.ChangeBucket(ring, create, out var next));
        ring = Decide(director, next!);
        var again = Proposed();
        Assert.All(beaten.Phases.Zip(again.Phases), pair => Assert.True(pair.Second >= pair.First));
        Assert.Equal(ring.Epoch.Next(), again.Epoch);
        Assert.NotNull(again.Buckets.Find(create.Name));
    }

    [Fact]
    public void A_late_report_of_an_earlier_change_is_ignored()
    {
        var (director, ring) = Begin();
        ring = Decide(director, Proposed());
        foreach (var partition in ring.Partitions)
        {
            director.OnFilled(Rings.Node(5), partition, RingEpoch.First, _ => true, _effects);
            foreach (var member in ring.Members)
            {
                director.OnStrongDataMoved(member.Id, partition, RingEpoch.First, _ => true, _effects);
                director.OnFenced(member.Id, partition, ring.Epoch, _ => true, _effects);
            }
        }

        director.OnTick(_ => true, _effects);

        Assert.Empty(_effects.OfType<MoveEffect.Propose>());
        Answer(director, ring.Epoch);
        Assert.Single(_effects.OfType<MoveEffect.Propose>());
    }

    [Fact]
    public void A_director_that_missed_the_end_of_one_change_and_the_beginning_of_the_next_starts_afresh()
    {
        var (director, ring) = Begin();
        ring = Decide(director, Proposed());
        Answer(director, ring.Epoch);
        Assert.Null(RingSteps.Cancel(ring, out var settled));
        var change = new RingChange.Replace(Rings.Node(1), Rings.Member(6));
        Assert.Null(RingPlanner.Plan(settled!, [change], null, out var plan));
        var moving = ring.Partitions.Where(partition => ring.PhaseOf(partition) == MovePhase.WriteBothReadOld);
        Decide(
            director,
            RingSteps.Advance(plan!.Next, moving.ToDictionary(partition => partition, _ => MovePhase.WriteBothReadOld)));
        Assert.DoesNotContain(_effects, effect => effect is MoveEffect.Propose);
        Assert.Contains(_effects, effect => effect is MoveEffect.AskFence);
    }

    [Fact]
    public void A_move_is_not_done_before_its_second_phase_is_fenced()
    {
        var (director, _) = Begin();
        var filling = Decide(director, Proposed());
        Answer(director, filling.Epoch);

        Decide(director, Proposed());

        Assert.Empty(_effects.OfType<MoveEffect.Propose>());
    }

    [Fact]
    public void A_change_whose_moves_are_done_is_settled_only_when_it_may_end()
    {
        var (director, _) = Begin();
        director.MayEnd = false;
        for (var phase = MovePhase.WriteBothReadOld; phase <= MovePhase.Done; phase++)
        {
            var ring = Decide(director, Proposed());
            Answer(director, ring.Epoch);
        }
        Assert.Empty(_effects.OfType<MoveEffect.Propose>());

        director.MayEnd = true;
        director.OnTick(_ => true, _effects);

        Assert.False(Proposed().IsChanging);
    }

    private (MoveCoordinator Director, Ring Ring) Begin()
    {
        var director = new MoveCoordinator(new MoveOptions { MaxMoving = 64 });
        var change = new RingChange.Replace(Rings.Node(1), Rings.Member(5));
        Assert.Null(RingPlanner.Plan(Rings.Of(4, 64), [change], null, out var plan));
        director.OnRing(plan!.Next, _ => true, _effects);
        foreach (var image in _effects.OfType<MoveEffect.AskImage>().ToList())
            director.OnImagePrepared(image.Receiver, image.Partition, image.Epoch, _ => true, _effects);
        return (director, plan.Next);
    }

    private Ring Proposed() => Assert.Single(_effects.OfType<MoveEffect.Propose>()).Ring;

    private Ring Decide(MoveCoordinator director, Ring ring)
    {
        _effects.Clear();
        director.OnRing(ring, _ => true, _effects);
        return ring;
    }

    /// <summary>Completes every request immediately, including the requests that follow from it.</summary>
    private void Answer(
        MoveCoordinator director, RingEpoch epoch, NodeId except = default, Func<NodeId, bool>? isLive = null,
        bool movesLogs = true)
    {
        isLive ??= _ => true;
        for (var i = 0; i < _effects.Count; i++)
        {
            if (_effects[i] is MoveEffect.AskFence fence && fence.Primary != except)
                director.OnFenced(fence.Primary, fence.Partition, epoch, isLive, _effects);
            else if (_effects[i] is MoveEffect.AskFill fill)
                director.OnFilled(fill.Fill.Receiver, fill.Partition, fill.Epoch, isLive, _effects);
            else if (_effects[i] is MoveEffect.AskStrongMove strongMove && movesLogs)
                director.OnStrongDataMoved(strongMove.Primary, strongMove.Partition, strongMove.Epoch, isLive, _effects);
            if (i > 100_000)
                Assert.Fail("the director asks for ever");
        }
    }
}
