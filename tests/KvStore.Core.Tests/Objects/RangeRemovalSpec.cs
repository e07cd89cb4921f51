using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Objects;
using static KvStore.Core.Tests.Objects.ObjectOperations;
using static KvStore.Core.Tests.Objects.TestReplica;

namespace KvStore.Core.Tests.Objects;

/// <summary>Removing a range of members gives the same result as removing each of them, at a far lower cost.</summary>
public sealed class RangeRemovalSpec
{
    [Theory]
    [InlineData((int)ObjectType.Set)]
    [InlineData((int)ObjectType.SortedSet)]
    public void Removed_ranges_merge_like_single_removals_from_full_states(int number) => Seeds.Run(1, 10, 10, seed =>
    {
        var random = new Random(seed);
        var type = (ObjectType)number;
        var paged = new TestReplicaSet(random.Next(2) == 0 ? TestReplicaSet.Paged : 3000) { HasRanges = false };
        var model = new TestReplicaSet(int.MaxValue);
        var upgradeAt = random.Next(8);
        for (var step = 0; step < 24; step++)
        {
            paged.HasRanges = step >= upgradeAt;
            var writer = random.Next(3) == 0 ? random.Next(3) : 0;
            var commands = Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next()).ToList();
            var change = paged.All[writer].Run([.. commands.Select(one => Command(type, one, isSingle: false))]);
            var whole = model.All[writer].Run([.. commands.Select(one => Command(type, one, isSingle: true))]);
            foreach (var i in Enumerable.Range(0, 3).Where(i => i != writer && random.Next(4) > 0))
            {
                paged.All[i].Merge(change);
                model.All[i].Merge(whole);
            }
            Assert.Equal(model.All.Select(one => one.Shown), paged.All.Select(one => one.Shown));
        }
        Assert.Equal(model.Heal(), paged.Heal());
    });

    [Fact]
    public void A_range_is_removed_without_reading_its_members_or_sending_their_names()
    {
        var (all, a, b) = new TestReplicaSet(TestReplicaSet.Paged);
        for (var start = 0; start < 20_000; start += 1000) b.Merge(a.Run(Add(ObjectType.Set, start, 1000)));
        var pagesBefore = b.Pages.Count;
        a.PagesRead.Clear();
        b.PagesRead.Clear();

        var change = a.Run(On(ObjectType.Set, set => set.Without(new CellSpan(NameOf(10), NameOf(14_999)))));
        b.Merge(change);

        Assert.InRange(Encode(change).Length, 0, 300);
        Assert.All([a, b], one => Assert.InRange(one.PagesRead.Count, 0, pagesBefore / 10));
        var pages = b.Effects.OfType<Core.Replication.ReplicaEffect.Store>().Single().Pages!;
        Assert.InRange(pages.Pages.Count, 0, pagesBefore / 10);
        Assert.Equal(5010, b.Content.Members!.Count);
        all.Heal();
    }

    [Fact]
    public void A_member_that_the_other_side_has_added_inside_a_removed_range_survives()
    {
        var (all, a, b) = new TestReplicaSet(TestReplicaSet.Paged);
        b.Merge(a.Run(Add(ObjectType.Set, 0, 1000)));
        b.Run(Add(ObjectType.Set, 500, 1));

        b.Merge(a.Run(On(ObjectType.Set, set => set.Without(new CellSpan(NameOf(1), NameOf(999))))));

        Assert.Equal("00000= 00500=", b.Shown);
        Assert.Equal("00000= 00500=", all.Heal());
    }

    [Fact]
    public void A_change_that_arrives_twice_keeps_what_it_has_written_inside_its_range()
    {
        var (_, a, b) = new TestReplicaSet(TestReplicaSet.Paged);
        b.Merge(a.Run(Add(ObjectType.Set, 0, 100)));
        b.Run(Add(ObjectType.Set, 200, 1));
        var cut = On(ObjectType.Set, set => set.Without(new CellSpan(NameOf(1), NameOf(99))));
        var change = a.Run(cut, Add(ObjectType.Set, 50, 1));
        b.Merge(change);

        // A replica ignores an older state before it looks at the change, so the change is applied directly.
        var cells = change.Cells.Change!.ApplyTo(
            b.Cells, new KnownWrites(b.State.Context, SeenEvents.None), new KnownWrites(change.Context, SeenEvents.None));

        Assert.Equal(b.State.Cells.Sum, cells.Sum);
        Assert.Equal("00000= 00050= 00200=", b.Shown);
    }

    private static byte[] NameOf(int number) => Bytes($"{number:D5}");

    private static Func<KeyContent, KeyContent?> Add(ObjectType type, int first, int count, int seed = 0) => On(type, members =>
        Enumerable.Range(first, count).Aggregate(members, (all, number) =>
            all.With(NameOf(number), type == ObjectType.Set ? default : Score.Write((number * 7L + seed) % 101))));

    /// <summary>Adds members, or removes a range of them: either one by one, or as a command would.</summary>
    private static Func<KeyContent, KeyContent?> Command(ObjectType type, int seed, bool isSingle)
    {
        var random = new Random(seed);
        if (random.Next(2) == 0) return Add(type, random.Next(1500), random.Next(1, 900), seed);
        var from = random.NextDouble();
        var share = random.NextDouble();
        return On(type, members =>
        {
            var first = (long)(members.Count * from * from);
            var ordered = type == ObjectType.SortedSet ? members.ByScoreFrom(first) : members.From(first);
            var names = ordered.Take((int)(members.Count * share)).Select(member => member.Name).ToList();
            if (names.Count == 0) return members;
            if (isSingle) return names.Aggregate(members, (all, name) => all.Without(name));
            return members.HasRanges ? members.Without(new CellSpan(names[0], names[^1])) : members.WithoutAll(names);
        });
    }
}
