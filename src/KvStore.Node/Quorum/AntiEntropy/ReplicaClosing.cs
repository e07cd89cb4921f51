using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Performs the effects of one replica's <see cref="IncarnationClosing"/>, and answers the questions of other primaries. Owned by
/// that replica; not thread-safe.
/// </summary>
internal sealed class ReplicaClosing(IUpkeepRequests host, AntiEntropySettings settings, CurrentRing ring)
{
    private IncarnationClosing? _closing;

    /// <summary>No request lasts longer than the wire's limit. A reap interval below it shortens this wait too.</summary>
    private TimeSpan LongestRead => settings.ReapInterval < WireLimits.MaxBudget ? settings.ReapInterval : WireLimits.MaxBudget;

    /// <summary>Called at the end of a reap pass.</summary>
    public void OnPass(ReapPass pass)
    {
        if (pass.Uncovered.Count > 0) _closing ??= new IncarnationClosing(host.Self, host.Partition, LongestRead);
        if (_closing is { } closing) Continue(closing, pass.Uncovered);
    }

    /// <summary>Called when this replica begins an exchange. Returns the action to run if that exchange completes.</summary>
    public Action? OnExchangeBegun(NodeId peer)
    {
        if (_closing is not { Turn: var turn } closing) return null;
        return () => Run(effects => closing.OnExchanged(turn, peer, host.Now.Now, effects));
    }

    public void OnAsked(ReplicaProtocol.AskClose ask, IActorRef requester) =>
        Answer(new CloseQuestion(ask.Epoch, ask.Incarnations), reply => requester.Tell(reply));

    /// <summary>A round has several steps that wait. If only reap passes continued it, it could take over an hour.</summary>
    private void Continue(IncarnationClosing closing, IReadOnlySet<Incarnation> uncovered)
    {
        Run(effects => closing.OnPass(ring.Value!, uncovered, host.Now.Now, effects));
        if (!closing.IsInProgress) return;
        host.StartTimer(this, LongestRead, () =>
        {
            if (closing.IsInProgress) Continue(closing, uncovered);
        });
    }

    private void Answer(CloseQuestion question, Action<IWireMessage> reply)
    {
        var replica = host.Replica;
        replica.OnFence(host.Call(_ => Search()), replica.Fence, replica.Role, host.Effects);

        void Search()
        {
            // The search must see every write of an older epoch, so the fence may not rise to the question's only later.
            if (replica.ConfirmedFence != question.Epoch) Reply(isConfirmed: false);
            else if (replica.Role == ReplicaRole.Primary) Reply(question.IsConfirmedBy(replica, host.Effects));
            else
                host.MayHold(
                    ListingFilter.Where(question.Concerns) with { Max = 1 },
                    mayHoldCopy => Reply(!mayHoldCopy && question.IsConfirmedBy(replica, host.Effects)));
        }

        void Reply(bool isConfirmed) => reply(isConfirmed
            ? new ReplicaProtocol.CloseConfirmed(host.Self, replica.CurrentIncarnation)
            : new ReplicaProtocol.ReplicaRefused(host.Self, Refusal.NotReady, replica.Fence));
    }

    private void Run(Action<List<CloseEffect>> step)
    {
        var effects = new List<CloseEffect>();
        step(effects);
        foreach (var effect in effects) Perform(effect);
    }

    private void Perform(CloseEffect effect)
    {
        switch (effect)
        {
            case CloseEffect.Ask ask when ask.Node == host.Self:
                Answer(ask.Question, reply => OnReply(ask, reply));
                break;
            case CloseEffect.Ask ask when host.IsLinked(ask.Node):
                var message = new ReplicaProtocol.AskClose(ask.Question.Epoch, host.Partition, ask.Question.Incarnations);
                host.Ask(ask.Node, message, reply => OnReply(ask, reply));
                break;
            case CloseEffect.Ask:
                break; // the step is repeated
            case CloseEffect.EndEpoch end:
                host.Publish(new EpochMustEnd(end.Epoch));
                break;
            case CloseEffect.Compare compare:
                host.Publish(new AntiEntropyActor.MarkDirty(host.Partition, compare.Peer));
                break;
            case CloseEffect.Adopt adopt:
                host.Replica.TryAdopt(adopt.Epoch, adopt.PrimaryIncarnation, adopt.Origins, host.Effects);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void OnReply(CloseEffect.Ask ask, object reply)
    {
        if (reply is ReplicaProtocol.CloseConfirmed confirmed)
            Run(effects => _closing!.OnConfirmed(ask.Turn, confirmed.Node, confirmed.Current, host.Now.Now, effects));
    }

    /// <summary>Published repeatedly on the event stream by a replica that waits for a later epoch than this.</summary>
    public sealed record EpochMustEnd(RingEpoch Epoch) : ILocalMessage;
}
