using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Hints;

public sealed class HintTableSpec
{
    private static readonly Ring Ring = Rings.Of(5, 64);
    private static readonly PreferenceList List = Ring.PreferenceList(new PartitionId(9), 3);
    private static readonly NodeId Primary = List.Primaries[0];
    private readonly List<HintEffect> _effects = [];
    private readonly HintTable _book = new(new HintOptions { MaxHints = 10, MaxBytes = 1_000, MaxAsk = 4 });

    [Fact]
    public void Writes_to_one_key_coalesce_into_one_hint()
    {
        for (var write = 1; write <= 5; write++)
            Keep("a", bytes: write * 10);
        Assert.Equal((1, 50L), (_book.Count, _book.Bytes));
    }

    [Fact]
    public void A_hint_is_deleted_when_its_primary_has_it_on_disk_and_not_before()
    {
        Keep("a");
        var deliver = Deliver(Primary);
        Assert.Equal(1, _book.Count);
        _book.OnDelivered(deliver.Hint, deliver.Generation, _effects);
        Assert.True(Assert.IsType<HintEffect.Remove>(_effects[^1]).DropsCopy);
        Assert.Equal((0, 0L), (_book.Count, _book.Bytes));
    }

    [Fact]
    public void A_full_table_keeps_the_other_hints_of_a_counted_copy()
    {
        for (var key = 0; key < 10; key++)
            Keep($"{key}");

        Assert.True(Keep("0", counts: false, primary: List.Primaries[1]));
        Assert.Equal(11, _book.Count);
        Assert.Empty(_effects);
    }

    [Fact]
    public void A_copy_kept_for_two_primaries_is_deleted_after_the_second_delivery_and_not_before()
    {
        var other = List.Primaries[1];
        Keep("a");
        Keep("a", primary: other);
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        foreach (var primary in new[] { Primary, other })
        {
            _book.OnGranted(primary, 10, 1_000, Ring, _ => true, _effects);
            var deliver = Assert.IsType<HintEffect.Deliver>(_effects[^1]);
            _book.OnDelivered(deliver.Hint, deliver.Generation, _effects);
            Assert.Equal(primary == other, Assert.IsType<HintEffect.Remove>(_effects[^1]).DropsCopy);
        }
    }

    [Fact]
    public void A_write_that_arrives_during_a_delivery_is_delivered_too()
    {
        Keep("a");
        var first = Deliver(Primary);
        Keep("a", bytes: 20);
        _book.OnDelivered(first.Hint, first.Generation, _effects);
        Assert.Equal(1, _book.Count);
        Assert.True(Deliver(Primary).Generation > first.Generation);
    }

    [Fact]
    public void A_late_reply_does_not_delete_a_newer_hint_for_the_same_key()
    {
        Keep("a");
        var late = Deliver(Primary);
        _book.OnUndelivered(late.Hint);
        var second = Deliver(Primary);
        _book.OnDelivered(second.Hint, second.Generation, _effects);
        Keep("a");
        _book.OnDelivered(late.Hint, late.Generation, _effects);
        Assert.Equal(1, _book.Count);
        Assert.Equal(Primary, Deliver(Primary).To);
    }

    [Fact]
    public void A_delivery_that_read_the_key_before_the_copy_was_stored_does_not_end_its_hint()
    {
        Keep("a");
        var early = Deliver(Primary);
        Assert.False(_book.OnStored(early.Hint, 10, TimeSpan.Zero));
        _book.OnDelivered(early.Hint, early.Generation, _effects);
        Assert.Equal(1, _book.Count);
        Assert.Equal(Primary, Deliver(Primary).To);
    }

    [Fact]
    public void A_copy_that_is_stored_after_its_hint_has_ended_is_kept_again()
    {
        Keep("a");
        var early = Deliver(Primary);
        _book.OnDelivered(early.Hint, early.Generation, _effects);
        Assert.True(_book.OnStored(early.Hint, 10, TimeSpan.Zero));
        Assert.Equal((1, 10L), (_book.Count, _book.Bytes));
        Assert.Equal(Primary, Deliver(Primary).To);
    }

