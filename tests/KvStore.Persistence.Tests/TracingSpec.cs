using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;

namespace KvStore.Persistence.Tests;

/// <summary>The spans of the plugins. A listener sees the whole process, so it selects its own bucket.</summary>
[Collection(nameof(SharedCluster))]
public sealed class TracingSpec(SharedCluster cluster) : PluginSpec(cluster.Nodes, $"{KvPersistence.JournalId}.slices = 1")
{
    private static readonly ActivitySource Source = new(nameof(TracingSpec));

    private readonly ConcurrentQueue<Activity> _spans = new();

    [Fact]
    public async Task Each_write_is_a_child_of_its_own_command_although_writes_share_requests()
    {
        using var listener = Listen();
        var actors = Enumerable.Range(0, 20).Select(i => Sys.ActorOf(Props.Create(() => new Recorder($"traced-{i}")))).ToList();
        var traces = actors.ConvertAll(_ => NewTrace());

        await Task.WhenAll(actors.Zip(traces, (actor, trace) => actor.Ask(new Record(trace), RemainingOrDefault)));

        foreach (var trace in traces)
        {
            var write = Assert.Single(_spans, span => span.TraceId == trace.TraceId && span.Kind == ActivityKind.Client);
            Assert.Equal($"write_events {Bucket}", write.DisplayName);
            Assert.Contains(_spans, span => span.TraceId == trace.TraceId && span.SpanId == write.ParentSpanId);
        }

        _spans.Clear();
        await Write("untraced", 1, "event");
        Assert.Equal(default, Assert.Single(_spans).ParentSpanId);
    }

    [Fact]
    public async Task A_snapshot_is_saved_in_the_trace_of_its_sender()
    {
        // As a recovery does. Until the plugin has started, its messages do not reach the mailbox on the sender's thread.
        var store = PluginsOf(Sys).SnapshotStoreFor("");
        store.Tell(new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue));
        await ExpectMsgAsync<LoadSnapshotResult>();
        using var listener = Listen();
        using var command = Source.StartActivity("command")!;

        store.Tell(new SaveSnapshot(new SnapshotMetadata("a", 1, DateTime.UtcNow), "state"));
        await ExpectMsgAsync<SaveSnapshotSuccess>();

        // A save first reads the count of the id's deletes, which fences its duplicates.
        Assert.Equal([$"read_journal {Bucket}", $"save_snapshot {Bucket}"], _spans.Select(span => span.DisplayName));
        Assert.All(_spans, span => Assert.Equal(command.SpanId, span.ParentSpanId));
    }

    private static ActivityContext NewTrace() =>
        new(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);

    private ActivityListener Listen()
    {
        var bucket = Bucket;
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "KvStore.Client" or nameof(TracingSpec),
            Sample = (ref span) => span.Source == Source || span.Name.EndsWith($" {bucket}", StringComparison.Ordinal)
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private sealed record Record(ActivityContext Trace);

    private sealed class Recorder : ReceivePersistentActor
    {
        public Recorder(string id)
        {
            PersistenceId = id;
            Command<Record>(_ => Persist("event", stored => Sender.Tell(stored)));
        }

        public override string PersistenceId { get; }

        protected override bool AroundReceive(Receive receive, object message)
        {
            using var span = message is Record record
                ? Source.StartActivity("record", ActivityKind.Internal, record.Trace)
                : null;
            return base.AroundReceive(receive, message);
        }
    }
}
