using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.StrongCalls;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Diagnostics;

/// <summary>
/// Reports a client's requests as traces, metrics and log entries, following OpenTelemetry's conventions for database clients.
/// Keys and values are never reported. Thread-safe.
/// </summary>
internal sealed class ClientTelemetry(ILogger logger, ITimeProvider clock)
{
    public const string Name = "KvStore.Client";

    private static readonly ActivitySource Source = new(Name);
    private static readonly AsyncLocal<bool> Polling = new();

    private static readonly Histogram<double> Duration = new Meter(Name).CreateHistogram(
        "db.client.operation.duration", "s", "From the start of a request to its result, including retries",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10],
        });

    /// <summary>Suppresses spans until the async method that sets it returns.</summary>
    public static bool IsPolling { get => Polling.Value; set => Polling.Value = value; }

    public bool IsEnabled => Duration.Enabled || Source.HasListeners() || logger.IsEnabled(LogLevel.Warning);

    public async Task<T> Observe<T>(ClientCall call, Func<Task<T>> run)
    {
        var (operation, bucket) = Describe(call);
        var tags = new TagList
        {
            { "db.system.name", "kvstore" }, { "db.namespace", bucket }, { "db.operation.name", operation },
        };
        var span = (call as CommandCall)?.SpanName ?? operation;
        using var activity = Source.HasListeners() && !IsPolling && !JournalOperations.IsPoll(span)
            ? Source.StartActivity($"{span} {bucket}", ActivityKind.Client, parentContext: default, tags)
            : null;
        var (began, error) = (clock.HighResMonotonicClock, default(string));
        try
        {
            var result = await run();
            var (status, problem) = OutcomeOf(result);
            if (status is WriteStatus.Done or WriteStatus.Mismatch) return result;
            error = status.ToString();
            activity?.SetStatus(ActivityStatusCode.Error, problem);
            logger.RequestFailed(operation, bucket, status, problem);
            return result;
        }
        catch (Exception problem)
        {
            error = problem.GetType().FullName;
            activity?.SetStatus(ActivityStatusCode.Error, problem.Message);
            throw;
        }
        finally
        {
            if (error is not null)
            {
                tags.Add("error.type", error);
                activity?.SetTag("error.type", error);
            }
            Duration.Record((clock.HighResMonotonicClock - began).TotalSeconds, tags);
        }
    }

    private static (string Operation, string Bucket) Describe(ClientCall call) => call switch
    {
        ListCall list => ("list", list.Bucket.Value),
        BucketCall change => ("change_bucket", change.Change.Name.Value),
        _ => (
            call switch
            {
                CommandCall command => command.Name,
                ReadCall or StrongCall { Command: RegisterCommand.Get } => "get",
                StrongCall { Command: RegisterCommand.CompareAndSet } => "compare_and_set",
                WriteCall { Value: null } or StrongCall { Command: RegisterCommand.Delete } => "delete",
                _ => "put",
            },
            ((KeyCall)call).Key.Bucket.Value),
    };

    private static (WriteStatus Status, string Problem) OutcomeOf(object? result) => result switch
    {
        ReadResult read => (ResultExtensions.StatusOf(read), read.Problem),
        StrongResult strong => (ResultExtensions.StatusOf(strong), strong.Problem),
        WriteResult write => (write.Status, write.Problem),
        CommandOutcome command => (command.Status, command.Problem),
        BucketResult bucket => (bucket.Status, bucket.Problem),
        ListResult list => (list.Page is null ? WriteStatus.NotDone : WriteStatus.Done, list.Problem),
        _ => throw new UnreachableException(),
    };
}