    [Fact]
    public void A_copy_that_is_stored_while_the_hints_are_read_from_disk_is_kept_once()
    {
        var id = new HintId(Primary, List.Partition, new BucketKey(BucketName.Default, Key.Of("a")));
        _book.OnStored(id, 10, TimeSpan.Zero);
        _book.Recover(id, 10, counts: true, TimeSpan.Zero);
        Assert.Equal((1, 10L), (_book.Count, _book.Bytes));
        Assert.Equal(Primary, Deliver(Primary).To);
    }

    [Fact]
    public void An_unconfirmed_delivery_is_tried_again()
    {
        Keep("a");
        _book.OnUndelivered(Deliver(Primary).Hint);
        var again = Deliver(Primary);
        Assert.Equal((Primary, false), (again.To, again.IsOnBehalf));
    }

    [Fact]
    public void Nothing_is_sent_to_an_unreachable_primary()
    {
        Keep("a");
        _book.OnTick(TimeSpan.Zero, Ring, node => node != Primary, _effects);
        Assert.Empty(_effects);
    }

    [Fact]
    public void A_full_hint_table_refuses_writes_and_an_uncounted_hint_leaves_its_partition_dirty()
    {
        for (var key = 0; key < 10; key++)
            Assert.True(Keep($"k{key}"));
        Assert.False(Keep("more"));
        Assert.Empty(_effects);
        Assert.False(Keep("more", counts: false));
        Assert.Equal(new HintEffect.MarkDirty(Primary, List.Partition), Assert.Single(_effects));
        Assert.Equal(10, _book.Count);
    }

    [Fact]
    public void Past_the_window_an_uncounted_hint_is_dropped_and_leaves_its_partition_dirty()
    {
        Keep("a", counts: false);
        _book.OnTick(TimeSpan.FromHours(4), Ring, node => node != Primary, _effects);
        Assert.Collection(
            _effects,
            effect => Assert.IsType<HintEffect.MarkDirty>(effect),
            effect => Assert.False(Assert.IsType<HintEffect.Remove>(effect).DropsCopy));
        Assert.Equal(0, _book.Count);
    }

    /// <summary>A fallback takes part in no exchange, so marking its own partition dirty would repair nothing.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Past_the_window_a_fallback_still_delivers_its_uncounted_hint(bool hasReturned)
    {
        var other = List.Primaries[1];
        Keep("a", counts: false);
        Keep("a", primary: other);
        bool IsReachable(NodeId node) => hasReturned || node != Primary;
        _book.OnTick(TimeSpan.FromHours(4), Ring, IsReachable, _effects);

        var target = hasReturned ? Primary : other;
        _book.OnGranted(target, 10, 1_000, Ring, IsReachable, _effects);
        var deliver = Assert.Single(_effects.OfType<HintEffect.Deliver>(), effect => effect.Hint.Primary == Primary);
        Assert.Equal(target, deliver.To);
        Assert.Equal(!hasReturned, deliver.IsOnBehalf);
    }

    [Fact]
    public void An_overdue_hint_that_gains_a_write_during_its_last_delivery_leaves_its_partition_dirty_again()
    {
        Keep("a", counts: false);
        var last = Deliver(Primary);
        _book.OnTick(TimeSpan.FromHours(4), Ring, _ => true, _effects);
        _effects.Clear();
        Keep("a", counts: false);
        _book.OnUndelivered(last.Hint);

        _book.OnTick(TimeSpan.FromHours(4), Ring, _ => true, _effects);
        Assert.Equal(0, _book.Count);
        Assert.Contains(new HintEffect.MarkDirty(Primary, List.Partition), _effects);
    }

