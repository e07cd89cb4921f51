using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Links;

public sealed class PeerLinkSpec
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_request_on_an_idle_connection_costs_two_messages_and_no_waiting()
    {
        var world = Started();
        var before = world.Traffic.Batches;
        for (var ask = 1; ask <= 20; ask++)
        {
            world.Left.Ask(ask, Budget);
            world.RunFor(TimeSpan.FromMilliseconds(10));
            Assert.Equal(["answered"], world.Left.Fates[ask]);
        }

        Assert.Equal(40, world.Traffic.Batches - before);
    }

    [Fact]
    public void Draining_holds_new_requests_until_the_next_handshake_and_fails_none()
    {
        var world = Started();
        world.Left.Ask(1, Budget);
        world.RunFor(TimeSpan.Zero);
        var sent = world.Left.Sent.Count;
        world.Left.Do((link, now, effects) => link.OnDraining(now, effects));
        world.Left.Ask(2, Budget);
        world.RunFor(TimeSpan.Zero);
        Assert.Equal(sent, world.Left.Sent.Count);
        world.RunFor(Second);
        Assert.All(world.Left.Fates.Values, fate => Assert.Equal(["answered"], fate));
    }

    [Fact]
    public void An_end_that_stays_open_reports_the_batches_that_its_peer_has_lost()
    {
        var world = Started();
        world.Left.Ask(1, Budget);
        world.RunFor(Second);
        world.Silence(world.Left);
        world.Left.Ask(2, Budget);
        world.RunFor(Second);
        world.Silence(null);
        world.Left.Do((link, now, effects) => link.OnConnectionLost(now, effects));
        Assert.Equal(0, world.Right.Gaps);

        for (var ask = 3; ask <= 4; ask++)
        {
            world.Left.Ask(ask, Budget);
            world.RunFor(Second);
        }

        Assert.Equal(["opened"], world.Right.Notices);
        Assert.Equal(1, world.Right.Gaps);
        Assert.Equal(0, world.Left.Gaps);
    }

    [Fact]
    public void More_concurrent_requests_cost_fewer_messages_each()
    {
        double[] each = [.. new[] { 1, 4, 16, 64, 256 }.Select(MessagesPerQuestion)];
        Assert.Equal(2, each[0], 0.1);
        Assert.True(each.Zip(each.Skip(1)).All(pair => pair.Second < pair.First), string.Join(", ", each));
        Assert.True(each[^1] < 0.1, string.Join(", ", each));
    }

    [Fact]
    public void A_batch_is_bounded_in_bytes_and_in_number_and_a_large_message_delays_no_small_one()
    {
        var options = new LinkOptions { MaxBatchBytes = 10_000, MaxBatchItems = 50 };
        var world = Started(options);
        world.Left.Ask(1, Budget, padding: 1_000_000);
        for (var ask = 2; ask <= 501; ask++)
            world.Left.Ask(ask, Budget, padding: 100);
        world.RunFor(TimeSpan.FromMilliseconds(60));
        Assert.All(Enumerable.Range(2, 500), ask => Assert.Equal(["answered"], world.Left.Fates[ask]));
        world.RunFor(Second);
        Assert.Equal(["answered"], world.Left.Fates[1]);
        Assert.All(world.Left.Sent, batch => Assert.True(
            batch.Items.Length <= options.MaxBatchItems + 1
            && batch.Items.Sum(item => item.Size) <= 2 * options.MaxBatchBytes + 100));
    }

    [Fact]
    public void Batching_delay_is_bounded_even_without_acknowledgements()
    {
        var world = Started();
        world.Right.Answers = false;
        for (var ask = 1; ask <= 10; ask++)
            world.Left.Ask(ask, Budget);
        world.Latency = TimeSpan.FromSeconds(3);
        world.RunFor(TimeSpan.FromMilliseconds(99));
        var gathered = world.Left.Sent.Sum(batch => batch.Items.Length);
        world.RunFor(TimeSpan.FromMilliseconds(2));
        Assert.Equal(10, world.Left.Sent.Sum(batch => batch.Items.Length));
        Assert.True(gathered <= 10);
    }

    [Fact]
    public void An_expired_request_is_dropped_by_the_receiver_and_counted()
    {
        var world = Started();
        world.Left.Ask(1, Budget);
        world.RunFor(Second);
        world.Latency = TimeSpan.FromSeconds(2);
        world.Left.Ask(2, TimeSpan.FromMilliseconds(500));
        world.Left.Ask(3, TimeSpan.FromSeconds(20));
        world.RunFor(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(world.Right.Heard, heard => heard.Ask == 2);
        Assert.Contains("expired 1", world.Right.Notices);
        Assert.Equal(["answered"], world.Left.Fates[3]);
        Assert.Equal(0, world.Left.Link.Asks);
    }

    [Fact]
    public void Without_credits_a_request_is_refused_at_once_and_replies_return_credits()
    {
        var world = Started(new LinkOptions { MaxAsks = 8 });
        for (var ask = 1; ask <= 8; ask++)
            Assert.Equal(LinkAdmission.Taken, world.Left.Ask(ask, Budget));
        Assert.Equal(LinkAdmission.Busy, world.Left.Ask(9, Budget));
        world.RunFor(Second);
        Assert.Equal(LinkAdmission.Taken, world.Left.Ask(10, Budget));
        Assert.Equal(LinkAdmission.Busy, Started(new LinkOptions { MaxBytes = 1000 }).Left.Ask(1, Budget, padding: 1000));
    }

    [Fact]
    public void Unanswered_requests_return_their_credits_when_they_time_out()
    {
        var world = Started(new LinkOptions { MaxAsks = 8 });
        world.Right.Answers = false;
        for (var ask = 1; ask <= 8; ask++)
            world.Left.Ask(ask, Budget);
        world.RunFor(Budget - Second);
        Assert.Equal((8, 8), (world.Left.Link.Asks, world.Right.Link.Unanswered));
        world.RunFor(3 * Second);
        Assert.Equal((0, 0), (world.Left.Link.Asks, world.Right.Link.Unanswered));
    }

    [Fact]
    public void When_the_connection_breaks_sent_messages_are_lost_and_unsent_ones_use_the_next_connection()
    {
        var world = Started(new LinkOptions { MaxInFlight = 1 });
        world.Left.Ask(1, Budget);
        world.RunFor(TimeSpan.Zero);
        world.Left.Ask(2, Budget);
        world.Cut();
        Assert.Equal(["lost"], world.Left.Fates[1]);
        Assert.Empty(world.Left.Fates[2]);
        world.RunFor(TimeSpan.FromMilliseconds(10));
        world.Repair();
        world.RunFor(2 * Second);
        Assert.Equal(["answered"], world.Left.Fates[2]);
    }

    [Fact]
    public void No_request_waits_for_a_peer_that_does_not_complete_the_handshake()
    {
        var world = Started(new LinkOptions { MaxInFlight = 1 });
        world.Left.Ask(1, Budget);
        world.RunFor(TimeSpan.Zero);
        world.Left.Ask(2, Budget);
        world.Cut();
        world.RunFor(2 * Second);
        Assert.Equal(["undone"], world.Left.Fates[2]);
        Assert.Equal(LinkAdmission.Unreachable, world.Left.Ask(3, Budget));
        world.Repair();
        world.RunFor(2 * Second);
        Assert.Equal(LinkAdmission.Taken, world.Left.Ask(4, Budget));
    }

    [Fact]
    public void A_connection_that_is_open_and_delivers_nothing_from_the_start_is_cut_by_both_ends_within_seconds()
    {
        var world = new LinkWorld(1);
        world.Silence(world.Left);
        world.Left.Start();
        world.Right.Start();
        world.RunFor(7 * Second);
        Assert.True(world.Left.HasHungUp && world.Right.HasHungUp);
        Assert.True(world.Left.Link.IsOpen && world.Right.Link.IsOpen);
    }

    [Fact]
    public void A_connection_that_falls_silent_in_one_direction_is_cut_by_both_ends_and_opens_again()
    {
        var world = Started();
        world.RunFor(60 * Second);
        Assert.False(world.Left.HasHungUp || world.Right.HasHungUp);
        world.Silence(world.Right);
        world.Left.Ask(1, 60 * Second);
        world.RunFor(13 * Second);
        Assert.Equal(["lost"], world.Left.Fates[1]);
        Assert.True(world.Left.Link.IsOpen && world.Right.Link.IsOpen);
        world.Left.Ask(2, Budget);
        world.RunFor(Second);
        Assert.Equal(["answered"], world.Left.Fates[2]);
    }

    [Fact]
    public void A_restarted_peer_reconnects_and_gets_no_message_meant_for_its_previous_process()
    {
        var world = Started();
        world.Right.Answers = false;
        world.Left.Ask(1, Budget);
        world.Right.Start();
        world.RunFor(Second);
        world.Right.Answers = true;
        world.Left.Ask(2, Budget);
        world.RunFor(2 * Second);
        Assert.Equal(["lost"], world.Left.Fates[1]);
        Assert.Equal(["answered"], world.Left.Fates[2]);
        Assert.DoesNotContain(world.Right.Heard, heard => heard.Ask == 1);
    }

    /// <summary>Both processes use the same request numbers.</summary>
    [Fact]
    public void An_answer_that_waited_for_a_connection_does_not_reach_the_next_process_of_the_peer()
    {
        var world = Started();
        world.Latency = TimeSpan.FromMilliseconds(100);
        world.Left.Ask(1, Budget);
        world.RunFor(1.5 * world.Latency);
        world.Silence(world.Right);
        world.Right.Do((link, now, effects) => link.OnConnectionLost(now, effects));
        world.RunFor(world.Latency);
        world.Left.Start();
        world.Left.Ask(2, Budget);
        world.RunFor(1.5 * world.Latency);
        world.Silence(null);
        world.RunFor(2 * Second);
        Assert.Equal(["answered"], world.Left.Fates[2]);
    }

    [Fact]
    public void A_handshake_times_out_although_the_peer_repeats_its_hello()
    {
        var world = new LinkWorld(1);
        world.Silence(world.Left);
        world.Left.Start();
        world.Right.Start();
        world.Left.Ask(1, 10 * Second);
        world.RunFor(3.5 * Second);
        Assert.Equal(["undone"], world.Left.Fates[1]);
    }

    [Fact]
    public void A_second_process_with_the_same_start_number_is_rejected()
    {
        var world = Started();
        world.Right.Start(countUp: false);
        world.RunFor(3 * Second);
        Assert.False(world.Right.Link.IsOpen);
        Assert.Contains(world.Right.Notices, notice =>
            notice.Contains("This is an old process, or a copy of its data", StringComparison.Ordinal));
        Assert.True(world.Right.IsTurnedAway);
    }

    [Fact]
    public void A_node_that_has_lost_its_data_is_rejected_however_often_it_starts()
    {
        var world = Started();
        world.Right.Wipe();
        for (var start = 1; start <= 3; start++)
        {
            world.Right.Start();
            world.RunFor(3 * Second);
            world.Left.Ask(start, Budget);
            world.RunFor(3 * Second);
            Assert.False(world.Right.Link.IsOpen || world.Left.Link.IsOpen);
        }

        Assert.True(world.Right.IsTurnedAway);
        Assert.Empty(world.Right.Heard);
        Assert.Contains(world.Right.Notices, notice => notice.Contains("was seen with other data", StringComparison.Ordinal));
    }

    [Fact]
    public void A_process_ignores_messages_for_another_process_of_its_node()
    {
        var world = Started();
        world.Left.Do(
            (link, _, effects) => link.OnHelloRejected(process: 1, isPermanent: true, "of an earlier process", effects));
        Assert.True(world.Left.Link.IsOpen);
        Assert.False(world.Left.IsTurnedAway);
    }

    [Fact]
    public void A_node_of_an_earlier_release_is_told_what_to_do()
    {
        var world = Started();
        world.Right.Highest = ClusterVersion.Lowest - 1;
        world.Right.Start();
        world.RunFor(3 * Second);

        Assert.False(world.Right.Link.IsOpen);
        Assert.Contains(world.Right.Notices, notice => notice.Contains("start it with the release", StringComparison.Ordinal));
    }

    [Fact]
    public void A_refused_process_learns_the_reason_and_its_successor_is_welcome()
    {
        var world = Started();
        world.Left.Do((link, _, effects) => link.RefusePeer("its ring is too old", effects));
        world.Right.Ask(1, Budget);
        world.RunFor(3 * Second);

        Assert.False(world.Left.Link.IsOpen || world.Right.Link.IsOpen);
        Assert.Empty(world.Left.Heard);
        Assert.Contains(world.Right.Notices, notice => notice.Contains("its ring is too old", StringComparison.Ordinal));

        world.Right.Start();
        world.RunFor(3 * Second);
        Assert.True(world.Left.Link.IsOpen && world.Right.Link.IsOpen);
    }

    [Fact]
    public void A_node_that_does_not_support_the_cluster_version_is_rejected_until_it_is_upgraded()
    {
        var world = Started();
        world.Left.Highest = world.Level = ClusterVersion.Highest + 1;
        world.Right.Start();
        world.RunFor(3 * Second);
        world.Left.Ask(1, Budget); // reveals that the previous process is gone
        world.RunFor(3 * Second);
        Assert.Empty(world.Right.Heard);
        Assert.False(world.Left.Link.IsOpen || world.Right.Link.IsOpen);
        Assert.Contains(world.Right.Notices, notice => notice.Contains($"version is {world.Level}", StringComparison.Ordinal));
        Assert.False(world.Right.IsTurnedAway);
        world.Right.Highest = world.Level;
        world.Right.Start();
        world.RunFor(3 * Second);
        Assert.True(world.Left.Link.IsOpen && world.Right.Link.IsOpen);
    }

    [Fact]
    public void A_late_batch_of_the_previous_process_is_reported_as_discarded()
    {
        var world = Started();
        LinkBatch NextBatch(long ask)
        {
            world.Right.Ask(ask, Budget);
            world.RunFor(Second);
            return world.Right.Sent[^1];
        }

        var late = NextBatch(1);
        world.Right.Start();
        world.RunFor(3 * Second);
        Assert.True(world.Left.Link.OnBatch(NextBatch(2), world.Now, [], []));
        Assert.False(world.Left.Link.OnBatch(late, world.Now, [], []));
    }

    [Fact]
    public void Two_clusters_never_talk()
    {
        var world = new LinkWorld(1);
        world.Left.Start();
        world.Right.Start(cluster: new ClusterId(2, 2));
        world.RunFor(3 * Second);
        Assert.False(world.Left.Link.IsOpen || world.Right.Link.IsOpen);
        Assert.Equal(LinkAdmission.Unreachable, world.Left.Ask(1, Budget));
    }

    /// <summary>
    /// Whatever happens to the connection and the peer, each request completes once, with its own reply or with none.
    /// </summary>
    [Fact]
    public void Each_request_ends_once_with_its_own_reply_and_none_is_delivered_after_it_timed_out_or_failed()
    {
        Seeds.Run(1, 200, fresh: 2_000, seed =>
        {
            var world = new LinkWorld(seed, new LinkOptions { MaxBatchBytes = 4_000, MaxAsks = 200, MaxBytes = 100_000 });
            world.Left.Start();
            world.Right.Start();
            RunFaults(world);
            foreach (var (requester, hearer) in new[] { (world.Left, world.Right), (world.Right, world.Left) })
            {
                Assert.All(requester.Fates, outcome => Assert.True(
                    outcome.Value is [] or ["answered"] or ["lost"] or ["undone"] or ["overload"] or ["Busy"] or ["Unreachable"],
                    $"{outcome.Key}: {string.Join(", ", outcome.Value)}"));
                var heard = hearer.Heard.Select(question => question.Ask).ToList();
                Assert.Equal(heard.Distinct().Count(), heard.Count);
                Assert.DoesNotContain(heard, ask => requester.Fates[ask] is ["undone"] or ["Busy"] or ["Unreachable"]);
                Assert.Equal(0, requester.Link.Asks);
                Assert.Equal(0, requester.Link.Unanswered);
            }
        });
    }

    private static void RunFaults(LinkWorld world)
    {
        for (long round = 0; round < 300; round++)
        {
            var requester = world.Next(2) == 0 ? world.Left : world.Right;
            requester.Ask(round, TimeSpan.FromMilliseconds(10 + world.Next(3_000)), world.Next(20) == 0 ? world.Next(20_000) : 0);
            world.Latency = TimeSpan.FromMilliseconds(1 + world.Next(world.Next(50) == 0 ? 2_000 : 10));
            if (world.Next(30) == 0)
                world.Cut();
            if (world.IsCut && world.Next(4) == 0)
                world.Repair();
            if (world.Next(60) == 0)
                world.Silence(requester);
            if (world.Next(60) == 0)
                requester.Start();
            if (world.Next(3) == 0)
                world.RunFor(TimeSpan.FromMilliseconds(world.Next(300)));
        }

        world.Repair();
        world.RunFor(TimeSpan.FromMinutes(2));
    }

    private static double MessagesPerQuestion(int atATime)
    {
        var world = Started();
        var before = world.Traffic.Batches;
        var asked = 0L;
        for (var round = 0; round < 200; round++)
        {
            while (world.Left.Link.Asks < atATime)
                world.Left.Ask(++asked, Budget);
            world.RunFor(TimeSpan.FromMilliseconds(1));
        }

        return (world.Traffic.Batches - before) / (double)asked;
    }

    private static LinkWorld Started(LinkOptions? options = null)
    {
        var world = new LinkWorld(1, options);
        world.Left.Start();
        world.Right.Start();
        world.RunFor(Second);
        Assert.True(world.Left.Link.IsOpen && world.Right.Link.IsOpen);
        return world;
    }
}
