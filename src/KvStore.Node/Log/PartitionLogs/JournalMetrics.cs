using System.Diagnostics.Metrics;
using KvStore.Core.Calls;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Measures the requests on event journals that this node's logs answer. No label names a bucket, which the scraping account may
/// not be allowed to see. Thread-safe.
/// </summary>
internal static class JournalMetrics
{
    private static readonly Meter Meter = new("KvStore.Journals");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "kv.journal.request.duration", "s", "From a request's arrival at its leader to its reply, by operation and outcome",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
        });

    private static readonly Counter<long> Events = Meter.CreateCounter<long>(
        "kv.journal.events", "{event}", "Events whose append was confirmed");

    private static readonly Counter<long> Refusals = Meter.CreateCounter<long>(
        "kv.journal.refused", "{write}", "Appends and recoveries that were refused, by reason");

    public static void OnReplied(SortedRequest request, in LogResult result, TimeSpan took)
    {
        if (!Duration.Enabled) return;
        var outcome = result.Status switch { RequestResult.Done => "done", RequestResult.NotDone => "not_done", _ => "unknown" };
        Duration.Record(took.TotalSeconds, Label("operation", OperationOf(request)), Label("outcome", outcome));
        if (request is AppendEvents append && result is { Status: RequestResult.Done, Answer: LogAnswer.Encoded(var reply) })
            Count(append, AppendEvents.ReadReply(reply));
    }

    private static void Count(AppendEvents append, (AppendOutcome Outcome, long Highest)[] outcomes)
    {
        var events = 0;
        for (var i = 0; i < outcomes.Length; i++)
        {
            if (outcomes[i].Outcome == AppendOutcome.Done) events += append.Writes[i].Events.Count;
            else Refusals.Add(1, Label("reason", ReasonOf(outcomes[i].Outcome)));
        }
        Events.Add(events);
    }

    private static string ReasonOf(AppendOutcome outcome) =>
        outcome switch { AppendOutcome.IndexBehind => "index_behind", AppendOutcome.Purged => "purged", _ => "fenced" };

    private static string OperationOf(SortedRequest request) => request switch
    {
        AppendEvents => request.MayStoreValue ? "append" : "recover",
        PutSnapshotPart => "save_snapshot",
        FindSnapshot => "load_snapshot",
        DeleteEvents or RemoveSnapshots or PurgeEntity => "delete",
        ReadRange { Waits: true } or AwaitOutbox => "wait",
        _ => request.IsRead ? "read" : "import",
    };

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
