using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

public sealed class WriteCountSpec
{
    private static readonly NodeId[] All = [A, B, C, D, E];
    private static readonly Refusal[] Refusals = Enum.GetValues<Refusal>()[1..];
    private static readonly TimeSpan HedgeAfter = TimeSpan.FromMilliseconds(50);

    [Fact]
    public void Counting_and_then_handing_over_has_the_effects_of_the_operation_alone() => Seeds.Run(0, 5_000, 500_000, Compare);

    [Fact]
    public void Only_a_primary_of_a_settled_partition_with_at_most_three_counts()
    {
        Assert.True(WriteCount.Supports(Settled(), A));
        Assert.False(WriteCount.Supports(Settled(), D));
        Assert.False(WriteCount.Supports(Moving(2, MovePhase.WriteBothReadOld), A));
        Assert.False(WriteCount.Supports(new PreferenceList(default, Partition, 5, MovePhase.None, [.. All], [.. All]), A));
    }

    private static void Compare(int seed)
    {
        var random = new Random(seed);
        ImmutableArray<NodeId> nodes = [.. All[..random.Next(1, 6)]];
        var list = Few(1, MovePhase.None, nodes, nodes);
        var set = Single(A, 1);
        var quorum = Quorum.Create(3, 2, random.Next(1, 4), pr: 0, Rarely(), Rarely(), sloppy: Flip());
        var hasTerm = nodes.Length >= 3 && Flip();
        var primariesFirst = Flip();
        var isMinted = random.Next(5) > 0;
        HashSet<NodeId> down = [], slow = [];
        List<PutEffect> expected = [], actual = [], timers = [];
        var alone = Operation();
        var resumed = Operation();
        var count = new WriteCount(list, quorum, hasTerm);

        alone.Start(timers);
        if (isMinted) alone.OnMinted(Dot(A, 1), set, timers);
        var sentTo = timers.OfType<PutEffect.Send>().Select(send => send.Node);
        Assert.Equal(list.Primaries.Where(node => isMinted && node != A), sentTo);
        while (isMinted && random.Next(4) > 0)
        {
            var from = list.Primaries[random.Next(list.Primaries.Length)];
            var durable = random.Next(4) > 0;
            var steps = count.OnAck(from, durable);
            if (steps == WriteSteps.HandOver) break;
            alone.OnAck(from, durable, expected);
            var done = new PutOutcome(RequestResult.Done, PutReason.None, Refusal.None, count.Tally, Dot(A, 1), set);
            if (steps.HasFlag(WriteSteps.Accept)) actual.Add(new PutEffect.SendVerdict(ProposalVerdict.Accepted));
            if (steps.HasFlag(WriteSteps.Reply)) actual.Add(new PutEffect.Reply(done));
            if (steps.HasFlag(WriteSteps.Finish)) actual.Add(PutEffect.Finish.Instance);
            Assert.True(expected.SequenceEqual(actual));
            if (steps.HasFlag(WriteSteps.Finish)) return;
        }

        var elapsed = HedgeAfter / 5;
        expected.AddRange(timers.OfType<PutEffect.StartTimer>());
        expected.AddRange(timers.OfType<PutEffect.StartHedgeTimer>().Select(t => t with { After = t.After - elapsed }));
        if (Flip()) down.Add(All[random.Next(1, 5)]);
        resumed.Resume(count, isMinted ? Dot(A, 1) : null, isMinted ? set : null, elapsed, actual);
        for (var i = 0; i < 12; i++)
        {
            if (random.Next(8) == 0) (Flip() ? down : slow).Add(All[random.Next(1, 5)]);
            var from = nodes[random.Next(nodes.Length)];
            var durable = Flip();
            var refusal = Refusals[random.Next(Refusals.Length)];
            var next = Moving(2, MovePhase.WriteBothReadOld);
            Action<PutOperation, List<PutEffect>> step = (i == 11 ? -1 : random.Next(10)) switch
            {
                -1 => (put, effects) => put.OnTimeout(effects),
                0 => (put, effects) => put.OnHedge(effects),
                1 => (put, effects) => put.OnPreferenceList(next, effects),
                2 or 3 => (put, effects) => put.OnRefused(isMinted ? from : A, refusal, next.Epoch, effects),
                4 or 5 => (put, effects) => put.OnMinted(Dot(A, 1), set, effects),
                _ => (put, effects) => put.OnAck(from, durable, effects),
            };
            step(alone, expected);
            step(resumed, actual);
            Assert.True(expected.SequenceEqual(actual));
        }

        bool Flip() => random.Next(2) == 0;

        int Rarely() => Math.Max(0, random.Next(-4, 4));

        PutOperation Operation() => new(A, list, quorum, node => !down.Contains(node), 100 * HedgeAfter, HedgeAfter)
        {
            HasTerm = hasTerm, PrimariesFirst = primariesFirst, IsSlow = slow.Contains, IsOverdue = slow.Contains,
        };
    }
}
