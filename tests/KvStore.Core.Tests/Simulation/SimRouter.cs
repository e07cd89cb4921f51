using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Drives a node's <see cref="PartitionRoute"/>, as <c>RequestRouter</c> does in production.</summary>
internal sealed class SimRouter(SimNode node)
{
    private readonly PartitionRoute _route = new();
    private bool _isTicking;

    public void Route(SimCall call) => Run(effects => _route.OnCall(call, node.View, effects));

    public void OnAvailabilityChanged() => Run(effects => _route.OnAvailabilityChanged(node.View, effects));

    private static void Finish(SimCall call, RequestResult result) =>
        call.Reply(call.MayHaveRun && result == RequestResult.NotDone ? RequestResult.Unknown : result);

    private static AttemptFailure? FailureOf(PutOutcome outcome) => (outcome.Result, outcome.Refusal) switch
    {
        (RequestResult.Done, _) => null,
        (var result, Refusal.Unreachable or Refusal.StaleEpoch or Refusal.StaleTerm) =>
            result == RequestResult.Unknown ? AttemptFailure.Interrupted : AttemptFailure.Unavailable,
        (RequestResult.NotDone, Refusal.NotReady) => AttemptFailure.Unavailable,
        (RequestResult.NotDone, Refusal.Busy) => AttemptFailure.Busy,
        _ => null,
    };

    private void Run(Action<List<RouteEffect>> step)
    {
        var effects = new List<RouteEffect>();
        step(effects);
        effects.ForEach(Perform);
        if (_isTicking || !_route.NeedsTick)
            return;
        _isTicking = true;
        node.Later(PartitionRoute.TickInterval, () =>
        {
            _isTicking = false;
            Run(more => _route.OnTick(node.View, more));
        });
    }

    private void Perform(RouteEffect effect)
    {
        switch (effect)
        {
            case RouteEffect.Send { Call: SimCall call }:
                var attempt = call.Attempts;
                var earlier = call.MayHaveRun ? new EarlierAttempts(call.EarlierLeaders, call.ArrivedAt) : null;
                Send(call.Via, call, call.Term, earlier, reply => OnReply(call, attempt, reply));
                break;
            case RouteEffect.Lookup(var candidate, var via, var minTerm):
                var epoch = node.List.Epoch;
                node.Ask<ElectionResult>(
                    via, (to, answer) => to.Candidacy.OnLookup(candidate, epoch, minTerm, answer),
                    result => Run(effects => _route.OnLookupResult(candidate, via, result, node.View, effects)));
                break;
            case RouteEffect.NoLeader { Call: SimCall { MayHaveRun: false } call }:
                call.RunWithoutTerm();
                break;
            case RouteEffect.NoLeader { Call: SimCall call }:
                Finish(call, RequestResult.Unknown);
                break;
            case RouteEffect.Fail { Call: SimCall call }:
                Finish(call, RequestResult.NotDone);
                break;
        }
    }

    private void Send(NodeId hop, SimCall call, Term term, EarlierAttempts? earlier, Action<AttemptReply> reply) =>
        node.AskOnce(
            hop, (to, answer) => to.Router.OnRouted(call, term, earlier, answer), reply,
            ifLost: new AttemptReply(RequestResult.Unknown, AttemptFailure.Interrupted));

    private void OnRouted(SimCall call, Term term, EarlierAttempts? earlier, Action<AttemptReply> reply)
    {
        if (term.Leader != node.Id && node.Health.IsReachable(term.Leader))
            Send(term.Leader, call, term, earlier, reply);
        else if (node.Candidacy.Find(term) is not { } mandate)
            reply(new AttemptReply(RequestResult.NotDone, AttemptFailure.NotLeader));
        else
            new SimAttempt(node, call, mandate, outcome => reply(new(outcome.Result, FailureOf(outcome)))).Start(earlier);
    }

    private void OnReply(SimCall call, int attempt, AttemptReply reply)
    {
        if (!call.TryEndAttempt(attempt))
            return;
        node.World.Trace(node.Id, () => $"attempt {attempt} of {SimText.Of(call.Write.Request)}: {reply.Result} {reply.Failure}");
        if (reply.Failure is { } failure)
            Run(effects => _route.OnAttemptFailed(call, failure, node.View, effects));
        else
            Finish(call, reply.Result);
    }

    private readonly record struct AttemptReply(RequestResult Result, AttemptFailure? Failure);
}
