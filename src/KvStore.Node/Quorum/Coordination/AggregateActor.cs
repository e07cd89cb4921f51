using Akka.Actor;
using Akka.Event;
using KvStore.Node.Actors;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// /user/kv/coordinator/quorum-N: a short-lived actor that runs the quorum reads and writes that arrive at about the same time,
/// and aggregates the replies of their replicas. Creating an actor costs more than a small batch's work, so batches share one.
/// None of them waits for another. The actor stops when it is sealed and its last request has ended.
/// <para>A request that throws ends alone, and its client times out with an unknown outcome. A violated invariant is escalated.
/// </para>
/// </summary>
internal sealed class AggregateActor(AggregateRequests requests) : UntypedActor
{
    private readonly MessageBatcher _outbox = new();
    private readonly QuorumRequest?[] _running = new QuorumRequest?[AggregateRequests.Capacity];
    private int _open;
    private bool _isSealed;

    public static Props Props(AggregateRequests requests) =>
        Akka.Actor.Props.CreateBy(new RequestProducer<AggregateActor>(() => new AggregateActor(requests)));

    /// <summary>Logs the failure of a request. Only code that runs in an aggregate may call it.</summary>
    public static void LogFailure(Exception failure) =>
        Context.GetLogger().Error(failure, "A request has failed, and its outcome is unknown");

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Quorum);
        if (message is not MessageBatch batch) Handle(message);
        else
        {
            foreach (var entry in batch.Entries) Handle(entry.Message);
        }
        _outbox.Flush();
        if (_isSealed && _open == 0) Context.Stop(Self);
    }

    protected override void PostStop()
    {
        var notStarted = requests.Close();
        foreach (var request in _running) request?.OnEnded();
        foreach (var request in notStarted)
        {
            request.Outbox = _outbox;
            request.OnEnded();
        }
        _outbox.Flush();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case HostedMessage hosted:
                if (_running[hosted.To.Number] is { } open) Run(open, hosted.Message);
                break;
            case AggregateRequests.Start start:
                var request = start.Take();
                _running[request.Self.Number] = request;
                _open++;
                request.Outbox = _outbox;
                Run(request, message: null);
                break;
            case Seal:
                _isSealed = true;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Passes a message to a request or, without one, starts the request.</summary>
    private void Run(QuorumRequest request, object? message)
    {
        try
        {
            if (message is null) request.OnStart();
            else request.OnMessage(message);
            if (!request.IsFinished) return;
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            LogFailure(failure);
        }
        _open--;
        _running[request.Self.Number] = null;
        request.OnEnded();
    }

    /// <summary>From the coordinator: no more requests follow.</summary>
    public sealed class Seal : ILocalMessage
    {
        public static readonly Seal Instance = new();
    }
}
