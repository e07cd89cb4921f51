using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Tests.Membership;

public sealed class RingOwnerSpec
{
    [Fact]
    public async Task The_configured_ring_is_used_at_the_first_start_and_the_stored_ring_at_the_next()
    {
        using var owners = new RingOwners(1);
        await owners.When(_ => true, 1);
        Assert.True(owners.First.IsSameAs(owners[1].Ring.Value!));
        Assert.Equal(RingCommands.Outcome.Done, (await owners[1].Ask(NewBucket("b"))).Outcome);

        owners.Restart(1);

        Assert.Equal(owners.First.Epoch.Next(), (await owners[1].Status()).Ring!.Epoch);
    }

    [Fact]
    public async Task A_ring_that_a_majority_decides_takes_effect_on_every_node()
    {
        using var owners = new RingOwners(3);

        var answer = await owners[2].Ask(NewBucket("b"));

        Assert.Equal((RingCommands.Outcome.Done, owners.First.Epoch.Next()), (answer.Outcome, answer.Epoch));
        await owners.When(ring => ring.Epoch == answer.Epoch, 1, 2, 3);
    }

    [Fact]
    public async Task A_pause_that_nobody_uses_ends_by_itself_and_voids_its_count()
    {
        using var owners = new RingOwners(3);
        var pause = await owners[2].Ask(new RingCommands.PauseWrites([BucketName.Default]));
        Assert.Equal(RingCommands.Outcome.Done, pause.Outcome);

        await owners.When(ring => ring.Epoch > pause.Epoch && ring.Paused.IsEmpty, 1, 2, 3);

        var late = NewBucket("b") with { Vacant = [BucketName.Default], PausedAt = pause.Epoch, LostPauses = 2 };
        Assert.Equal(RingCommands.Outcome.Refused, (await owners[2].Ask(late)).Outcome);
    }

    [Fact]
    public async Task Members_that_sent_messages_outside_the_links_are_reachable_after_a_restart()
    {
        using var owners = new RingOwners(2);
        await owners.When(_ => true, 1, 2);
        owners[1].Ref.Tell(
            new NodeProtocol.RingLogEnvelope(
                RingOwners.Id(2), new RingLogMessage.Behind(owners.First.Cluster, owners.First.Epoch)),
            owners[2].Ref);
        owners.Restart(2);

        await owners[1].Ask(NewBucket("b"));

        await owners.When(ring => ring.Epoch == owners.First.Epoch.Next(), 1, 2);
    }

