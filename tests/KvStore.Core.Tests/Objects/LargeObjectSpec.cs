using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Replication;
using static KvStore.Core.Tests.Objects.ObjectOperations;

namespace KvStore.Core.Tests.Objects;

public sealed class LargeObjectSpec
{
    [Fact]
    public void One_field_of_seventy_thousand_costs_a_few_pages_and_travels_alone()
    {
        var (_, a, b) = new TestReplicaSet();
        b.Merge(a.Run(HSet(Fields(0, 70_000), "1")));
        var change = a.Run(HSet("f500", "2"));
        b.Merge(change);
        Assert.InRange(TestReplica.Encode(change).Length, 1, 200);
        Assert.InRange(a.PagesRead.Count, 1, 4);
        Assert.InRange(b.Effects.OfType<ReplicaEffect.Store>().Single().Pages!.Pages.Count, 1, 4);
        Assert.Equal((a.State.Hash, 0), (b.State.Hash, b.Fetched));
    }

    [Fact]
    public void A_primary_that_has_missed_a_change_fetches_what_differs_and_acknowledges_then()
    {
        var (_, a, b) = new TestReplicaSet();
        b.Merge(a.Run(HSet(Fields(0, 20_000), "1")));
        a.Run(HDel("f7"));
        b.Merge(a.Run(HSet("f15000", "2")));
        Assert.Equal((a.State.Hash, Refusal.None), (b.State.Hash, b.Refusal));
        Assert.InRange(b.Fetched, 1, 150);
    }

    [Fact]
    public void A_fetch_that_is_interrupted_at_any_step_changes_nothing()
    {
        var (primaries, a, b) = new TestReplicaSet(1024);
        b.Merge(a.Run(HSet(Fields(0, 1000), "1")));
        a.Run(HSet(Fields(500, 3000), "2"));
        var before = b.Shown;
        for (b.FetchSteps = 0; StalledFetch(b, a) is { } fetch; b.FetchSteps++)
        {
            Assert.Equal(before, b.Shown);
            b.Step(_ => b.Replica.OnFetchFailed(fetch, b.Now, b.Effects));
            Assert.Equal((Refusal.Busy, 0), (b.Refusal, b.Replica.PendingCalls));
            b.AssertTidy();
        }
        Assert.InRange(b.FetchSteps, 5, 100);
        Assert.Equal(a.Shown, primaries.Heal());
    }

    [Fact]
    public void A_fetch_does_not_resume_from_a_newer_state()
    {
        var (_, a, b) = new TestReplicaSet();
        a.Run(HSet(Fields(0, 20_000), "1"));
        b.FetchSteps = 2;
        var fetch = StalledFetch(b, a)!;
        a.Run(HSet("a", "2"));
        b.FetchSteps = int.MaxValue;
        b.Step(_ => b.Drive(fetch));
        Assert.True(b.State.IsEmpty);
        Assert.Empty(b.Pages);
    }

    [Fact]
    public void A_long_fetch_releases_its_calls_and_ends_without_them()
    {
        var (_, a, b) = new TestReplicaSet();
        a.Run(HSet(Fields(0, 2000), "1"));
        b.FetchSteps = 0;
        var fetch = StalledFetch(b, a)!;
        b.Run(HSet("early", "2"));
        for (var i = 0; i < 2; i++) b.Step(_ => b.Replica.OnFetchSlow(fetch, b.Now, b.Effects));
        Assert.Equal((Refusal.Busy, 0), (b.Refusal, b.Replica.PendingCalls));
        b.Run(HSet("late", "3"));
        b.FetchSteps = int.MaxValue;
        b.Step(_ => b.Drive(fetch));
        Assert.Equal($"{a.Shown} late=3", b.Shown);
    }

