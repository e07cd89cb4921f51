using KvStore.Core.AntiEntropy;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Handoff;

/// <summary>When a future primary takes an image, and what becomes of it.</summary>
public sealed class ImageScheduleSpec
{
    private const int AtOnce = 4;
    private static readonly NodeId Successor = Rings.Node(5);

    private readonly List<MoveEffect> _effects = [];
    private readonly MoveCoordinator _coordinator = new(new MoveOptions { MaxMoving = AtOnce });

    private List<MoveEffect.AskImage> Requests => [.. _effects.OfType<MoveEffect.AskImage>()];

    [Fact]
    public void A_group_of_moves_begins_in_one_epoch_when_its_images_are_prepared()
    {
        Begin(ClusterVersion.V6);
        var group = Requests;
        Assert.Equal(AtOnce, group.Count);
        Assert.All(group, request => Assert.DoesNotContain(Rings.Node(1), request.Sources));

        group[..^1].ForEach(Answer);
        Assert.Empty(_effects.OfType<MoveEffect.Propose>());
        Answer(group[^1]);

        var next = Assert.Single(_effects.OfType<MoveEffect.Propose>()).Ring;
        var begun = next.Partitions.Where(partition => next.PhaseOf(partition) == MovePhase.WriteBothReadOld);
        Assert.Equal(group.Select(request => request.Partition), begun);
    }

    [Fact]
    public void Images_stay_at_most_two_groups_ahead_of_the_moves()
    {
        Begin(ClusterVersion.V6);
        for (var answered = 0; answered < Requests.Count; answered++) Answer(Requests[answered]);

        Assert.Equal(2 * AtOnce, Requests.Count);
    }

    [Fact]
    public void A_reply_from_an_earlier_epoch_of_the_partition_does_not_count()
    {
        var ring = Begin(ClusterVersion.V6);
        var earlier = Requests;
        Answer(earlier[0]);
        _effects.Clear();

        _coordinator.OnRing(ring.Next(), _ => true, _effects);
        earlier.ForEach(Answer);
        _coordinator.OnTick(_ => true, _effects);

        Assert.Empty(_effects.OfType<MoveEffect.Propose>());
        Assert.Contains(Requests, request => request.Partition == earlier[0].Partition);
    }

    /// <summary>A future primary's loss does not give its waiting partitions a new epoch.</summary>
    [Fact]
    public void No_image_is_awaited_from_a_receiver_that_is_declared_lost()
    {
        var leave = new RingChange.Leave(Rings.Node(1));
        Assert.Null(RingPlanner.Plan(Rings.Of(7, 64).Next(level: ClusterVersion.V6), [leave], null, out var leaving));
        _coordinator.OnRing(leaving!.Next, _ => true, _effects);
        var lost = Requests[0].Receiver;
        Assert.Null(RingPlanner.Plan(leaving.Next, [new RingChange.Remove(lost)], null, out var removal));
        _effects.Clear();

        _coordinator.OnRing(PartitionEpochs.Carry(leaving.Next, removal!.Next), node => node != lost, _effects);

        Assert.NotEmpty(_effects);
        Assert.DoesNotContain(Requests, request => request.Receiver == lost);
    }

    [Fact]
    public void An_image_is_adopted_only_by_the_move_that_it_was_taken_for()
    {
        var waiting = Begin(ClusterVersion.V6);
        var partition = Requests[0].Partition;
        var summary = new ImageSummary(waiting.Epoch, new HashTree(1));
        var mark = ImageMark.Read(new ImageMark(waiting.EpochOf(partition), summary).ToBytes());
        var step = new Dictionary<PartitionId, MovePhase> { [partition] = MovePhase.WriteBothReadOld };
        var moving = RingSteps.Advance(waiting, step);
        Assert.Null(RingSteps.Cancel(waiting, out var canceled));

        Assert.Equal(ImageUse.Keep, mark.UseIn(waiting, partition, Successor));
        Assert.Equal(ImageUse.Adopt, mark.UseIn(moving, partition, Successor));
        Assert.Equal(ImageUse.Discard, mark.UseIn(waiting.Next(), partition, Successor));
        Assert.Equal(ImageUse.Discard, mark.UseIn(canceled!, partition, Successor));
        Assert.Equal(ImageUse.Discard, (mark with { Summary = null }).UseIn(moving, partition, Successor));
    }

    [Fact]
    public void The_primary_that_adopts_an_image_is_incomplete_and_has_the_fence_of_its_source()
    {
        var source = RingEpoch.First;
        var mark = new ImageMark(source, new ImageSummary(source, new HashTree(1)));

        var meta = mark.MetaAfterAdoption(ReplicaMeta.StandIn with { Fence = source.Next() });

        Assert.Equal(ReplicaMeta.ToBeFilled with { Fence = source }, meta);
    }

    [Fact]
    public void A_receiver_tries_each_source_and_then_does_without_an_image()
    {
        var attempts = new ImageAttempts();
        var asked = new List<NodeId>();
        while (attempts.NextOf([Rings.Node(1), Rings.Node(2)]) is { } source)
        {
            asked.Add(source);
            attempts.OnFailed();
        }

        Assert.Equal([Rings.Node(1), Rings.Node(2), Rings.Node(1), Rings.Node(2)], asked);
    }

    private Ring Begin(int clusterVersion)
    {
        var change = new RingChange.Replace(Rings.Node(1), Rings.Member(5)) { Level = clusterVersion };
        Assert.Null(RingPlanner.Plan(Rings.Of(4, 64).Next(level: clusterVersion), [change], null, out var plan));
        _coordinator.OnRing(plan!.Next, _ => true, _effects);
        return plan.Next;
    }

    private void Answer(MoveEffect.AskImage request) =>
        _coordinator.OnImagePrepared(request.Receiver, request.Partition, request.Epoch, _ => true, _effects);
}