    [Fact]
    public async Task Without_a_majority_the_outcome_is_unknown_and_nothing_is_in_force()
    {
        using var owners = new RingOwners(3, proposalTimeout: TimeSpan.FromSeconds(1));
        await owners.When(_ => true, 1);
        owners.Cut(2);
        owners.Cut(3);

        var answer = await owners[1].Ask(NewBucket("b"));

        Assert.Equal((RingCommands.Outcome.Unknown, owners.First.Epoch), (answer.Outcome, answer.Epoch));
        Assert.Contains("a change needs a majority. It may still be made.", answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_overtaken_by_a_later_ring_is_reported_as_unknown()
    {
        using var owners = new RingOwners(3);
        await owners.When(_ => true, 1);
        owners.Cut(2);
        owners.Cut(3);

        var answer = owners[1].Ask(NewBucket("b"));
        var later = After(After(owners.First, NewBucket("b")), NewBucket("c"));
        owners[1].Ref.Tell(
            new NodeProtocol.RingLogEnvelope(RingOwners.Id(2), new RingLogMessage.Learned(later)), ActorRefs.NoSender);

        Assert.Equal((RingCommands.Outcome.Unknown, later.Epoch), ((await answer).Outcome, (await answer).Epoch));
        Assert.Contains("may have been", (await answer).Message, StringComparison.Ordinal);

        static Ring After(Ring ring, RingCommands.ChangeBucket change)
        {
            Assert.Null(RingSteps.ChangeBucket(ring, change.Change, out var next));
            return next!;
        }
    }

    [Fact]
    public async Task A_node_that_has_lost_its_votes_votes_no_more_not_even_after_a_restart()
    {
        using var owners = new RingOwners(3, proposalTimeout: TimeSpan.FromSeconds(1), lost: [2, 3]);
        await owners.When(_ => true, 1, 2, 3);
        Assert.Equal(RingCommands.Outcome.Unknown, (await owners[1].Ask(NewBucket("b"))).Outcome);

        owners.Restart(2);
        owners.Restart(3);

        Assert.Equal(RingCommands.Outcome.Unknown, (await owners[1].Ask(NewBucket("b"))).Outcome);
    }

    [Fact]
    public async Task A_node_that_was_cut_off_learns_the_ring_when_it_hears_of_its_epoch()
    {
        using var owners = new RingOwners(3);
        owners.Cut(3);
        var answer = await owners[1].Ask(NewBucket("b"));
        owners.Repair(3);

        owners[3].Ref.Tell(new RingCommands.EpochSeen(RingOwners.Id(1), answer.Epoch), Akka.Actor.ActorRefs.NoSender);

        await owners.When(ring => ring.Epoch == answer.Epoch, 3);
    }

    [Fact]
    public async Task A_joiner_is_staged_planned_committed_and_takes_its_share()
    {
        using var owners = new RingOwners(3);
        var joiner = owners.Join(4);
        await owners.WhenStaged();
        Assert.Null(joiner.Ring.Value);

        var plan = await owners[1].Plan();
        Assert.Equal("", plan.Refusal);
        Assert.Equal(16, plan.Value!.OwnersChanged);
        Assert.Equal(RingCommands.Outcome.Done, (await owners[1].Ask(new RingCommands.Commit(AcceptRisk: false))).Outcome);

        await owners.When(ring => ring is { IsChanging: false, Members.Length: 4 }, 1, 2, 3, 4);
        Assert.Equal(16, joiner.Ring.Value!.Owners.Count(owner => owner == RingOwners.Id(4)));
        Assert.True(joiner.Ring.Value.IsSameAs(owners[1].Ring.Value!));
        Assert.Empty((await owners[1].Status()).Staged);
    }

    [Fact]
    public async Task A_change_is_not_committed_while_a_member_that_would_receive_partitions_is_unreachable()
    {
        using var owners = new RingOwners(4);
        var commit = new RingCommands.Commit(AcceptRisk: false);
        var objection = $"Node {RingOwners.Id(2).Short()} would receive partitions, and is unreachable";
        await owners[1].Ask(new RingCommands.Stage(new RingChange.Leave(RingOwners.Id(4))));
        owners[1].Reachability.Publish(new Reachability(1, [RingOwners.Id(2)]));

        Assert.Contains((await owners[1].Plan()).Value!.Warnings, text => text.StartsWith(objection, StringComparison.Ordinal));
        Assert.StartsWith(objection, (await owners[1].Ask(commit)).Message, StringComparison.Ordinal);

        owners[1].Reachability.Publish(Reachability.All);
        Assert.Equal(RingCommands.Outcome.Done, (await owners[1].Ask(commit)).Outcome);
    }

    [Fact]
    public async Task A_leaver_gives_its_share_away_and_learns_of_its_removal()
    {
        using var owners = new RingOwners(4);
        await owners[2].Ask(new RingCommands.Stage(new RingChange.Leave(RingOwners.Id(4))));
        await owners[2].Plan();

        Assert.Equal(RingCommands.Outcome.Done, (await owners[2].Ask(new RingCommands.Commit(AcceptRisk: false))).Outcome);

        await owners[4].Excluded;
        await owners.When(ring => ring is { IsChanging: false, Members.Length: 3 }, 1);
        Assert.DoesNotContain(RingOwners.Id(4), owners[1].Ring.Value!.Owners);
    }

    [Fact]
    public async Task A_joining_node_replaces_a_lost_node()
    {
        using var owners = new RingOwners(3);
        owners.Join(4);
        await owners.WhenStaged();
        owners.Cut(3);

        for (var times = 0; times < 2; times++)
            Assert.Equal("", (await owners[1].Ask(new RingCommands.StageReplace(RingOwners.Id(3), RingOwners.Id(4)))).Message);
        Assert.Equal("", (await owners[1].Plan()).Refusal);
        Assert.Equal(RingCommands.Outcome.Done, (await owners[1].Ask(new RingCommands.Commit(AcceptRisk: false))).Outcome);

        await owners.When(ring => ring is { IsChanging: false, Members.Length: 3 } && ring.Contains(RingOwners.Id(4)), 1, 2, 4);
        Assert.Equal(owners.First.Owners.Count(owner => owner == RingOwners.Id(3)),
            owners[1].Ring.Value!.Owners.Count(owner => owner == RingOwners.Id(4)));
    }

    [Fact]
    public async Task A_change_continues_after_the_node_that_directs_it_has_started_again()
    {
        using var owners = new RingOwners(3);
        owners.Join(4);
        await owners.WhenStaged();
        await owners[1].Plan();
        await owners[1].Ask(new RingCommands.Commit(AcceptRisk: false));

        owners.Restart(1);

        await owners.When(ring => ring is { IsChanging: false, Members.Length: 4 }, 1, 2, 3, 4);
    }

    [Theory]
    [InlineData(9, "is not a member")]
    [InlineData(1, "")]
    public async Task A_refusal_says_what_to_do(int leaver, string words)
    {
        using var owners = new RingOwners(3);

        var answer = await owners[2].Ask(new RingCommands.Stage(new RingChange.Leave(RingOwners.Id(leaver))));

        Assert.Equal(words.Length == 0 ? RingCommands.Outcome.Done : RingCommands.Outcome.Refused, answer.Outcome);
        Assert.Contains(words, answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_committed_that_was_not_planned()
    {
        using var owners = new RingOwners(3);
        await owners[1].Ask(new RingCommands.Stage(new RingChange.Leave(RingOwners.Id(3))));

        var answer = await owners[1].Ask(new RingCommands.Commit(AcceptRisk: false));

        Assert.Equal(RingCommands.Outcome.Refused, answer.Outcome);
        Assert.Contains("Run kv plan", answer.Message, StringComparison.Ordinal);
        Assert.Equal(owners.First.Epoch, answer.Epoch);
    }

    [Fact]
    public async Task A_bucket_changes_while_partitions_move()
    {
        using var owners = new RingOwners(3);
        owners.Join(4);
        await owners.WhenStaged();
        await owners[1].Plan();
        await owners[1].Ask(new RingCommands.Commit(AcceptRisk: false));

        var answer = await owners[1].Ask(NewBucket("b"));

        Assert.NotEqual(RingCommands.Outcome.Unknown, answer.Outcome);
        await owners.When(ring => ring is { IsChanging: false, Members.Length: 4 }, 1, 2, 3, 4);
    }

    private static RingCommands.ChangeBucket NewBucket(string name) => new(new BucketChange.Create(
        BucketName.Create(name), BucketPolicy.Siblings, KvStore.Core.Coordination.Quorum.Create(3, 2, 2)));
}