    [Fact]
    public void A_fill_does_not_repeat_the_long_fetch_of_an_object_that_is_newer_than_its_sources()
    {
        var (_, source, receiver) = new TestReplicaSet();
        receiver.Merge(source.Run(HSet(Fields(0, 2000), "1")));
        receiver.Run(HSet("newer", "2"));
        var expected = receiver.Shown;
        receiver.FetchSteps = 0;
        Fill();
        var fetch = receiver.Effects.OfType<ReplicaEffect.Fetch>().Single().Cells;
        for (var i = 0; i < 2; i++) receiver.Step(_ => receiver.Replica.OnFetchSlow(fetch, receiver.Now, receiver.Effects));
        receiver.FetchSteps = int.MaxValue;
        receiver.Step(_ => receiver.Drive(fetch));

        Fill();

        Assert.Empty(receiver.Effects.OfType<ReplicaEffect.Fetch>());
        Assert.Equal((Refusal.None, expected), (receiver.Refusal, receiver.Shown));

        void Fill() => receiver.Step(call => receiver.Replica.OnMergeFromSource(
            call, TestReplica.Epoch, Nodes.SomeKey, source.State, source.State.Context, receiver.Now, receiver.Effects));
    }

    [Fact]
    public void A_fallback_copies_no_more_than_its_limit_to_store_one_field()
    {
        var (primaries, a, _) = new TestReplicaSet();
        a.Run(HSet(Fields(0, 10_000), "1"));
        primaries.Fallback.Merge(a.Run(HSet("f", "2")));
        Assert.Equal((Refusal.Busy, 0), (primaries.Fallback.Refusal, primaries.Fallback.Fetched));
        primaries.Fallback.Merge(a.Run(HDel(Fields(0, 8000))));
        Assert.Equal(a.Shown, primaries.Fallback.Shown);
    }

    [Fact]
    public void A_lost_page_makes_its_replica_incomplete_and_the_object_comes_back()
    {
        var (primaries, a, b) = new TestReplicaSet();
        b.Merge(a.Run(HSet(Fields(0, 2000), "1")));
        b.Pages[1] = b.Pages[2];
        b.Run(HDel("f0"));
        Assert.Equal((Refusal.Unreadable, false), (b.Refusal, b.Replica.Meta.IsWhole));
        Assert.Equal(a.Shown, primaries.Heal());
    }

    [Fact]
    public void An_object_grows_beyond_all_limits_of_a_string_and_a_command_that_takes_too_much_is_refused_alone()
    {
        var (_, a, _) = new TestReplicaSet();
        var value = new string('v', 1 << 20);
        for (var i = 0; i < 7; i++) a.Run(HSet(Fields(10 * i, 10), value));
        Func<KeyContent, KeyContent?> readAll = held => held.Members!.From(0).Count() == 70 ? null : held;
        Assert.Equal(
            [CommandFailure.OverBudget, CommandFailure.None],
            a.Batch(HSet(Fields(0, 17), value), HDel("f1")).Calls.Select(call => call.Failure));
        Assert.Equal(
            [CommandFailure.OverBudget, CommandFailure.Unreachable],
            a.Batch(readAll, readAll).Calls.Select(call => call.Failure));
        Assert.Equal(69, a.Content.Members!.Count);
    }

    [Fact]
    public void An_object_that_shrinks_gives_its_pages_back()
    {
        var (_, a, _) = new TestReplicaSet();
        a.Run(HSet(Fields(0, 20_000), "1"));
        var full = a.Pages.Count;
        a.Run(HDel(Fields(0, 20_000).Where((_, i) => i % 20 > 0)));
        Assert.InRange(a.Pages.Count, 1, full / 5);
        a.Run(HDel(Fields(100, 20_000)));
        Assert.Equal((0, 5L), (a.Pages.Count, a.Content.Members!.Count));
    }

    /// <summary>Returns null if the fetch has completed.</summary>
    private static CellFetch? StalledFetch(TestReplica to, TestReplica from)
    {
        to.Merge(from.State);
        return to.Replica.PendingCalls > 0 ? to.Effects.OfType<ReplicaEffect.Fetch>().Single().Cells : null;
    }
}
