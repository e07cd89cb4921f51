using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Strings;
using KvStore.Redis.Commands.Transactions;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Diagnostics;

/// <summary>
/// Reports a client's requests as traces, metrics and log entries, following OpenTelemetry's conventions for database clients.
/// Keys and values are never reported. Thread-safe.
/// </summary>
internal sealed class ClientTelemetry(ILogger logger, ITimeProvider clock, Address contact)
{
    public const string Name = "KvStore.Client";

    private static readonly AsyncLocal<bool> Polling = new();

    private static readonly Histogram<double> Duration = new Meter(Name).CreateHistogram(
        "db.client.operation.duration", "s", "From the start of a request to its result, including retries",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10],
        });

    /// <summary>Suppresses spans until the async method that sets it returns.</summary>
    public static bool IsPolling { get => Polling.Value; set => Polling.Value = value; }

    public bool IsEnabled => Duration.Enabled || RequestSpans.HasListeners || logger.IsEnabled(LogLevel.Warning);

    public async Task<T> Observe<T>(ClientCall call, Func<ClientCall, Task<T>> run)
    {
        var (operation, bucket) = Describe(call);
        var tags = new TagList
        {
            { "db.system.name", "kvstore" }, { "db.namespace", bucket }, { "db.operation.name", operation },
        };
        var spans = StartSpans(call, operation, bucket);
        if (spans is not null) call = call with { Server = new StrongBox<Address?>() };
        var began = clock.HighResMonotonicClock;
        try
        {
            var result = await run(call);
            var (status, problem) = OutcomeOf(result);
            if (status is WriteStatus.Done or WriteStatus.Mismatch) return result;
            tags.Add("error.type", status.ToString());
            spans?.Fail(status, problem);
            logger.RequestFailed(operation, bucket, status, problem);
            return result;
        }
        catch (Exception problem)
        {
            tags.Add("error.type", problem.GetType().FullName);
            spans?.Fail(problem.GetType().FullName, problem.Message);
            throw;
        }
        finally
        {
            Duration.Record((clock.HighResMonotonicClock - began).TotalSeconds, tags);
            spans?.End(call.Server?.Value);
        }
    }

    /// <summary>An operation has one name in traces, whether the client sends it as a command or not.</summary>
    private static string SpanNameOf(string operation) => operation switch
    {
        "SET" => "put",
        "DEL" => "delete",
        "INCRBY" or CheckedIncrement.Name or BoundedIncrement.CheckedName => "increment",
        "PEXPIRE" or RenewIf.Name => "expire",
        "KV.MEMBERS" => "read_members",
        Transaction.Name => "transaction",
        WriteIf.Name => "compare_and_set",
        _ => operation.ToLowerInvariant(),
    };

    private RequestSpans? StartSpans(ClientCall call, string operation, string bucket)
    {
        if (!RequestSpans.HasListeners || IsPolling) return null;
        var name = (call as CommandCall)?.SpanName ?? SpanNameOf(operation);
        return JournalOperations.IsPoll(name) ? null : new RequestSpans(name, bucket, contact);
    }

    /// <summary>Returns the operation as metrics and the log name it. Dashboards depend on these names.</summary>
    private static (string Operation, string Bucket) Describe(ClientCall call) => call switch
    {
        ListCall list => ("list", list.Bucket.Value),
        BucketCall change => ("change_bucket", change.Change.Name.Value),
        _ => (
            call switch
            {
                CommandCall command => command.Name,
                ReadCall or StrongCall { Command: StrongOperation.Get } => "get",
                StrongCall { Command: StrongOperation.CompareAndSet } => "compare_and_set",
                WriteCall { Value: null } or StrongCall { Command: StrongOperation.Delete } => "delete",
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
