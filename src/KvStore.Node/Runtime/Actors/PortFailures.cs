using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>
/// Handles the exceptions of the code that serves clients, which runs outside actors and has no supervisor. The caller closes
/// the connection, and this logs and counts the failure. One for each actor system. Thread-safe.
/// <para>Invariant: a violated invariant or a failed sync stops the node, as it does in an actor.</para>
/// </summary>
internal sealed class PortFailures : IExtension
{
    /// <summary>The metric's labels. <c>Shared</c> is a timer or work item that serves several connections.</summary>
    public const string Resp = "resp", Http = "http", DynamoDb = "dynamodb", Console = "console", Client = "client",
        Shared = "shared";

    private static readonly Meter Meter = new("KvStore.Requests");

    private static readonly Counter<long> Failures = Meter.CreateCounter<long>(
        "kv.port.failures", "{failure}", "Bugs that failed a client's connection or request, by port");

    /// <summary>A client that repeats its request must not fill the log.</summary>
    private static readonly TimeSpan LogEvery = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Port, Type Kind), TimeSpan> _loggedAt = [];
    private readonly ActorSystem _system;
    private readonly ILoggingAdapter _log;

    internal PortFailures(ActorSystem system)
    {
        _system = system;
        _log = Logging.GetLogger(system, typeof(PortFailures));
        var loop = EventLoop.Of(system);
        loop?.OnFailure = OnWorkFailed;
        Queue = (IWorkQueue?)loop ?? new ThreadPoolQueue(OnWorkFailed);
    }

    /// <summary>The event loop or the thread pool, on which an item that throws does not end the process.</summary>
    public IWorkQueue Queue { get; }

    public static PortFailures Get(ActorSystem system) => system.WithExtension<PortFailures, PortFailuresProvider>();

    public void Report(string port, Exception failure)
    {
        if (StopIfFatal(failure)) return;
        Failures.Add(1, new KeyValuePair<string, object?>("port", port));
        if (!IsLogDue(port, failure)) return;
        _log.Error(
            failure,
            "A bug in KvStore has failed a connection (port: {Port}). The outcome of its requests is unknown. "
            + "The node keeps serving. Report this error",
            port);
    }

    /// <summary>Logs an expected failure that the protocol cannot report to the client.</summary>
    public void Warn(string message) => _log.Warning("{0}", message);

    /// <summary>Returns whether the node stops because of the failure.</summary>
    public bool StopIfFatal(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (!KvSupervision.IsViolation(cause) && !KvSupervision.IsLostDisk(cause)) continue;
            _system.EventStream.Publish(new Fatal(cause));
            return true;
        }
        return false;
    }

    private void OnWorkFailed(IThreadPoolWorkItem work, Exception failure)
    {
        // An actor's exception goes to its supervisor. One that escapes the mailbox has left that in an unknown state.
        if (work is IRunnable) _system.EventStream.Publish(new Fatal(failure));
        else Report(Shared, failure);
    }

    private bool IsLogDue(string port, Exception failure)
    {
        var now = _system.Scheduler.MonotonicClock;
        var kind = (port, failure.GetType());
        lock (_loggedAt)
        {
            if (_loggedAt.TryGetValue(kind, out var last) && now - last < LogEvery) return false;
            _loggedAt[kind] = now;
            return true;
        }
    }

    /// <summary>Published on the event stream, for the node supervisor.</summary>
    public sealed record Fatal(Exception Cause) : ILocalMessage;
}

/// <summary>The extension id of <see cref="PortFailures"/>.</summary>
internal sealed class PortFailuresProvider : ExtensionIdProvider<PortFailures>
{
    public override PortFailures CreateExtension(ExtendedActorSystem system) => new(system);
}
