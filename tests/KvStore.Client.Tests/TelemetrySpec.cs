using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using KvStore.Core.Buckets;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Tests;

/// <summary>
/// The client's log, traces and metrics. Listeners see the whole process, so each test selects its own requests.
/// </summary>
[Collection(nameof(SharedNodes))]
public sealed class TelemetrySpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private const string Name = "KvStore.Client";

    [Fact]
    public async Task The_log_has_the_connection_and_failed_requests_without_keys_or_values()
    {
        using var log = new Log();
        await using var client = await Connect(Options with { LoggerFactory = log });

        await client.Bucket<string>().SetAsync("secret", "secret");
        Assert.False((await client.PutIfAbsentAsync("secret", "secret")).IsDone);
        await Assert.ThrowsAsync<KvException>(() => client.Bucket<string>("unlogged").SetAsync("secret", "secret"));

        Assert.Equal([Name], log.Categories.Distinct());
        Assert.Single(log.Entries, entry => entry is (1, LogLevel.Information, _));
        var failure = Assert.Single(log.Entries, entry => entry.Id == 4);
        Assert.Equal(LogLevel.Warning, failure.Level);
        Assert.StartsWith("SET in bucket unlogged ended as NotDone: ", failure.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(log.Entries, entry => entry.Text.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_request_is_a_client_span_under_the_current_activity()
    {
        var strong = await BucketOf<int>(BucketPolicy.Strong);
        using var parent = new Activity("parent").Start();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Name,
            Sample = (ref options) =>
                options.Parent.TraceId == parent.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await Client.OverwriteAsync("traced", "v");
        await Client.DeleteAsync("traced");
        await strong.UpdateAsync("traced", n => n + 1);
        await Client.IncrementAsync("traced");
        await Client.Hash("traced-hash").SetAsync("field", "v");
        await Assert.ThrowsAsync<KvException>(() => Client.Bucket<int>("untraced").SetAsync("traced", 1));

        Assert.Same(parent, Activity.Current);
        Assert.Equal(
            [
                "put default", "delete default", $"get {strong.Name}", $"transaction {strong.Name}", "increment default",
                "hset default", "put untraced",
            ],
            spans.Select(span => span.DisplayName));
        Assert.All(spans, span => Assert.Equal((ActivityKind.Client, parent.SpanId), (span.Kind, span.ParentSpanId)));
        Assert.All(spans, span => Assert.Equal(span.DisplayName, Tags(span, "db.operation.name", "db.namespace", ' ')));
        Assert.All(spans, span => Assert.Equal("kvstore", span.GetTagItem("db.system.name")));
        Assert.All(spans, span => Assert.Contains(Tags(span, "server.address", "server.port", ':'), Cluster.Nodes.ContactPoints));
        Assert.Same(spans.Last(), Assert.Single(spans, span => span.Status == ActivityStatusCode.Error));
        Assert.Equal("NotDone", spans.Last().GetTagItem("error.type"));
        Assert.Equal("NotDone", spans.Last().GetTagItem("db.response.status_code"));

        static string Tags(Activity span, string first, string second, char separator) =>
            $"{span.GetTagItem(first)}{separator}{span.GetTagItem(second)}";
    }

    [Fact]
    public async Task Each_request_records_its_duration_and_a_failure_its_type()
    {
        var measured = new ConcurrentQueue<(double Seconds, string Tags)>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: Name, Name: "db.client.operation.duration", Unit: "s" })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) =>
        {
            if (tags[1].Value is "metered") measured.Enqueue((seconds, Text(tags.ToArray()[2..])));
        });
        listener.Start();
        var numbers = Client.Bucket<int>("metered");

        await Assert.ThrowsAsync<KvException>(() => numbers.SetAsync("k", 1));
        await Client.EnsureBucketAsync("metered");
        await numbers.GetAsync("k");
        await numbers.ListKeysAsync().ToListAsync();

        Assert.Equal(
            ["SET error.type=NotDone", "change_bucket", "get", "list"],
            measured.Select(one => one.Tags["db.operation.name=".Length..]).Distinct());
        Assert.All(measured, one => Assert.True(one.Seconds > 0));
    }

    private static string Text(IEnumerable<KeyValuePair<string, object?>> tags) =>
        string.Join(' ', tags.Select(tag => $"{tag.Key}={tag.Value}"));

    private sealed class Log : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Categories { get; } = new();

        public ConcurrentQueue<(int Id, LogLevel Level, string Text)> Entries { get; } = new();

        public ILogger CreateLogger(string categoryName)
        {
            Categories.Enqueue(categoryName);
            return this;
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        void ILogger.Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Entries.Enqueue((eventId.Id, logLevel, formatter(state, exception)));
    }
}