    [Fact]
    public void Past_the_window_a_counted_copy_goes_to_another_primary_and_is_never_just_dropped()
    {
        Keep("a");
        _book.OnTick(TimeSpan.FromHours(4), Ring, node => node != Primary, _effects);
        Assert.Contains(_effects, effect => effect is HintEffect.MarkDirty);
        Assert.Equal(1, _book.Count);
        var other = List.Primaries[1];
        _book.OnGranted(other, 10, 1_000, Ring, node => node != Primary, _effects);
        var deliver = Assert.IsType<HintEffect.Deliver>(_effects[^1]);
        Assert.Equal((other, Primary, true), (deliver.To, deliver.Hint.Primary, deliver.IsOnBehalf));
    }

    [Fact]
    public void A_hint_for_a_former_primary_goes_to_a_current_one()
    {
        var stranger = Ring.Members.First(member => !List.IsPrimary(member.Id)).Id;
        Keep("a", primary: stranger);
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(Primary, Assert.IsType<HintEffect.RequestQuota>(Assert.Single(_effects)).To);
    }

    [Fact]
    public void A_hint_for_a_former_primary_skips_a_lost_one_that_runs_again()
    {
        var lost = Ring.Member(Primary)!;
        var members = Ring.Members.Replace(lost, lost with { Status = RingMemberStatus.Removing });
        var ring = Ring.With(Ring.Epoch.Next(), members, Ring.Owners);
        Keep("a", primary: Ring.Members.First(member => !List.IsPrimary(member.Id)).Id);
        _book.OnTick(TimeSpan.Zero, ring, _ => true, _effects);
        Assert.Equal(List.Primaries[1], Assert.IsType<HintEffect.RequestQuota>(Assert.Single(_effects)).To);
    }

    [Fact]
    public void A_delivery_stays_within_its_quota()
    {
        for (var key = 0; key < 4; key++)
            Keep($"k{key}", bytes: 100);
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        _effects.Clear();
        _book.OnGranted(Primary, hints: 4, bytes: 250, Ring, _ => true, _effects);
        Assert.Equal(2, _effects.OfType<HintEffect.Deliver>().Count());
    }

    [Fact]
    public void A_quota_request_states_the_size_of_the_oldest_hint()
    {
        Keep("old", bytes: 200);
        Keep("new", bytes: 30);
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(new HintEffect.RequestQuota(Primary, 2, 230, First: 200), Assert.Single(_effects));
    }

    [Fact]
    public void A_hint_that_exceeds_the_remaining_quota_lets_others_pass_and_goes_first_next_time()
    {
        Keep("a", bytes: 100);
        Keep("b", bytes: 200);
        Keep("c", bytes: 50);
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        _effects.Clear();
        _book.OnGranted(Primary, hints: 3, bytes: 160, Ring, _ => true, _effects);
        Assert.Equal(["a", "c"], _effects.OfType<HintEffect.Deliver>().Select(deliver => deliver.Hint.Key.Key.ToString()));
        _effects.Clear();
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(new HintEffect.RequestQuota(Primary, 1, 200, First: 200), Assert.Single(_effects));
    }

    [Fact]
    public void No_quota_is_requested_while_deliveries_in_flight_are_at_their_limit()
    {
        var book = new HintTable(new HintOptions { MaxInFlight = 2 });
        for (var key = 0; key < 3; key++)
        {
            var id = new HintId(Primary, List.Partition, new BucketKey(BucketName.Default, Key.Of($"k{key}")));
            Assert.True(book.TryKeep(id, 10, counts: true, TimeSpan.Zero, _effects));
        }

        book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(new HintEffect.RequestQuota(Primary, 2, 20, First: 10), Assert.Single(_effects));
        book.OnGranted(Primary, 2, 20, Ring, _ => true, _effects);
        var first = _effects.OfType<HintEffect.Deliver>().First();
        _effects.Clear();
        book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Empty(_effects);
        book.OnDelivered(first.Hint, first.Generation, _effects);
        _effects.Clear();
        book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(new HintEffect.RequestQuota(Primary, 1, 10, First: 10), Assert.Single(_effects));
    }

