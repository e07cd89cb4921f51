using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Coordination;

/// <summary>Tests that an acknowledged quorum write is in two sites, and stays there. A layout names each node's site.</summary>
public sealed class SiteWriteSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly string[] Layouts = ["ab", "abc", "aab", "aabb", "aabbcc", "aaabc", "aaabbb", "aabbccdd", "abcddd"];

    [Fact]
    public void A_done_write_is_in_two_sites_whichever_of_its_hints_are_delivered()
    {
        var done = 0;
        var runs = Seeds.Run(0, 3_000, 300_000, seed =>
        {
            var random = new Random(seed);
            var list = ListOf(Layouts[seed % Layouts.Length], random.Next(2, 6), random, isMoving: random.Next(3) == 0);
            var quorum = Quorum.Create(list.N, 1, random.Next(list.N) + 1, dw: random.Next(3), sloppy: random.Next(4) > 0);
            var down = list.AllPrimaries.Concat(list.Fallbacks).Where(_ => random.Next(4) == 0).ToHashSet();
            var (result, copies) = Write(list, quorum, node => !down.Contains(node), random, hasFaults: true);
            if (result != RequestResult.Done) return;
            done++;
            foreach (var set in new[] { list.OldPrimaries, list.NewPrimaries })
            {
                var own = copies.FindAll(copy => set.Contains(copy.Primary) && (copy.IsDurable || quorum.DW < 2));
                Assert.All(Enumerable.Range(0, 1 << own.Count), delivered => Assert.True(
                    SitesOf(list, own.Select((copy, i) => (delivered & (1 << i)) == 0 ? copy.Holder : copy.Primary)) >= 2));
            }
        });
        Assert.True(done > runs / 4);
    }

    [Theory]
    [InlineData("aabbcc", 3, 1, "bc", false)]
    [InlineData("aaabbb", 3, 2, "b", false)]
    [InlineData("aabbcc", 3, 3, "c", false)]
    [InlineData("aabbcc", 3, 2, "a", true)]
    [InlineData("aabbcc", 5, 3, "b", true)]
    [InlineData("aabbcc", 2, 2, "b", true)]
    [InlineData("aabbccdd", 3, 2, "ab", true)]
    public void Without_some_sites_a_write_is_done_or_stored_nowhere(string layout, int n, int w, string lost, bool isDone) =>
        Seeds.Run(0, 30, 1_000, seed =>
        {
            var random = new Random(seed);
            var list = ListOf(layout, n, random);
            var (result, copies) = Write(
                list, Quorum.Create(n, 1, w), node => !lost.Contains(list.SiteOf(node), StringComparison.Ordinal), random);
            Assert.Equal((isDone ? RequestResult.Done : RequestResult.NotDone, isDone), (result, copies.Count > 0));
        });

    [Fact]
    public void Fallbacks_replace_primaries_within_their_sites() => Seeds.Run(0, 30, 1_000, seed =>
    {
        var random = new Random(seed);
        var list = ListOf("aabbccdd", 3, random);
        var (result, copies) =
            Write(list, Quorum.Create(3, 1, 3), node => node == list.Primaries[0] || !list.IsPrimary(node), random);
        Assert.Equal(RequestResult.Done, result);
        Assert.All(copies, copy => Assert.Equal(list.SiteOf(copy.Primary), list.SiteOf(copy.Holder)));
    });

    [Fact]
    public void A_counted_write_replies_once_when_a_second_site_has_it() => Seeds.Run(0, 100, 1_000, seed =>
    {
        var random = new Random(seed);
        var list = ListOf(Layouts[seed % Layouts.Length], 3, random);
        var w = 1 + (seed % 2);
        var count = new WriteCount(list, Quorum.Create(3, 2, w), hasTerm: false);
        var order = list.Primaries.OrderBy(_ => random.Next()).ToList();
        Assert.Equal(
            order.First(node => list.AreApart(node, order[0])),
            Assert.Single(order.FindAll(node => count.OnAck(node, durable: true).HasFlag(WriteSteps.Reply))));
    });

    [Fact]
    public void An_overdue_copy_is_kept_until_primaries_in_two_sites_have_its_last_write()
    {
        var ring = RingOf("aabbcc");
        var table = new HintTable(new HintOptions());
        var effects = new List<HintEffect>();
        var primaries = ring.PreferenceList(Nodes.Partition, 3).Primaries;
        var hint = new HintId(primaries[2], Nodes.Partition, new BucketKey(BucketName.Default, Key.Of("k")));
        table.TryKeep(hint, 1, counts: true, TimeSpan.Zero, effects);
        Assert.True(Delivers(primaries[0]));
        Assert.False(Delivers(primaries[0]));
        table.TryKeep(hint, 1, counts: true, TimeSpan.Zero, effects);
        Assert.True(Delivers(primaries[1]));
        Assert.True(Delivers(primaries[0]));
        Assert.Equal(0, table.Count);

        bool Delivers(NodeId target)
        {
            Assert.Equal(1, table.Count);
            effects.Clear();
            table.OnTick(TimeSpan.FromDays(1), ring, node => node == target, effects);
            table.OnGranted(target, 1, 1, ring, node => node == target, effects);
            if (effects is not [.., HintEffect.Deliver sent]) return false;
            table.OnDelivered(hint, sent.Generation, effects);
            return true;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_for_a_departing_primary_waits_for_the_end_of_the_move(bool hasSites)
    {
        var ring = RingOf("aabbcc");
        var table = new HintTable(new HintOptions());
        var effects = new List<HintEffect>();
        if (!hasSites) ring = ring.WithSites([]);
        var leaver = ring.PreferenceList(Nodes.Partition, 3).Primaries[1];
        Assert.Null(RingPlanner.Plan(ring, [new RingChange.Leave(leaver)], null, out var plan));
        var hint = new HintId(leaver, Nodes.Partition, new BucketKey(BucketName.Default, Key.Of("k")));
        table.TryKeep(hint, 1, counts: true, TimeSpan.Zero, effects);
        ring = plan!.Next;
        for (var phase = MovePhase.WriteBothReadOld; phase <= MovePhase.Done; phase++)
        {
            ring = RingSteps.Advance(ring, new Dictionary<PartitionId, MovePhase> { [Nodes.Partition] = phase });
            table.OnTick(TimeSpan.Zero, ring, _ => true, effects);
            Assert.Equal(phase == MovePhase.Done, effects.Count > 0);
        }
    }

    [Fact]
    public void A_move_leaves_in_two_sites_what_two_primaries_had_in_two_sites() => Seeds.Run(0, 30, 3_000, seed =>
    {
        var random = new Random(seed);
        var settled = RingOf(Layouts[seed % Layouts.Length]);
        var staying = settled.Members.Select(member => member.Id).Where(_ => random.Next(4) > 0).ToArray();
        if (!SiteRules.SpansSites(settled, staying)) return;
        var ring = RingPlanner.WithMoves(settled, [.. random.GetItems(staying, settled.PartitionCount)]);
        foreach (var move in ring.Partitions.Select(partition => PartitionMove.Of(ring, partition)).OfType<PartitionMove>())
        {
            var pairs =
                from one in move.Old
                from other in move.Old
                where ring.SiteOf(one) != ring.SiteOf(other)
                select new[] { one, other };
            Assert.All(pairs, pair => Assert.True(SiteRules.SpansSites(ring, pair.Intersect(move.New)
                .Concat(move.Fills.Where(fill => fill.Sources.Intersect(pair).Any()).Select(fill => fill.Receiver)))));
            if (move.Old.Select(ring.SiteOf).Intersect(move.New.Select(ring.SiteOf)).Count() == 3)
                Assert.All(move.Fills, fill => Assert.Equal(ring.SiteOf(fill.Receiver), ring.SiteOf(fill.Sources[0])));
        }
    });

    private static int SitesOf(PreferenceList list, IEnumerable<NodeId> nodes) => nodes.DistinctBy(list.SiteOf).Count();

    private static IEnumerable<RingMember> MembersOf(string layout) =>
        layout.Select((site, i) => Rings.Member(i + 1, rack: $"{site}"));

    private static Ring RingOf(string layout) =>
        RingPlanner.Create(Rings.Cluster, MembersOf(layout), 64, 3).WithSites("a", "b", "c", "d");

    private static PreferenceList ListOf(string layout, int n, Random random, bool isMoving = false)
    {
        var racks = MembersOf(layout).ToDictionary(member => member.Id, member => member.Rack);
        var phase = isMoving ? MovePhase.WriteBothReadOld : MovePhase.None;
        return new PreferenceList(RingEpoch.First, Nodes.Partition, n, phase, Order(), Order(), ["a", "b", "c", "d"], racks);

        ImmutableArray<NodeId> Order() => RingWalk.Order([.. racks.Keys.OrderBy(_ => random.Next())], new(0), racks, racks.Count);
    }

    /// <summary>Runs a write, with replies in any order. Returns its result, and the copies that exist at that time.</summary>
    private static (RequestResult Result, List<Copy> Copies) Write(
        PreferenceList list, Quorum quorum, Func<NodeId, bool> isUp, Random random, bool hasFaults = false)
    {
        if (CoordinatorChoice.Of(list, isUp) is not { } self) return (RequestResult.NotDone, []);
        var hasTerm = hasFaults && list.IsPrimary(self) && random.Next(2) == 0;
        var put = new PutOperation(self, list, quorum, isUp, 9 * Second, Second)
        {
            HasTerm = hasTerm, PrimariesFirst = random.Next(2) == 0,
        };
        var effects = new List<PutEffect>();
        var sent = new List<Copy>();
        var stored = new List<Copy>();
        put.Start(effects);
        for (var next = 0; ;)
        {
            for (; next < effects.Count; next++)
            {
                if (effects[next] is PutEffect.Reply reply) return (reply.Outcome.Result, stored);
                if (effects[next] is PutEffect.Send send) Send(send.Node, send.FallbackFor);
                if (effects[next] is PutEffect.SendVerdict { Verdict: ProposalVerdict.Accepted }) Send(self, null);
                if (effects[next] is not PutEffect.Mint mint) continue;
                if (!hasTerm) Send(self, mint.FallbackFor);
                put.OnMinted(Nodes.Dot(self, 1), Nodes.Single(self, 1), effects);
            }

            if (sent.Count == 0) return (RequestResult.Unknown, stored);
            var copy = sent[random.Next(sent.Count)];
            sent.Remove(copy);
            if (Fails()) put.OnHedge(effects);
            else if (Fails()) put.OnRefused(copy.Holder, Refusal.Unreachable, RingEpoch.None, effects);
            else
            {
                stored.Add(copy);
                put.OnAck(copy.Holder, copy.IsDurable, effects);
            }
        }

        bool Fails() => hasFaults && random.Next(10) == 0;

        void Send(NodeId node, NodeId? primary) => sent.Add(new Copy(node, primary ?? node, IsDurable: !Fails()));
    }

    private sealed record Copy(NodeId Holder, NodeId Primary, bool IsDurable);
}
