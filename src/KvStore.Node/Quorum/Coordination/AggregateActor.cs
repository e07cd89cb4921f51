using Akka.Actor;
using Akka.Event;
using KvStore.Node.Actors;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// /user/kv/coordinator/quorum-N: a short-lived actor that runs the quorum reads and writes that arrive at about the same time,
/// and aggregates the replies of their replicas. Creating an actor costs more than a request's own work, so requests share one.
/// None of them waits for another. The actor stops when it is sealed and its last request has ended.
/// <para>A request that throws ends alone, and its client times out with an unknown outcome. A violated invariant is escalated.
/// </para>
/// </summary>
internal sealed class AggregateActor(AggregateRequests requests) : UntypedActor
{
    private int _open;
    private bool _isSealed;

    public static Props Props(AggregateRequests requests) =>
        Akka.Actor.Props.CreateBy(new RequestProducer<AggregateActor>(() => new AggregateActor(requests)));

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Quorum);
        if (message is Seal) _isSealed = true;
        else if (Sender is not RequestAddress address) Unhandled(message);
        else if (requests.Find(address) is { } request) Run(request, message);
        if (_isSealed && _open == 0) Context.Stop(Self);
    }

    protected override void PostStop()
    {
        foreach (var request in requests.Close()) request.OnEnded();
    }

    private void Run(QuorumRequest request, object message)
    {
        try
        {
            if (message is Start)
            {
                _open++;
                request.OnStart();
            }
            else request.OnMessage(message);
            if (!request.IsFinished) return;
        }
        catch (Exception failure) when (KvSupervision.OfRequests.Decider.Decide(failure) == Directive.Stop)
        {
            Context.GetLogger().Error(failure, "A request has failed, and its outcome is unknown");
        }
        _open--;
        requests.Remove(request);
        request.OnEnded();
    }

    /// <summary>The first message of each request.</summary>
    public sealed class Start : ILocalMessage
    {
        public static readonly Start Instance = new();
    }

    /// <summary>From the coordinator: no more requests follow.</summary>
    public sealed class Seal : ILocalMessage
    {
        public static readonly Seal Instance = new();
    }
}
