using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using Xunit.Abstractions;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.AntiEntropy;

public sealed class ExchangeSpec(ITestOutputHelper output)
{
    /// <summary>The size of one partition when a million keys are spread over 256 partitions.</summary>
    private const int Keys = 4_000;

    /// <summary>
    /// More keys than a tree of 16 leaves is meant for; in the long form, as many as one partition may hold.
    /// </summary>
    private static readonly int Many = TestLength.Of(70_000, 1_200_000);

    [Fact]
    public void Identical_replicas_cost_under_a_kilobyte_and_raise_the_watermarks()
    {
        var run = Filled();
        run.Run();
        Assert.Equal(ExchangeEnd.Complete, run.Ended!.Outcome);
        Assert.True(run.WatermarksRaised);
        Assert.InRange(run.Bytes, 1, 1_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_watermark_rises_over_a_write_that_lies_behind_a_damaged_block(bool atInitiator)
    {
        var run = new ExchangePairRun();
        Action<BucketKey, SiblingSet> put = atInitiator ? run.PutInitiator : run.PutResponder;
        put(ExchangePairRun.KeyOf(1), Single(B, 1));
        run.Damage(atInitiator);

        run.Run();

        Assert.False(run.WatermarksRaised);
        Assert.Equal(ExchangeEnd.Failed, run.Ended!.Outcome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_replica_with_recent_writes_waits_before_it_repairs(bool isIdle)
    {
        var run = Filled();
        run.IsIdle = isIdle;
        run.PutResponder(ExchangePairRun.KeyOf(1), Single(B, 1));
        var hasWaited = false;

        run.Run(beforeSecondLook: () => hasWaited = true);

        Assert.True(run.AreEqual);
        Assert.Equal(!isIdle, hasWaited);
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(Keys, 256)]
    public void Few_leaves_are_compared_in_steps_that_fit_a_lookup_and_many_in_one_pass(int different, int leavesPerRequest)
    {
        var largestRequest = 0;
        var run = new ExchangePairRun
        {
            Lookups = new LeafLookups(Keys: 256_000, Bytes: 256_000 * 100, RandomReadBytes: 4096),
            Carry = message =>
            {
                if (message is ExchangeMessage.GetKeys get) largestRequest = Math.Max(largestRequest, get.Leaves.Count);
                return message;
            },
        };
        for (var i = 0; i < different; i++)
            run.PutResponder(ExchangePairRun.KeyOf(i), Single(B, (ulong)i + 1));

        run.Run();

        Assert.True(run.AreEqual);
        Assert.Equal(leavesPerRequest, largestRequest);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    public void The_cost_grows_with_the_difference_and_not_with_the_data(int different)
    {
        var run = Filled();
        for (var i = 0; i < different; i++)
            run.PutResponder(ExchangePairRun.KeyOf(i * (Keys / different)), Single(B, (ulong)i + 1));
        run.Run();
        output.WriteLine($"{different} of {Keys} keys: {run.Messages} messages, {run.Bytes} bytes");
        Assert.True(run.AreEqual);
        Assert.Equal(ExchangeEnd.Complete, run.Ended!.Outcome);
        Assert.InRange(run.Bytes, 1, 4_000 + different * 2_500);
    }

    [Theory]
    [InlineData(4_000, 10)]
    [InlineData(200, 40_000)]
    public void A_distant_peer_gets_few_messages_of_bounded_size(int keys, int bytes)
    {
        var run = new ExchangePairRun { RoundTrip = TimeSpan.FromMilliseconds(80) };
        for (var i = 0; i < keys; i++)
        {
            // A third of the keys is pushed, a third is pulled, and a third returns with a sibling.
            if (i % 3 != 0) run.PutInitiator(ExchangePairRun.KeyOf(i), Single(A, 1));
            if (i % 3 != 1) run.PutResponder(ExchangePairRun.KeyOf(i), Large(B, i, bytes));
        }
        run.Run();
        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.InRange(run.Messages, 1, 30);
        Assert.InRange(run.LargestStates, 1, new ExchangeOptions().BytesPerMessage);
        Assert.InRange(run.ReadByResponder, 1, keys);
    }

    [Fact]
    public void Many_differing_leaves_take_one_pass_and_small_states_share_their_messages()
    {
        const int keys = 10_000;
        var run = new ExchangePairRun();
        run.Rebuild(depth: 4);
        for (var i = 0; i < keys; i++)
            run.PutResponder(ExchangePairRun.KeyOf(i), Large(B, i, size: 100));
        run.Run();
        output.WriteLine($"{run.ExaminedByResponder} keys examined, {run.Messages} messages");
        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.Equal(keys, run.ExaminedByResponder);
        Assert.InRange(run.Messages, 1, 300);
    }

    [Fact]
    public void No_difference_is_missed_wherever_the_listings_of_the_two_sides_stop()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var run = new ExchangePairRun();
            run.LimitSteps(random.Next(1, 12), random.Next(1, 12));
            var oneIn = random.Next(3, 30);
            for (var i = 0; i < 60; i++)
            {
                // 0 and 1: one side lacks the key. 2: the sides have different versions.
                var kind = random.Next(oneIn);
                if (kind != 0) run.PutInitiator(ExchangePairRun.KeyOf(i), Single(A, (ulong)i + 1));
                if (kind != 1) run.PutResponder(ExchangePairRun.KeyOf(i), Single(kind == 2 ? B : A, (ulong)i + 1));
            }
            run.Run();
            Assert.True(run.AreEqual && run.WatermarksRaised, $"seed {seed}");
        }
    }

    [Fact]
    public void Both_sides_get_what_only_the_other_has()
    {
        var run = Filled();
        run.PutInitiator(ExchangePairRun.KeyOf(Keys + 1), Single(A, 9));
        run.PutResponder(ExchangePairRun.KeyOf(Keys + 2), Single(B, 9));
        run.PutInitiator(ExchangePairRun.KeyOf(1), Single(A, 7));
        run.PutResponder(ExchangePairRun.KeyOf(1), Single(B, 7));
        run.Run();
        Assert.True(run.AreEqual);
        Assert.Equal(Keys + 2, run.KeysAtInitiator);
    }

    [Fact]
    public void A_write_that_was_only_in_flight_is_not_sent_again()
    {
        var run = Filled();
        run.PutResponder(ExchangePairRun.KeyOf(5), Single(B, 1));
        run.Run(beforeSecondLook: () => run.PutInitiator(ExchangePairRun.KeyOf(5), Single(B, 1)));
        Assert.Equal((0L, 0L), (run.Ended!.KeysSent, run.Ended.KeysReceived));
        Assert.True(run.WatermarksRaised);
    }

    [Fact]
    public void A_duplicate_reply_is_applied_once()
    {
        var effects = new List<ExchangeEffect>();
        var tree = new HashTree(1);
        tree.Update(default, 0, 1);
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var session = new ExchangeSession(RingEpoch.First, tree, seenClaim, new ExchangeOptions());
        session.Start(effects);
        session.OnMessage(new ExchangeMessage.Opened(1, 0, seenClaim) { Step = 1 }, effects);
        var sums = new ExchangeMessage.Sums(0, [0], new ulong[HashTree.Fanout]) { Step = 2 };
        session.OnMessage(sums, effects);
        session.OnMessage(sums, effects);
        Assert.Single(effects.OfType<ExchangeEffect.StartRecheck>());
        session.OnRecheck(effects);
        session.OnRecheck(effects);
        Assert.Equal(2, effects.OfType<ExchangeEffect.Send>().Count(send => send.Message is ExchangeMessage.GetSums));
    }

    [Fact]
    public void A_tree_that_is_replaced_ends_the_exchange_and_raises_nothing()
    {
        var effects = new List<ExchangeEffect>();
        var tree = new HashTree(1);
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var session = new ExchangeSession(RingEpoch.First, tree, seenClaim, new ExchangeOptions());
        session.Start(effects);
        tree.Retire();
        session.OnMessage(new ExchangeMessage.Opened(1, 0, seenClaim) { Step = 1 }, effects);
        Assert.Equal(ExchangeEnd.TreeIncomplete, Assert.Single(effects.OfType<ExchangeEffect.End>()).Outcome);
        Assert.DoesNotContain(effects, effect => effect is ExchangeEffect.RaiseWatermarks);
    }

    [Fact]
    public void An_epoch_other_than_the_confirmed_one_is_declined()
    {
        var effects = new List<ExchangeEffect>();
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var responder = new ExchangeResponder(new HashTree(1), () => seenClaim, new RingEpoch(1, 2), 1, new ExchangeOptions());
        responder.OnMessage(new ExchangeMessage.Open(new RingEpoch(1, 3), 1, 0, seenClaim) { Step = 1 }, effects);
        var declined = Assert.IsType<ExchangeMessage.Declined>(Assert.IsType<ExchangeEffect.Send>(effects[0]).Message);
        Assert.Equal(ExchangeEnd.StaleEpoch, declined.Reason);
        Assert.Equal(new ExchangeEffect.End(ExchangeEnd.StaleEpoch, 0, 0), Assert.Single(effects.Skip(1)));
    }

    /// <summary>
    /// A nearly empty replica has a tree of 16 leaves, so each leaf covers more of the other replica's keys than fit in a
    /// message.
    /// </summary>
    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_nearly_empty_replica_and_a_full_one_converge_in_messages_of_bounded_size(int few, bool begins)
    {
        var run = new ExchangePairRun();
        run.Rebuild(HashTree.DepthFor(begins ? few : Many), HashTree.DepthFor(begins ? Many : few));
        for (var i = 0; i < few; i++)
            Put(i * (Many / few), A, begins);
        for (var i = 0; i < Many; i++)
            Put(i, B, !begins);
        run.Run();
        output.WriteLine($"{few} and {Many} keys: {run.Messages} messages, {run.Bytes} bytes, {run.LargestList} in a list");
        Assert.Equal(ExchangeEnd.Complete, run.Ended!.Outcome);
        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.Equal(Many, run.KeysAtInitiator);
        Assert.InRange(run.LargestList, 1, new ExchangeOptions().KeysPerMessage);

        void Put(int number, NodeId by, bool atInitiator)
        {
            var state = Single(by, (ulong)number + 1);
            if (atInitiator)
                run.PutInitiator(ExchangePairRun.KeyOf(number), state);
            else
                run.PutResponder(ExchangePairRun.KeyOf(number), state);
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(0, false)]
    [InlineData(0, true)]
    public void An_empty_replica_and_a_full_one_converge(int few, bool begins) =>
        A_nearly_empty_replica_and_a_full_one_converge_in_messages_of_bounded_size(few, begins);

    [Fact]
    public void A_leaf_with_any_number_of_keys_is_compared_in_pieces_and_only_the_difference_is_sent()
    {
        var run = new ExchangePairRun();
        run.Rebuild(1);
        for (var i = 0; i < Many; i++)
            run.PutBoth(ExchangePairRun.KeyOf(i), Single(A, (ulong)i + 1));
        foreach (var i in new[] { 0, Many / 2, Many - 1 })
            run.PutResponder(ExchangePairRun.KeyOf(i), Single(B, (ulong)i + 1));
        run.PutInitiator(ExchangePairRun.KeyOf(Many), Single(A, (ulong)Many + 1));
        run.Run();
        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.Equal(4, run.Ended!.KeysSent);
        Assert.InRange(run.LargestList, 1, new ExchangeOptions().KeysPerMessage);
    }

    /// <summary>32 states of 1 MiB exceed a connection's queue, so such a message would always be dropped.</summary>
    [Fact]
    public void Large_states_are_sent_few_at_a_time_whichever_side_has_them()
    {
        const int large = 300 << 10;
        var run = new ExchangePairRun();
        for (var i = 0; i < 40; i++)
        {
            run.PutInitiator(ExchangePairRun.KeyOf(3 * i), Large(A, i, large));
            run.PutResponder(ExchangePairRun.KeyOf(3 * i + 1), Large(B, i, large));
            run.PutInitiator(ExchangePairRun.KeyOf(3 * i + 2), Single(A, 1_000 + (ulong)i));
            run.PutResponder(ExchangePairRun.KeyOf(3 * i + 2), Large(B, 1_000 + i, large));
        }

        run.PutInitiator(ExchangePairRun.KeyOf(1_000), Large(A, 5_000, 3 << 20));
        run.PutResponder(ExchangePairRun.KeyOf(1_001), Large(B, 5_001, 3 << 20));
        run.Run();
        Assert.Equal(ExchangeEnd.Complete, run.Ended!.Outcome);
        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.Equal(122, run.KeysAtInitiator);
        Assert.InRange(run.LargestStates, 3 << 20, (3 << 20) + 1_000);
        Assert.InRange(run.LargestOfMany, large, new ExchangeOptions().BytesPerMessage);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void Large_states_are_loaded_few_at_a_time_and_read_once(bool atInitiator, bool peerHasSmallOnes)
    {
        const int keys = 64, large = 300 << 10;
        var run = new ExchangePairRun();
        for (var i = 0; i < keys; i++)
        {
            var key = ExchangePairRun.KeyOf(i);
            if (atInitiator) run.PutInitiator(key, Large(A, i, large));
            else run.PutResponder(key, Large(B, i, large));
            if (peerHasSmallOnes) run.PutInitiator(key, Single(A, 1_000 + (ulong)i));
        }

        run.Run();

        Assert.True(run.AreEqual && run.WatermarksRaised);
        Assert.InRange(run.LargestLoadOfMany, large, new ExchangeOptions().BytesPerMessage);
        Assert.Equal(atInitiator ? 0 : keys, run.ReadByResponder);
    }

    [Fact]
    public void A_key_that_is_pulled_again_does_not_keep_the_last_reply_in_memory()
    {
        var deferred = new List<BucketKey>();
        var pulled = new List<BucketKey>();
        var run = new ExchangePairRun { Carry = Record };
        run.PutResponder(ExchangePairRun.KeyOf(1), Large(B, 1, 1 << 20));
        run.PutResponder(ExchangePairRun.KeyOf(2), Large(B, 2, 1 << 20));

        run.Run();

        Assert.Equal(Assert.Single(deferred), pulled[^1]);
        Assert.False(deferred[0].Key.Span.Overlaps(pulled[^1].Key.Span));

        ExchangeMessage Record(ExchangeMessage message)
        {
            if (message is ExchangeMessage.Pulled reply) deferred.AddRange(reply.Rest);
            if (message is ExchangeMessage.Pull pull) pulled.AddRange(pull.Keys);
            return message;
        }
    }

    [Fact]
    public void A_reply_that_has_no_data_and_announces_more_ends_the_exchange()
    {
        var effects = new List<ExchangeEffect>();
        var tree = new HashTree(1);
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var session = new ExchangeSession(RingEpoch.First, tree, seenClaim, new ExchangeOptions());
        OpenOneLeaf(session, seenClaim, effects);
        session.OnListed(new LeafKeys([], Through: null), effects);
        var theirs = new KeyHash(ExchangePairRun.KeyOf(1), 5);
        session.OnMessage(new ExchangeMessage.Listed([theirs], [], null) { Step = 4 }, effects);
        session.OnMessage(new ExchangeMessage.Pulled([], [theirs.Key]) { Step = 5 }, effects);
        Assert.Equal(ExchangeEnd.Failed, Assert.IsType<ExchangeEffect.End>(effects[^1]).Outcome);
    }

    [Fact]
    public void A_reply_that_exceeds_the_limit_of_a_message_is_merged_in_steps()
    {
        var effects = new List<ExchangeEffect>();
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var options = new ExchangeOptions { BytesPerMessage = 2500 };
        var session = new ExchangeSession(RingEpoch.First, new HashTree(1), seenClaim, options);
        KeyState[] states = [.. Enumerable.Range(0, 6).Select(i => new KeyState(ExchangePairRun.KeyOf(i), Large(A, i, 1000)))];
        OpenOneLeaf(session, seenClaim, effects);
        session.OnListed(new LeafKeys([], Through: null), effects);
        KeyHash[] theirs = [.. states.Select(state => new KeyHash(state.Key, state.Set.Hash))];
        session.OnMessage(new ExchangeMessage.Listed(theirs, [], null) { Step = 4 }, effects);

        // Release 0.4.0 does not count the work that a large object causes, so its reply can be too large.
        session.OnMessage(new ExchangeMessage.Pulled(states, []) { Step = 5 }, effects);
        while (effects[^1] is ExchangeEffect.Merge merge) session.OnMerged(merge.States, effects);

        Assert.Equal([2, 2, 2], effects.OfType<ExchangeEffect.Merge>().Select(merge => merge.States.Count));
        Assert.Equal(ExchangeEnd.Complete, Assert.IsType<ExchangeEffect.End>(effects[^1]).Outcome);
    }

    [Fact]
    public void A_listing_that_makes_no_progress_ends_the_exchange()
    {
        var effects = new List<ExchangeEffect>();
        var tree = new HashTree(1);
        var seenClaim = new SeenClaim(VersionVector.Empty, VersionVector.Empty);
        var session = new ExchangeSession(RingEpoch.First, tree, seenClaim, new ExchangeOptions { KeysPerMessage = 1 });
        OpenOneLeaf(session, seenClaim, effects);
        session.OnListed(new LeafKeys([], Through: null), effects);
        var first = new KeyHash(ExchangePairRun.KeyOf(1), 5);
        session.OnMessage(new ExchangeMessage.Listed([], [], first.Key) { Step = 4 }, effects);
        Assert.Equal(first.Key, Assert.IsType<ExchangeEffect.ListKeys>(effects[^1]).Range.After);
        session.OnListed(new LeafKeys([], Through: null), effects);
        session.OnMessage(new ExchangeMessage.Listed([], [], first.Key) { Step = 5 }, effects);
        Assert.Equal(ExchangeEnd.Failed, Assert.IsType<ExchangeEffect.End>(effects[^1]).Outcome);
    }

    /// <summary>The trees differ in one leaf, whose keys are to be listed next.</summary>
    private static void OpenOneLeaf(ExchangeSession session, SeenClaim seenClaim, List<ExchangeEffect> effects)
    {
        var sums = new ulong[HashTree.Fanout];
        sums[0] = 5;
        session.Start(effects);
        session.OnMessage(new ExchangeMessage.Opened(1, 5, seenClaim) { Step = 1 }, effects);
        session.OnMessage(new ExchangeMessage.Sums(0, [0], sums) { Step = 2 }, effects);
        session.OnRecheck(effects);
        session.OnMessage(new ExchangeMessage.Sums(0, [0], sums) { Step = 3 }, effects);
    }

    private static SiblingSet Large(NodeId by, int number, int size) => SiblingSet.Empty.Update(
        VersionVector.Empty, Sibling.OfValue(new Dot(Incarnation.Of(by, 1, 1), (ulong)number + 1), new byte[size]));

    private static ExchangePairRun Filled()
    {
        var run = new ExchangePairRun();
        run.Rebuild(HashTree.DepthFor(Keys));
        for (var i = 0; i < Keys; i++)
            run.PutBoth(ExchangePairRun.KeyOf(i), Single(A, (ulong)i + 1));
        return run;
    }
}
