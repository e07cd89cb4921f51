using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Changes;

public sealed class FeedPositionSpec
{
    private static readonly Ring Five = Rings.Of(5);
    private static readonly BucketDefinition Bucket = Five.Buckets.Find(BucketName.Default)! with
    {
        Feed = new FeedSettings(TimeSpan.FromDays(1), FeedSettings.DefaultBytes, Five.Epoch),
    };

    private static readonly FeedCursors Start = FeedCursors.Begin(Five, Bucket, Pages(silent: []))!;

    [Fact]
    public void A_position_keeps_its_fields_and_refuses_any_changed_character()
    {
        var position = FeedPosition.Begin(Five, Bucket, Start) with
        {
            PageAfter = Key.Of("a"), Scan = ScanPosition.Start, ScanAfter = Key.Of("b"), Recent = [1, ulong.MaxValue],
            Unfinished = new UnfinishedKey(Key.Of("c"), ObjectType.Hash, "field"u8.ToArray()),
        };
        var text = position.ToText(Bucket.Name);

        Assert.Equal(text, FeedPosition.Parse(text, Bucket.Name)!.ToText(Bucket.Name));
        Assert.Null(FeedPosition.Parse(text, BucketName.Create("other")));
        for (var i = 0; i < text.Length; i++)
        {
            Assert.Null(FeedPosition.Parse(text[..i], Bucket.Name));
            Assert.Null(FeedPosition.Parse($"{text[..i]}{(text[i] == 'w' ? 'g' : 'w')}{text[(i + 1)..]}", Bucket.Name));
        }
    }

    [Fact]
    public void A_reader_cannot_begin_while_the_silent_nodes_could_have_a_whole_write()
    {
        Assert.NotNull(FeedCursors.Begin(Five, Bucket, Pages(silent: [1])));
        Assert.Null(FeedCursors.Begin(Five, Bucket, Pages(silent: [1, 2])));
    }

    [Fact]
    public void A_loss_is_forgotten_only_after_all_lists_were_read_past_it()
    {
        var oneLost = After(Start, Pages(silent: [], gaps: 1));
        var secondGap = Pages(silent: [], gaps: 2);

        Assert.False(oneLost.MayHaveMissed);
        Assert.True(oneLost.Reading(secondGap).MayHaveMissed);
        Assert.True(After(oneLost, Pages(silent: [3])).Reading(secondGap).MayHaveMissed);
        Assert.False(After(oneLost, Pages(silent: [])).Reading(secondGap).MayHaveMissed);
    }

    [Fact]
    public void A_reader_is_not_current_beside_a_lost_list_and_a_silent_one()
    {
        Assert.True(Start.IsCurrent(Pages(silent: [2])));
        Assert.False(After(Start, Pages(silent: [], gaps: 1)).IsCurrent(Pages(silent: [2])));
    }

    [Fact]
    public void Nodes_that_have_joined_and_left_since_the_last_read_count_as_lost()
    {
        Assert.False(Start.Following(AfterVisitsOf(6), Bucket).MayHaveMissed);
        Assert.True(Start.Following(AfterVisitsOf(6, 7), Bucket).MayHaveMissed);
    }

    private static Ring AfterVisitsOf(params int[] nodes)
    {
        var ring = Five;
        foreach (var node in nodes)
        {
            var members = ring.Members.Add(Rings.Member(node)).OrderBy(static member => member.Id);
            var joined = ring.With(ring.Epoch.Next(), [.. members], ring.Owners);
            ring = joined.With(joined.Epoch.Next(), Five.Members, ring.Owners);
        }
        return ring;
    }

    private static FeedCursors After(FeedCursors cursors, Dictionary<NodeId, ListPage> pages) =>
        cursors.Reading(pages).Passing(pages, Five, Bucket);

    private static Dictionary<NodeId, ListPage> Pages(int[] silent, params int[] gaps) => Enumerable.Range(1, 5).Except(silent)
        .ToDictionary(Rings.Node, node => ListPage.AtEnd(new RecordNumber(1, 1), hasGap: gaps.Contains(node)));
}
