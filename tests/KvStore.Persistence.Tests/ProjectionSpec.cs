using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.Serialization;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Persistence.Projections;

namespace KvStore.Persistence.Tests;

/// <summary>Tests projections step by step. A stored number is read as that many coins, unless it is negative.</summary>
[Collection(nameof(SharedCluster))]
public sealed class ProjectionSpec(SharedCluster shared) : PluginSpec(shared.Nodes, Adapter)
{
    private const string Adapter = """
        akka.persistence.journal.kvstore {
          event-adapters.coins = "KvStore.Persistence.Tests.ProjectionSpec+Coins, KvStore.Persistence.Tests"
          event-adapter-bindings { "System.Int32" = coins }
        }
        """;

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_parts_of_a_split_event_commit_together_although_they_fill_a_batch()
    {
        await Write("a", 1, 5, 300, 1, 0);
        var projection = Projection(async (envelope, keys) =>
        {
            await Count(envelope, keys);
            keys.Put($"coin-{await keys.GetAsync<int>("total")}", "");
        });

        while ((await projection.GetStatusAsync()).Offset < 2) await projection.NewRunner().Step(default);
        Assert.Equal((2, 2, 305), await State(projection));
        await CatchUp(projection);
        Assert.Equal((4, 0, 306), await State(projection));
        await projection.RebuildAsync();
        await projection.NewRunner().Step(default);
        Assert.Empty(await projection.Store.List(default).ToListAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_runner_that_another_runner_or_a_rebuild_has_overtaken_commits_nothing(bool rebuilds)
    {
        await Write("a", 1, 10, 90);
        var other = Projection(Count);
        var overtaking = new Lazy<Task>(() => rebuilds ? other.RebuildAsync() : CatchUp(other));
        var slow = Projection(async (envelope, keys) =>
        {
            await overtaking.Value;
            await Count(envelope, keys);
        }).NewRunner();

        Assert.False(await slow.Step(default));
        await Write("a", 3, 1);
        await CatchUp(other, slow);
        Assert.Equal((3, 0, 101), await State(other));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_failing_event_is_named_and_repeated_without_its_writes_and_those_before_it_commit()
    {
        await Write("a", 1, 1, 2, 4);
        var isBroken = true;
        var projection = Projection(async (envelope, keys) =>
        {
            await Count(envelope, keys);
            if (isBroken && envelope.SequenceNr == 2) keys.Delete("$projection/position");
        });
        var runner = projection.NewRunner();

        for (var step = 0; step < 3; step++) await Record.ExceptionAsync(() => runner.Step(default));
        Assert.Equal((1, 2, 1), await State(projection));
        Assert.Matches("event 2 of a, offset 2: .* reserved", (await Projection(Count).GetStatusAsync()).Problem);
        isBroken = false;
        await CatchUp(projection, runner);
        Assert.Equal((3, 0, 7), await State(projection));
        Assert.Null((await projection.GetStatusAsync()).Problem);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_projection_continues_from_a_given_offset_and_state_which_a_rebuild_discards()
    {
        await CatchUp(Projection(Count));
        await Write("a", 1, 1, 2, 4);
        await Assert.ThrowsAsync<KvException>(() => CatchUp(Projection(Count, new() { StartAfter = 4 })));
        var projection = Projection(Count, new() { StartAfter = 2 });
        await Cluster.Client.Bucket<int>(projection.Bucket).SetAsync("total", 100);

        await CatchUp(projection);
        Assert.Equal((3, 0, 104), await State(projection));
        await projection.RebuildAsync();
        await CatchUp(projection);
        Assert.Equal((3, 0, 7), await State(projection));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Another_tag_needs_a_rebuild_and_the_lag_leaves_out_deleted_events()
    {
        await Write("a", 1, new Tagged(1, ["t"]), new Tagged(2, ["t"]), 4);
        await CatchUp(Projection(Count));
        var tagged = Projection(Count, new() { Tag = "t" });
        Assert.Matches("Rebuild it", (await Assert.ThrowsAsync<KvException>(() => CatchUp(tagged))).Message);

        await Delete("a", 1);
        await tagged.RebuildAsync();
        Assert.Equal(1, (await tagged.GetStatusAsync()).Lag);
        await CatchUp(tagged);
        Assert.Equal((2, 0, 2), await State(tagged));
        Assert.Null((await tagged.GetStatusAsync()).Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Run", "Release")]
    public async Task An_event_that_is_deleted_before_it_is_handled_is_a_problem_until_that_is_cleared(bool isLast)
    {
        var projection = Projection(Count);
        await CatchUp(projection);
        await Write("a", 1, 1, 2);
        await Delete("a", isLast ? 2 : 1);
        Assert.Equal(1, (await projection.GetStatusAsync()).Lag);

        await CatchUp(projection);
        await Write("a", 3, 4);
        await CatchUp(projection);
        Assert.Equal((3, 0, isLast ? 4 : 6), await State(projection));
        Assert.Matches(@"deleted before.*\$projection/defect", (await projection.GetStatusAsync()).Problem);

        if (isLast) await projection.RebuildAsync();
        else await Cluster.Client.Bucket<string>(projection.Bucket).DeleteAsync("$projection/defect");
        Assert.Null((await projection.GetStatusAsync()).Problem);
        await CatchUp(projection);
        Assert.Null((await projection.GetStatusAsync()).Problem);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Events_that_are_deleted_before_the_start_or_after_they_are_handled_are_no_problem()
    {
        await Write("a", 1, 1);
        await Write("b", 1, 2, 4);
        await Delete("b", 2);
        var projection = Projection(Count);
        await CatchUp(projection);
        await Write("a", 2, 8);
        await CatchUp(projection);
        await Delete("a", 2);
        await CatchUp(projection);

        Assert.Equal((4, 0, 9), await State(projection));
        Assert.Null((await projection.GetStatusAsync()).Problem);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_journal_that_is_emptied_under_a_runner_stops_it_until_a_rebuild()
    {
        await Write("a", 1, 1, 2);
        var projection = Projection(Count);
        var runner = projection.NewRunner();
        await CatchUp(projection, runner);
        (await projection.Journal.Client.EmptyBucketAsync(projection.Journal.Bucket)).EnsureDone();

        await HangGuard.Until(
            async () => $"{await Record.ExceptionAsync(() => runner.Step(default))}".Contains("skip", StringComparison.Ordinal),
            "the offset is refused");
        await projection.RebuildAsync();
        Assert.Equal((0, 1, 3), await State(projection));
        await CatchUp(projection, runner);
        Assert.Equal((0, 0, 0), await State(projection));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Run", "Release")]
    public async Task An_emptied_journal_stays_refused_when_it_has_grown_past_the_offset(bool isOfRelease05)
    {
        await Write("a", 1, 1, 2);
        var projection = Projection(Count);
        await CatchUp(projection);
        if (isOfRelease05)
        {
            await Cluster.Client.Bucket<byte[]>(projection.Bucket).SetAsync(
                "$projection/position", """{"Tag":null,"Offset":2,"Rebuilds":0,"IsClearing":false,"NewKeys":[]}"""u8.ToArray());
            await CatchUp(projection);
        }
        var old = await projection.Journal.Open();
        (await projection.Journal.Client.EmptyBucketAsync(projection.Journal.Bucket)).EnsureDone();
        projection.Journal.Forget(old);
        await Replay("b");
        await Write("b", 1, 10, 20, 40);

        Assert.Matches("Rebuild it", (await Assert.ThrowsAsync<KvException>(() => CatchUp(projection))).Message);
        Assert.Equal(3, await projection.GetAsync<int>("total"));
        await projection.RebuildAsync();
        Assert.Null((await projection.GetStatusAsync()).Problem);
        await CatchUp(projection);
        Assert.Equal((3, 0, 70), await State(projection));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_step_that_began_before_a_rebuild_does_not_report_its_failure_as_that_of_the_rebuild()
    {
        await Write("a", 1, 1);
        var other = Projection(Count);
        var failing = Projection(async (_, _) =>
        {
            await other.RebuildAsync();
            throw new KvException("The handler has failed.");
        });

        await Assert.ThrowsAsync<KvException>(() => CatchUp(failing));

        Assert.Null((await other.GetStatusAsync()).Problem);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Invalid_options_and_a_bucket_that_is_not_strong_are_refused()
    {
        Assert.Throws<ArgumentException>(() => KvProjection.Start(Sys, "Upper Case", Count));
        Assert.Throws<ArgumentException>(() => KvProjection.Get(Sys, "unknown"));
        Assert.Throws<ArgumentException>(() => Projection(Count, new() { StartAfter = -1 }));
        Assert.Throws<ConfigurationException>(() => Projection(Count, new() { JournalPluginId = "other" }));
        var projection = Projection(Count);
        await projection.Journal.Client.EnsureBucketAsync(projection.Bucket, BucketPolicy.Siblings);
        Assert.Matches("policy", (await Assert.ThrowsAsync<KvException>(() => CatchUp(projection))).Message);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task The_lag_of_a_blocked_handler_is_a_metric_and_the_actor_repeats_a_failure()
    {
        await Write("a", 1, 1, 1);
        var lag = 0L;
        var calls = 0;
        var blocked = new TaskCompletionSource();
        using var metrics = new MeterListener();
        metrics.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == "kvstore.projection.lag") listener.EnableMeasurementEvents(instrument);
        };
        metrics.SetMeasurementEventCallback<long>((_, value, _, _) => lag = value);
        metrics.Start();
        var projection = KvProjection.Start(Sys, Bucket, (envelope, keys) => calls++ == 0 ? blocked.Task : Count(envelope, keys));

        await HangGuard.Until(() => ReadLag() == 2, "the lag is reported");
        blocked.SetException(new IOException());
        await HangGuard.Until(async () => await State(projection) == (2, 0, 2), "the projection has caught up");
        Assert.Throws<ArgumentException>(() => KvProjection.Start(Sys, Bucket, Count));

        long ReadLag()
        {
            metrics.RecordObservableInstruments();
            return lag;
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Spans_name_the_work_and_waiting_for_events_has_none()
    {
        var spans = new ConcurrentQueue<string>();
        var bucket = Bucket;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("KvStore.", StringComparison.Ordinal),
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
                span.Name.EndsWith(bucket, StringComparison.Ordinal) ? ActivitySamplingResult.AllData : default,
            ActivityStarted = span => spans.Enqueue($"{span.DisplayName}/{span.GetTagItem("db.operation.name")}"),
        };
        ActivitySource.AddActivityListener(listener);
        await Write("a", 1, 1);
        var projection = Projection(Count);
        await CatchUp(projection);
        Assert.Contains($"write_events {bucket}/write_events", spans);
        Assert.Contains($"project {bucket}/", spans);

        spans.Clear();
        var idle = new Query.EventIndexCursor(await projection.Journal.Open(), Key.Of("tag/none"), start: null, isLive: true);
        await Task.WhenAll(CatchUp(projection), idle.Next());
        Assert.Empty(spans);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_query_names_the_event_that_it_cannot_read()
    {
        await Write("a", 1, 1);
        await Write("b", 1, -1);
        var problem = await Assert.ThrowsAsync<SerializationException>(() => All(Queries.CurrentAllEvents(null)));
        Assert.StartsWith("Event 1 of persistence id 'b', at offset 2,", problem.Message, StringComparison.Ordinal);
    }

    private static async Task Count(EventEnvelope envelope, IProjectionTransaction keys) =>
        keys.Put("total", await keys.GetAsync<int>("total") + (int)envelope.Event);

    private static async Task CatchUp(KvProjection projection, ProjectionRunner? runner = null)
    {
        using var tooLong = new CancellationTokenSource(HangGuard.Timeout);
        runner ??= projection.NewRunner();
        do await runner.Step(tooLong.Token);
        while ((await projection.GetStatusAsync(tooLong.Token)).Lag > 0);
    }

    private static async Task<(int Offset, int Lag, int Total)> State(KvProjection projection)
    {
        var status = await projection.GetStatusAsync();
        return ((int)status.Offset, status.Lag, await projection.GetAsync<int>("total"));
    }

    private KvProjection Projection(
        Func<EventEnvelope, IProjectionTransaction, Task> handler, KvProjectionOptions? options = null) =>
        new(Sys, Bucket, handler, options ?? new KvProjectionOptions());

    private sealed class Coins : IReadEventAdapter
    {
        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(Enumerable.Repeat<object>(1, (int)evt));
    }
}
