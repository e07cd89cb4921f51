using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// One attempt of a write at its leader. It drives the <see cref="EarlierWriteSearch"/> and the <see cref="TermCheck"/>, as
/// <c>QuorumWrite</c> does in production.
/// </summary>
internal sealed class SimAttempt(SimNode node, SimCall call, Mandate mandate, Action<PutOutcome> reply)
{
    private EarlierWriteSearch? _search;

    public SimCall Call => call;

    public Mandate Mandate => mandate;

    public PreferenceList PreferenceList { get; } = node.List;

    public PartitionView View => node.View with { PreferenceList = PreferenceList };

    public void Start(EarlierAttempts? earlier)
    {
        node.World.Trace(node.Id, () => $"runs {SimText.Of(call.Write.Request)} in term {mandate.Term.Number}");
        if (earlier is null)
        {
            Write(earlierDot: null);
            return;
        }
        _search = new EarlierWriteSearch(call.Write.Request, earlier, View, call.Quorum);
        foreach (var primary in _search.Targets)
            node.AskOnce(primary, Read, answer => OnRead(primary, answer), ifLost: new Answer(SimNode.Lost));
        Repeat(TimeSpan.FromMilliseconds(50), ReviewSearch);
    }

    /// <summary>Asks a majority whether the term is still current. The callback may run more than once.</summary>
    public void CheckTerm(Action<bool> done)
    {
        var check = new TermCheck(mandate.Term, PreferenceList);
        foreach (var other in check.Others.Where(node.Health.IsReachable))
        {
            node.AskOnce(other, (to, answer) => to.Promise(mandate.Term, answer), promised =>
            {
                if (promised > mandate.Term)
                    mandate.Revoke();
                check.OnPromised(other, promised);
                Review();
            }, ifLost: Term.None);
        }
        Repeat(TimeSpan.FromMilliseconds(250), Review);

        bool Review()
        {
            foreach (var other in check.Others.Where(other => !node.Health.IsReachable(other)))
                check.OnRefused(other);
            if (check.Result is null && !mandate.IsRevoked)
                return false;
            done(check.Result ?? false);
            return true;
        }
    }

    private void Read(SimNode at, Action<Answer> answer) => at.Promise(mandate.Term, promised =>
    {
        if (promised > mandate.Term)
            answer(new Answer(SimNode.Lost with { Refusal = Refusal.StaleTerm }));
        else
            at.Read(PreferenceList.Epoch, call.Key, effect => answer(AnswerOf(at.Replica!, effect)));
    });

    private Answer AnswerOf(Replica replica, ReplicaEffect effect)
    {
        if (effect is not ReplicaEffect.Answered { Answer.Set: var held })
            return new Answer(effect);
        if (replica.IsInDoubt(call.Write.Request, held))
            return new Answer(SimNode.Lost with { Refusal = Refusal.NotReady });
        return new Answer(effect, replica.DotOf(call.Write.Request, held), replica.RequestsIntactFor(node.World.Now));
    }

    private void OnRead(NodeId from, Answer answer)
    {
        if (answer.Effect is ReplicaEffect.Answered read)
        {
            _search?.OnAnswer(new Witness(from, answer.IntactFor), read.Answer.Set, answer.Dot, node.World.Now);
        }
        else if (answer.Effect is ReplicaEffect.Refused refused)
        {
            if (refused.Refusal == Refusal.StaleTerm)
                mandate.Revoke();
            node.CatchUp(refused.Fence);
            _search?.OnRefused(from);
        }
        ReviewSearch();
    }

    /// <summary>Returns whether the search has ended.</summary>
    private bool ReviewSearch()
    {
        if (_search?.MayWrite(View) is not { } mayWrite)
            return _search is null;
        var found = _search.Found;
        _search = null;
        node.World.Terms.OnRepeat(this);
        if (found is { State: { IsEmpty: false } state })
            node.Merge(PreferenceList.Epoch, call.Key, state, fallbackFor: null, (_, _) => { });
        if (mayWrite)
            Write(found?.Dot);
        else
            reply(new PutOutcome(RequestResult.NotDone, PutReason.Refused, Refusal.Unreachable, default, Dot: null, State: null));
        return true;
    }

    private void Write(Dot? earlierDot)
    {
        var write = call.Write with { Term = mandate.Term, StartBy = call.Deadline, EarlierDot = earlierDot };
        new SimPut(node, call.Key, write, call.Quorum, reply).Start(this);
    }

    private void Repeat(TimeSpan interval, Func<bool> isDone)
    {
        if (!isDone() && node.World.Now < call.Deadline)
            node.Later(interval, () => Repeat(interval, isDone));
    }

    private sealed record Answer(ReplicaEffect Effect, Dot? Dot = null, TimeSpan IntactFor = default);
}
