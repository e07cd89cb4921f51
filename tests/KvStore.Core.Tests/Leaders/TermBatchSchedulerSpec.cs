using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

public sealed class TermBatchSchedulerSpec
{
    private static readonly BucketDefinition Bucket = BucketDefinition.Default(3);

    private readonly Mandate _first = new(new Term(1, A), Settled());
    private readonly Mandate _second = new(new Term(3, A), Settled());
    private readonly TermBatchScheduler _leader = new();
    private readonly List<LeaderEffect> _effects = [];
    private LeaderView _view = new(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
    private ulong _calls;

    private LeaderEffect.Begin Last => _effects.OfType<LeaderEffect.Begin>().Last();

    [Fact]
    public void A_batch_begins_without_asking_any_node_and_the_calls_that_arrive_meanwhile_share_the_next()
    {
        for (var i = 0; i < 3; i++) Call(_first);
        Assert.True(Assert.IsType<LeaderEffect.Begin>(Assert.Single(_effects)).Reads);
        End();
        Assert.Equal((2, false), (Last.Batch.Calls.Count, Last.Reads));
    }

    [Fact]
    public void Calls_of_different_terms_never_share_a_batch_and_the_new_term_reads_the_key()
    {
        Call(_first);
        Call(_first);
        Call(_second);
        End();
        Assert.Same(_first, Assert.Single(Last.Batch.Calls).Mandate);
        // The leader's own replica has promised the new term, and refuses that batch.
        End(isDone: false);
        Assert.Same(_second, Assert.Single(Last.Batch.Calls).Mandate);
        Assert.True(Last.Reads);
    }

    [Theory]
    [InlineData("nothing", false)]
    [InlineData("term", true)]
    [InlineData("ring", true)]
    [InlineData("reachability", true)]
    [InlineData("time", true)]
    [InlineData("failure", true)]
    public void A_key_is_read_again_after_any_change(string change, bool reads)
    {
        Call(_first);
        End(isDone: change != "failure");
        _view = change switch
        {
            "ring" => _view with { PreferenceList = Settled(epoch: 2) },
            "reachability" => _view with { ReachabilityVersion = 2 },
            "time" => _view with { Now = _view.Now + TermlessBatchScheduler.Freshness },
            _ => _view,
        };
        Call(change == "term" ? _second : _first);
        Assert.Equal((2, reads), (_effects.Count, Last.Reads));
    }

    [Fact]
    public void A_closing_leader_refuses_queued_and_new_calls_and_closes_when_its_batches_end()
    {
        Call(_first);
        Call(_first);
        _leader.OnClose(_effects);
        Call(_first);
        Assert.Equal([2UL, 3UL], _effects.OfType<LeaderEffect.Refuse>().Select(refusal => refusal.Call.Request.Sequence));
        Assert.Empty(_effects.OfType<LeaderEffect.Closed>());
        End();
        Assert.IsType<LeaderEffect.Closed>(_effects[^1]);
    }

    [Fact]
    public void The_eviction_after_a_large_batch_asks_for_a_tick_without_delaying_another()
    {
        BucketKey[] keys = [.. Enumerable.Range(0, 200).Select(key => new BucketKey(BucketName.Default, Key.Of($"k{key}")))];
        var call = new BatchCall(new RequestId(1, 1), NoFunction.Instance, TimeSpan.MaxValue) { Mandate = _first };
        _leader.OnCall(keys, Bucket, call, _view, _effects);
        End();
        var timer = Assert.Single(_effects.OfType<LeaderEffect.StartTimer>());
        Assert.Equal(TermlessBatchScheduler.Freshness, timer.After);
        Assert.True(timer.KeepsRunningTimer);

        _effects.Clear();
        _leader.OnTick(_view with { Now = _view.Now + timer.After }, _effects);
        Assert.Empty(_effects);
    }

    private void Call(Mandate mandate) => _leader.OnCall(
        [SomeKey], Bucket,
        new BatchCall(new RequestId(1, ++_calls), NoFunction.Instance, TimeSpan.MaxValue) { Mandate = mandate }, _view,
        _effects);

    private void End(bool isDone = true) => _leader.OnBatchEnded(Last.Batch, isDone, _view.Now, _view, _effects);
}
