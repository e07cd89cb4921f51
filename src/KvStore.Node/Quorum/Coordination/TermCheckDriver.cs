using Akka.Actor;
using KvStore.Core.Elections;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>Runs a <see cref="TermCheck"/>. Owned by a <see cref="WriteDriver"/>, which passes it the tagged messages.</summary>
internal sealed class TermCheckDriver(RequestContext context, PreferenceList preferenceList, Mandate mandate, IActorRef self)
{
    private readonly TermCheck _check = new(mandate.Term, preferenceList);
    private Alarm? _review;

    /// <summary>Whether the term is confirmed; null while replies are awaited.</summary>
    public bool? Result => _check.Result ?? (mandate.IsRevoked ? false : null);

    public void Start()
    {
        foreach (var node in _check.Others.Where(context.IsRoutable))
            context.ReplicasOf(node).Tell(new LeaderProtocol.PromiseTerm(preferenceList.Partition, mandate.Term), self);
        Review();
    }

    public void OnMessage(object message)
    {
        switch (message)
        {
            case LeaderProtocol.TermPromised promised:
                if (promised.Term > mandate.Term) mandate.Revoke();
                _check.OnPromised(promised.Node, promised.Term);
                break;
            case ReplicaProtocol.ReplicaRefused refused:
                _check.OnRefused(refused.Node);
                break;
            case Alarm:
                Review();
                break;
        }
    }

    public void Stop() => context.Alarms.Cancel(_review);

    /// <summary>Stops waiting for unreachable primaries. A silent network failure sends no refusal.</summary>
    private void Review()
    {
        foreach (var node in _check.Others.Where(node => !context.IsRoutable(node))) _check.OnRefused(node);
        context.Alarms.Set(ref _review, context.Timeouts.SlowNode, self);
    }
}
