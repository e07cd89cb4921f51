using System.Diagnostics.Metrics;
using KvStore.Node.Calls;

namespace KvStore.DynamoDb.Server;

/// <summary>The metrics of the DynamoDB port, published on the meter <c>KvStore.DynamoDb</c>. Thread-safe.</summary>
internal sealed class DynamoDbMetrics : IDisposable
{
    private readonly Meter _meter = new("KvStore.DynamoDb");
    private readonly Histogram<double> _duration;
    private readonly Counter<long> _errors, _unprocessed;

    public DynamoDbMetrics()
    {
        _duration = _meter.CreateHistogram(
            "kv.dynamodb.request.duration", "s", "Time from a request's arrival until its reply is ready, by operation",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries =
                    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
            });
        _errors = _meter.CreateCounter<long>("kv.dynamodb.errors", "{request}", "DynamoDB requests that returned an error");
        _unprocessed = _meter.CreateCounter<long>(
            "kv.dynamodb.unprocessed", "{item}", "Items and keys of batches that were returned as unprocessed");
    }

    /// <summary>The node's count of this port's requests.</summary>
    public RequestTally? Outcomes { get; init; }

    /// <param name="operation">The operation's name, or "unknown", so that clients cannot create arbitrary series.</param>
    /// <param name="duration">The time since the request arrived.</param>
    /// <param name="error">The error's type; null for a success.</param>
    public void Answered(string operation, TimeSpan duration, string? error)
    {
        if (_duration.Enabled) _duration.Record(duration.TotalSeconds, Tag(operation));
        if (error is not null) _errors.Add(1, Tag(operation), new("error", error));
        Outcomes?.Count(hasFailed: error is "ThrottlingException" or "InternalServerError");
    }

    public void LeftUnprocessed(string operation, int items)
    {
        if (items > 0) _unprocessed.Add(items, Tag(operation));
    }

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Tag(string operation) => new("operation", operation);
}
