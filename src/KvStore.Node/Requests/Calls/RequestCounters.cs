using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Numerics;
using System.Runtime.CompilerServices;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.StrongCalls;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// Counts the requests that a node has coordinated, and reports them by kind to the meter "KvStore.Requests". Thread-safe.
/// </summary>
internal sealed class RequestCounters
{
    private static readonly Meter Meter = new("KvStore.Requests");

    /// <summary>Observed instead of recorded, because a lone request would pay for the lookup of its tag.</summary>
    private static readonly ConcurrentDictionary<string, StrongBox<long>> StartedByKind = ObserveStarted();

    private static readonly Counter<long> RefusedRequests = Meter.CreateCounter<long>(
        "kv.requests.refused", "{request}", "Requests rejected before they started: busy, or invalid");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "kv.requests.duration", "s", "From a request's admission to its reply, by kind and outcome",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries =
                [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
        });

    private static readonly Histogram<int> Siblings = Meter.CreateHistogram(
        "kv.requests.siblings", "{version}",
        "Versions that a read found, including deletes: more than 10 indicates conflicting writers",
        advice: new InstrumentAdvice<int> { HistogramBucketBoundaries = [0, 1, 2, 5, 10, 20, 50, 100] });

    private static readonly Histogram<long> Size = Meter.CreateHistogram(
        "kv.requests.size", "By", "Bytes of all the versions that a read found",
        advice: new InstrumentAdvice<long>
        {
            HistogramBucketBoundaries = [64, 256, 1_024, 4_096, 16_384, 65_536, 262_144, 1_048_576, 8_388_608],
        });

    private static readonly Counter<long> Repairs = Meter.CreateCounter<long>(
        "kv.read_repairs", "{replica}", "Replicas that a read found stale and repaired");

    private static readonly Counter<long> WonElections = Meter.CreateCounter<long>(
        "kv.leader.elections", "{term}", "Terms that this node has won: after a start, a ring change or a failover");

    private long _started;
    private long _elections;

    /// <summary>The request latencies of the whole process, which is also the scope of the meter.</summary>
    internal static LatencyBuckets Times { get; } = new();

    /// <summary>The number of requests and batches of commands that were started.</summary>
    public long Started => Interlocked.Read(ref _started);

    /// <summary>The number of terms that this node has won.</summary>
    internal long Elections => Interlocked.Read(ref _elections);

    /// <summary>The outcomes of the requests that this node's ports have received.</summary>
    internal PortRequests Ports { get; } = new();

    /// <summary>Receives the latencies of client requests.</summary>
    internal BackgroundPace? Pace { get; init; }

    internal void OnElected()
    {
        Interlocked.Increment(ref _elections);
        WonElections.Add(1);
    }

    internal void OnStarted(string kind, int count = 1)
    {
        Interlocked.Add(ref _started, count);
        Interlocked.Add(ref StartedByKind.GetOrAdd(kind, static _ => new StrongBox<long>()).Value, count);
    }

    internal static void OnRefused(string reason)
    {
        if (reason == "busy") Times.OnFailed();
        RefusedRequests.Add(1, new KeyValuePair<string, object?>("reason", reason));
    }

    internal void OnRead(GetOutcome outcome, TimeSpan took)
    {
        OnReplied("get", outcome.Result switch
        {
            GetResult.Done => "done",
            GetResult.Timeout => "timeout",
            _ => "failed",
        }, took);
        if (outcome.Result != GetResult.Done || !Siblings.Enabled) return;
        Siblings.Record(ObjectView.Flatten(outcome.State).Count);
        Size.Record(outcome.State.ValueBytes());
    }

    internal void OnWritten(RequestResult result, TimeSpan took, int count = 1) => OnReplied("put", LabelOf(result), took, count);

    internal void OnStrongCall(RequestResult result, StrongOutcome? answer, TimeSpan took) =>
        OnReplied("register", answer is StrongOutcome.Mismatch ? "mismatch" : LabelOf(result), took);

    /// <summary>Records that a batch has replied to all its commands.</summary>
    internal void OnBatch(RequestResult result, TimeSpan took, int count = 1) => OnReplied("turn", LabelOf(result), took, count);

    /// <summary>Records a request that has failed for lack of a leader, which would otherwise have recorded it.</summary>
    internal static void OnNoLeader(ClientProtocol.ILeaderRequest request, bool isStrong, RequestResult result, TimeSpan took)
    {
        // Tables, journals and the steps of transactions have their own metrics.
        if (request is ClientProtocol.RunCommand { Kind: not InvocationKind.Command }) return;
        var quorumKind = request is ClientProtocol.Put ? "put" : "turn";
        Record(isStrong ? "register" : quorumKind, LabelOf(result), took);
    }

    internal static void OnRepair() => Repairs.Add(1);

    private static ConcurrentDictionary<string, StrongBox<long>> ObserveStarted()
    {
        var totals = new ConcurrentDictionary<string, StrongBox<long>>();
        Meter.CreateObservableCounter<long>("kv.requests.started", Read, "{request}", "Requests coordinated here, by kind");
        return totals;

        IEnumerable<Measurement<long>> Read() => totals.Select(static total => new Measurement<long>(
            Interlocked.Read(ref total.Value.Value), new KeyValuePair<string, object?>("kind", total.Key)));
    }

    private static string LabelOf(RequestResult result) => result switch
    {
        RequestResult.Done => "done",
        RequestResult.NotDone => "not_done",
        _ => "unknown",
    };

    private void OnReplied(string kind, string outcome, TimeSpan took, int count = 1)
    {
        Pace?.OnRequest(took, count);
        Record(kind, outcome, took, count);
    }

    private static void Record(string kind, string outcome, TimeSpan took, int count = 1)
    {
        Times.OnAnswered(took, count);
        if (outcome is not ("done" or "mismatch")) Times.OnFailed(count);
        for (var i = 0; i < count && Duration.Enabled; i++)
            Duration.Record(
                took.TotalSeconds, new KeyValuePair<string, object?>("kind", kind),
                new KeyValuePair<string, object?>("outcome", outcome));
    }
}

/// <summary>
/// A histogram of request latencies whose bounds grow by the square root of two. Unlike percentiles, the counts of several nodes
/// can be added. Thread-safe.
/// </summary>
internal sealed class LatencyBuckets
{
    /// <summary>The number of buckets. The last one counts all latencies of 12 seconds or more.</summary>
    private const int Steps = 48;

    private readonly long[] _counts = new long[Steps];
    private long _failed;

    public void OnAnswered(TimeSpan took, int count = 1)
    {
        var microseconds = (ulong)Math.Clamp(took.Ticks / TimeSpan.TicksPerMicrosecond, 1, uint.MaxValue);
        Interlocked.Add(ref _counts[Math.Min(BitOperations.Log2(microseconds * microseconds), Steps - 1)], count);
    }

    public void OnFailed(int count = 1) => Interlocked.Add(ref _failed, count);

    public ReportProtocol.RequestFigures Read() => new(Interlocked.Read(ref _failed), [.. _counts]);
}
