using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Drives one <see cref="PutOperation"/> at its coordinator.</summary>
internal sealed class SimPut(SimNode node, BucketKey key, WriteRequest write, Quorum quorum, Action<PutOutcome> reply)
{
    private readonly List<PutEffect> _effects = [];
    private PutOperation _operation = null!;
    private SimAttempt? _attempt;
    private ReplicaEffect.Minted? _minted;
    private bool _isCheckingTerm;
    private int _hedgeTimers;

    /// <summary>Starts a write without a term.</summary>
    public void Start()
    {
        if (!node.List.IsPrimary(node.Id) && !node.List.Fallbacks.Contains(node.Id))
            return;
        var hedge = node.World.Random.Next(2) == 0 ? TimeSpan.FromMilliseconds(200) : TimeSpan.Zero;
        _operation = new PutOperation(
            node.Id, node.List, quorum, to => node.World.CanReach(node.Id, to), TimeSpan.FromSeconds(5), hedge);
        _operation.Start(_effects);
        Perform();
    }

    /// <summary>Starts a write in a term, with the default timeouts.</summary>
    public void Start(SimAttempt attempt)
    {
        var left = TimeSpan.FromTicks(Math.Max(0, (attempt.Call.Deadline - node.World.Now).Ticks));
        _attempt = attempt;
        _operation =
            new PutOperation(node.Id, attempt.PreferenceList, quorum, node.Health.IsReachable, left, TimeSpan.FromSeconds(1))
        {
            HasTerm = true, IsSlow = node.Health.IsSlow,
        };
        Then(_operation.Start);
    }

    private void Perform()
    {
        while (_effects.Count > 0)
        {
            var effects = _effects.ToArray();
            _effects.Clear();
            foreach (var effect in effects)
                Perform(effect);
        }
    }

    private void Perform(PutEffect effect)
    {
        switch (effect)
        {
            case PutEffect.Mint mint:
                node.Coordinate(mint.Epoch, key, write, mint.FallbackFor, OnOwnReplica);
                break;
            case PutEffect.Send send:
                Send(send);
                break;
            case PutEffect.SendVerdict verdict:
                SendVerdict(verdict.Verdict);
                break;
            case PutEffect.Finish when _isCheckingTerm:
                SendVerdict(ProposalVerdict.Rejected);
                break;
            case PutEffect.StartTimer timer:
                node.Later(timer.After, () => Then(_operation.OnTimeout));
                break;
            case PutEffect.StartHedgeTimer timer:
                var number = ++_hedgeTimers;
                node.Later(timer.After, () =>
                {
                    if (number == _hedgeTimers)
                        Then(_operation.OnHedge);
                });
                break;
            case PutEffect.LeaveHint hint:
                node.LeaveNote(hint.Primary, key);
                break;
            case PutEffect.MarkDirty dirty:
                node.MarkDirty(dirty.Primary);
                break;
            case PutEffect.RefreshRing:
                node.Later(node.World.Milliseconds(5, 300), () =>
                {
                    node.LearnRing();
                    Then(effects => _operation.OnPreferenceList(node.List, effects));
                });
                break;
            case PutEffect.Reply answer:
                reply(answer.Outcome);
                break;
        }
    }

    private void Send(PutEffect.Send send)
    {
        var term = send.FallbackFor is null ? write.Term : Term.None;
        if (_attempt is null)
            node.Ask<ReplicaEffect>(send.Node, Merge, answered => OnReplica(send.Node, answered));
        else
            node.AskOnce<ReplicaEffect>(send.Node, Merge, answered => OnReplica(send.Node, answered), SimNode.Lost);

        void Merge(SimNode to, Action<ReplicaEffect> answer) =>
            to.Merge(send.Epoch, key, send.Set, send.FallbackFor, (done, _) => answer(done), term);
    }

    private void SendVerdict(ProposalVerdict verdict)
    {
        if (_minted?.Proposal is { } proposal)
            node.Post(() => node.Tell((replica, effects) => replica.OnVerdict(proposal, verdict, node.Time, effects)));
    }

    private void OnOwnReplica(ReplicaEffect effect)
    {
        if (effect is ReplicaEffect.Minted minted)
        {
            OnMinted(minted);
            return;
        }
        if (effect is ReplicaEffect.Stored)
        {
            if (_attempt is not null && _minted is not null)
                node.World.Terms.OnStoredByLeader(node, _minted.Dot);
            EndTermCheck(isCurrent: true);
        }
        else if (_minted?.Proposal is { } discarded)
        {
            node.World.History.OnDiscarded(node.Id, write.Request, _minted.Dot, discarded);
        }
        if (_attempt is null)
            OnReplica(node.Id, effect);
        else
            node.Post(() => OnReplica(node.Id, effect));
    }

    private void OnMinted(ReplicaEffect.Minted minted)
    {
        _minted = minted;
        node.World.History.OnMinted(node, key, write.Request, minted.Dot, minted.Set);
        node.World.Terms.OnMinted(minted.Dot, _attempt);
        if (minted.Proposal is not null)
        {
            SimFaults.OnProposal(node.World, node);
            node.Later(TimeSpan.FromSeconds(6), () => node.Tell((replica, more) => replica.ExpireProposals(node.Time, more)));
        }
        _isCheckingTerm = minted.Proposal is not null && _operation.NeedsTermCheck;
        if (_isCheckingTerm)
            _attempt!.CheckTerm(EndTermCheck);
        else
            Then(effects => _operation.OnMinted(minted.Dot, minted.Set, effects));
    }

    private void EndTermCheck(bool isCurrent)
    {
        if (!_isCheckingTerm)
            return;
        _isCheckingTerm = false;
        Then(effects => _operation.OnMinted(_minted!.Dot, _minted.Set, effects, isOutdated: !isCurrent));
    }

    private void OnReplica(NodeId from, ReplicaEffect effect)
    {
        if (effect is ReplicaEffect.Refused { Refusal: Refusal.StaleTerm })
            _attempt!.Mandate.Revoke();
        if (effect is ReplicaEffect.Stored)
            Then(effects => _operation.OnAck(from, durable: true, effects));
        else if (effect is ReplicaEffect.Refused refused)
            Then(effects => _operation.OnRefused(from, refused.Refusal, refused.Fence, effects));
    }

    private void Then(Action<List<PutEffect>> told)
    {
        told(_effects);
        Perform();
    }
}
