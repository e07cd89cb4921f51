using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Placement;

/// <summary>The planner's laws for quorum buckets whose N is below the ring's.</summary>
public sealed class SmallerBucketProperties
{
    [Fact]
    [Trait("Run", "Release")]
    public void A_write_on_a_majority_of_a_buckets_primaries_stays_on_a_majority() => Seeds.Run(0, 24, 1_000, seed =>
    {
        var random = new Random(seed);
        var hasSites = seed % 2 == 0;
        var replicas = random.Next(3, 6);
        var ring = hasSites
            ? SitedRings.Of("abcabcd"[..random.Next(3, 8)], replicas)
            : Plain(random.Next(2, 8), replicas);
        int[] sizes = [.. Enumerable.Range(1, replicas).Where(n => (n > 1 || !hasSites) && random.Next(4) > 0)];
        ring = sizes.Aggregate(ring, (before, n) => With(before, Bucket($"n{n}", n)));
        var join = SitedRings.Join(9, hasSites ? "b" : "");
        var node = ring.Members[random.Next(ring.Members.Length)].Id;
        RingChange[][] changes =
            [[join], [new RingChange.Leave(node)], [join, new RingChange.Leave(node)], [new RingChange.Remove(node)]];
        var next = SitedRings.Plan(ring, changes[seed / 2 % changes.Length]).Next;
        foreach (var partition in next.Partitions)
        {
            foreach (var n in sizes) CheckCopies(next, partition, n);
        }
    });

    [Theory]
    [InlineData(BucketPolicy.Siblings, 3)]
    [InlineData(BucketPolicy.Strong, 1)]
    public void Other_buckets_add_no_fill(BucketPolicy policy, int n) => Assert.Equal(
        FillsOf(Joining(Plain(4, 3))),
        FillsOf(Joining(With(Plain(4, 3), Bucket("other", n) with { Policy = policy }))));

    [Fact]
    public void No_bucket_takes_a_fill_from_a_move()
    {
        var ring = Joining(With(Plain(4, 3), Bucket("two", 2)));
        foreach (var allowed in new[] { Bucket("a", 2), Bucket("a", 3), Bucket("a", 1) with { Policy = BucketPolicy.Strong } })
            Assert.Equal(FillsOf(ring), FillsOf(With(ring, allowed)));
        Assert.Empty(FillsOf(ring).Except(FillsOf(With(ring, Bucket("a", 1)))));
        var drop = new BucketChange.Drop(BucketName.Create("two"));
        Assert.Equal(BucketProblem.Moving, RingSteps.ChangeBucket(ring, drop, out _)?.Problem);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_bucket_that_is_created_during_a_change_adds_its_moves(int n)
    {
        var ring = Plain(3, 3);
        var reordering = RingPlanner.WithMoves(ring, [.. ring.Owners.Reverse()]);
        var next = With(reordering, Bucket("small", n));
        Assert.NotEqual(reordering.Phases.ToList(), next.Phases.ToList());
        foreach (var partition in next.Partitions) CheckCopies(next, partition, n);
    }

    [Theory]
    [InlineData(3, 2, 1)]
    [InlineData(6, 3, 1)]
    [InlineData(6, 3, 2)]
    public void A_recovery_keeps_the_surviving_primaries_of_a_bucket(int nodes, int survivors, int n)
    {
        var ring = With(Plain(nodes, 3), Bucket("small", n));
        var lost = ring.Members.Skip(survivors).Select(member => member.Id).ToHashSet();
        var recovered = DisasterRecovery.Recover(ring, lost);
        Assert.All(ring.Partitions, partition => Assert.Empty(
            ring.PreferenceList(partition, n).Primaries.Except(lost).Except(recovered.PreferenceList(partition, n).Primaries)));
    }

    private static void CheckCopies(Ring ring, PartitionId partition, int n)
    {
        var old = ring.OldOrder(partition).Take(n).ToList();
        var next = ring.NewOrder(partition).Take(n).ToHashSet();
        if (next.SetEquals(old)) return;
        Assert.Equal(MovePhase.Waiting, ring.PhaseOf(partition));
        var move = PartitionMove.Of(ring, partition)!;
        Assert.Distinct(move.Fills.Select(fill => fill.Receiver));
        Assert.DoesNotContain(move.Fills, fill => fill.Sources.Contains(fill.Receiver) || fill.Sources.Any(ring.IsLost));
        for (var chosen = 1; chosen < 1 << old.Count; chosen++)
        {
            var holders = old.Where((_, place) => (chosen & (1 << place)) != 0).ToList();
            if (holders.Count <= old.Count / 2) continue;
            // Anti-entropy may have copied the write to another of the ring's primaries.
            if (holders.TrueForAll(ring.IsLost)) holders.Add(move.Old[^1]);
            var filled = move.Fills.Where(fill => fill.Sources.Any(holders.Contains)).Select(fill => fill.Receiver);
            var after = next.Intersect(holders.Concat(filled)).ToList();
            Assert.True(after.Count > next.Count / 2, $"N = {n}: {after.Count} primaries of {partition} have the write");
            if (ring.HasSites && SiteRules.SpansSites(ring, holders)) Assert.True(SiteRules.SpansSites(ring, after));
        }
    }

    private static Ring Plain(int nodes, int replicas) => SitedRings.WithRacks(new string(' ', nodes), replicas).Next();

    private static Ring Joining(Ring ring) => SitedRings.Plan(ring, SitedRings.Join(9, "")).Next;

    private static BucketChange.Create Bucket(string name, int n) =>
        new(BucketName.Create(name), BucketPolicy.Siblings, Quorum.OfMajorities(n, sloppy: false));

    private static Ring With(Ring ring, BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(ring, change, out var next));
        return next!;
    }

    private static IEnumerable<(PartitionId, NodeId, NodeId)> FillsOf(Ring ring) =>
        from move in RingPlanner.MovesOf(ring, partitionBytes: null)
        from fill in move.Fills
        from source in fill.Sources
        select (move.Partition, fill.Receiver, source);
}