    [Theory]
    [InlineData(100, 2048)]
    [InlineData(1 << 15, 192)]
    [InlineData(1 << 20, 64)]
    public void A_distant_primary_gets_one_bounded_round_at_a_time_whose_quota_is_requested_ahead(int bytes, int round)
    {
        var book = new HintTable(new HintOptions()) { Distances = new(new() { [Primary] = new(TimeSpan.FromMilliseconds(80)) }) };
        for (var key = 0; key < 3 * round; key++)
        {
            var id = new HintId(Primary, List.Partition, new BucketKey(BucketName.Default, Key.Of($"k{key}")));
            book.TryKeep(id, bytes, counts: true, TimeSpan.Zero, _effects);
        }
        book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        for (var grants = 0; grants < 2; grants++)
        {
            var asked = Assert.IsType<HintEffect.RequestQuota>(_effects[^1]);
            book.OnGranted(Primary, asked.Hints, asked.Bytes, Ring, _ => true, _effects);
        }
        var sent = _effects.OfType<HintEffect.Deliver>().ToList();
        Assert.Equal(round, sent.Count);

        sent.ForEach(deliver => book.OnDelivered(deliver.Hint, deliver.Generation, _effects));
        book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(2 * round, _effects.OfType<HintEffect.Deliver>().Count());
    }

    [Fact]
    public void A_tick_does_not_search_the_hints_while_no_further_delivery_fits()
    {
        var table = new HintTable(new HintOptions { MaxInFlight = 1 });
        foreach (var key in (string[])["a", "b"])
        {
            var id = new HintId(Primary, List.Partition, new BucketKey(BucketName.Default, Key.Of(key)));
            table.TryKeep(id, bytes: 10, counts: true, TimeSpan.Zero, _effects);
        }
        table.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        table.OnGranted(Primary, 1, 1_000, Ring, _ => true, _effects);
        var considered = new HashSet<NodeId>();

        table.OnTick(TimeSpan.Zero, Ring, isReachable: considered.Add, _effects);

        Assert.Single(_effects.OfType<HintEffect.Deliver>());
        Assert.Empty(considered);
    }

    [Fact]
    public void A_tick_does_not_visit_each_hint_that_waits_for_an_unreachable_primary()
    {
        var table = new HintTable(new HintOptions());
        for (var key = 0; key < 1000; key++)
        {
            var id = new HintId(Primary, List.Partition, new BucketKey(BucketName.Default, Key.Of($"{key}")));
            table.TryKeep(id, bytes: 10, counts: true, TimeSpan.Zero, _effects);
        }
        var lookups = 0;

        table.OnTick(TimeSpan.Zero, Ring, IsReachable, _effects);

        Assert.Empty(_effects);
        Assert.Equal(1, lookups);

        bool IsReachable(NodeId node)
        {
            lookups++;
            return node != Primary;
        }
    }

    private bool Keep(string key, int bytes = 10, bool counts = true, NodeId primary = default) => _book.TryKeep(
        new HintId(primary.IsNone ? Primary : primary, List.Partition, new BucketKey(BucketName.Default, Key.Of(key))),
        bytes, counts, TimeSpan.Zero, _effects);

    private HintEffect.Deliver Deliver(NodeId to)
    {
        _effects.Clear();
        _book.OnTick(TimeSpan.Zero, Ring, _ => true, _effects);
        Assert.Equal(to, Assert.IsType<HintEffect.RequestQuota>(Assert.Single(_effects)).To);
        _book.OnGranted(to, 10, 1_000, Ring, _ => true, _effects);
        return Assert.IsType<HintEffect.Deliver>(_effects[^1]);
    }
}
