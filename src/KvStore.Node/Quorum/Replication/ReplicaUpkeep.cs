using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Node.Links;
using KvStore.Node.Transactions;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// Passes the messages of background work to the components that do it: handoff, anti-entropy, reaping, fetches, the scrub and
/// the recovery of reservations. Most are ignored while the replica is not open. Owned by a <see cref="ReplicaServer"/>; not
/// thread-safe.
/// </summary>
internal sealed class ReplicaUpkeep(ReplicaContext context, ReplicaComponents parts, ReplicaSession session, ReplicaGate gate)
{
    private Replica Replica => parts.Driver.Replica;

    private List<ReplicaEffect> Effects => parts.Driver.Effects;

    public void Handle(object message, Requester from)
    {
        var sender = from.ReplyTo;
        switch (message)
        {
            case ReplicaProtocol.AskCells m: OnCellsRequest(m, from); break;
            case ServeCells m: ServeCellsTo(from, m.Ask); break;
            case ReplicaProtocol.FenceReplica m: OnFence(m, from); break;
            case HandoffMessages.IRequest m: OnHandoff(m, from); break;
            case ExportImage m: OnExport(m); break;
            case ReplicaImages.Discarded m: parts.Images.OnDiscarded(m); break;
            case PartDecided m: WhenOpen(() => parts.Reservations.OnDecided(m)); break;
            case ReplicaExchanges.Start m: OnStartExchange(m); break;
            case ReplicaProtocol.ExchangeStep step: OnExchangeStep(step); break;
            case PeerLinkActor.MessagesLost lost: parts.Exchanges.OnMessagesLost(lost.Peer); break;
            case ReplicaReaping.Start m: OnStartReaping(m); break;
            case ReplicaProtocol.AskReap ask: WhenOpen(() => parts.Reaping.OnProposed(ask, sender)); break;
            case ReplicaProtocol.CommitReap commit: WhenOpen(() => parts.Reaping.OnCommitted(commit)); break;
            case ReplicaProtocol.AskClose m: OnCloseRequest(m, from); break;
            case ReplicaScrub.Check: OnScrub(sender); break;
            case PartitionCheck.Result result: OnScrubbed(result); break;
            case DropCopy drop: WhenOpen(() => parts.Retirement.Drop(drop, sender)); break;
            case ReplicaProtocol.AskSeen ask: WhenOpen(() => parts.Retirement.OnSeenRequest(ask, sender)); break;
            case ReplicaProtocol.AdoptOrigins adopt: WhenOpen(() => parts.Retirement.OnAdopt(adopt, sender)); break;
            case Tagged { Tag: < 0 } reply: WhenOpen(() => parts.Fetches.OnAnswer(reply)); break;
            case Tagged reply: parts.Host.OnReply(reply); break;
            case UpkeepRequests.Due due: WhenOpen(due.Action); break;
            case AntiEntropyActor.ReportIfIncomplete: WhenOpen(parts.Reporter.RepeatIncomplete); break;
        }
    }

    private void OnCellsRequest(ReplicaProtocol.AskCells ask, Requester from)
    {
        var requester = from.ReplyTo;
        if (!parts.Lifecycle.IsOpen) gate.Refuse(from, Refusal.NotReady);
        // A change may be replicated before it is stored, but a snapshot contains it only afterwards.
        else if (ask.Hash == 0 && Replica.IsStoring(ask.Key))
            parts.Host.WritePages(ask.Key, pages: null, _ => parts.Slot.Address.Tell(new ServeCells(ask), requester));
        else ServeCellsTo(from, ask);
    }

    private void ServeCellsTo(Requester from, ReplicaProtocol.AskCells ask) =>
        WhenOpen(() => parts.Slot.Pass.Reply(from, parts.Sources.Answer(ask)));

    private void OnFence(ReplicaProtocol.FenceReplica m, Requester from)
    {
        var isRoleUnknown = context.Ring.Epoch < m.Epoch;
        if (parts.Lifecycle.IsClosing || isRoleUnknown) return;
        if (parts.Lifecycle.IsOpening) parts.Images.FollowRing();
        else session.ApplyRing(always: true);
        if (!parts.Lifecycle.IsOpen)
        {
            // A joining node's replica is created by its first fence. The move coordinator would retry only at its next tick.
            if (parts.Lifecycle.HasRoom) parts.Lifecycle.Queue(m, from);
            return;
        }
        Replica.OnFence(parts.Calls.Add(from), m.Epoch, context.Ring.RoleOf(parts.Partition, context.Self), Effects);
        session.Perform();
    }

    private void OnHandoff(HandoffMessages.IRequest request, Requester from)
    {
        var sender = from.ReplyTo;
        switch (request)
        {
            case HandoffMessages.FindImage m: parts.Images.Find(m, from); break;
            case HandoffMessages.Vacate m: OnVacate(m, from); break;
            case HandoffMessages.DropKeys m when parts.Lifecycle.IsOpen: parts.Vacancy.Drop(m); break;
            case HandoffMessages.InstallImage m: parts.Vacancy.Install(m, sender); break;
            case HandoffMessages.Fill m: WhenOpen(() => parts.Fill.Fill(m, sender)); break;
        }
    }

    private void OnExport(ExportImage export)
    {
        var isOpen = session.IfOpen(() => parts.Images.Export(export));
        if (!isOpen) export.Request.Decline(ImageFailure.NotReady);
    }

    /// <summary>The message may have created this replica, and then waits until it has opened.</summary>
    private void OnVacate(HandoffMessages.Vacate request, Requester from)
    {
        parts.Images.FollowRing();
        var isOpen = session.IfOpen(() => parts.Vacancy.Vacate(from.ReplyTo));
        var mayWait = !parts.Images.IsHeld && !parts.Repair.IsHeld && parts.Lifecycle.HasRoom;
        if (!isOpen && mayWait) parts.Lifecycle.Queue(request, from);
    }

    private void OnStartExchange(ReplicaExchanges.Start start)
    {
        var hasBegun = session.IfOpen(() => parts.Exchanges.Begin(start));
        if (hasBegun) return;
        var pair = new ExchangePair(parts.Partition, start.Peer);
        parts.Host.Publish(new ReplicaExchanges.Ended(pair, true, ExchangeEnd.Failed, 0, 0));
    }

    private void OnExchangeStep(ReplicaProtocol.ExchangeStep step)
    {
        var isHandled = session.IfOpen(() => parts.Exchanges.OnStep(step));
        if (!isHandled) parts.Exchanges.Decline(step, ExchangeEnd.Busy);
    }

    private void OnStartReaping(ReplicaReaping.Start start)
    {
        var hasBegun = session.IfOpen(() => parts.Reaping.Begin(start));
        if (!hasBegun) start.ReplyTo.Tell(new ReplicaReaping.Ended(parts.Partition, 0, 0));
    }

    private void OnScrub(IActorRef scrub)
    {
        var hasBegun = session.IfOpen(() => parts.Scrub.Begin(scrub));
        if (!hasBegun) scrub.Tell(new ReplicaScrub.Checked(parts.Partition), ActorRefs.NoSender);
    }

    private void OnScrubbed(PartitionCheck.Result result)
    {
        WhenOpen(() => parts.Scrub.Repair(result));
        parts.Scrub.End(result.Of);
    }

    private void OnCloseRequest(ReplicaProtocol.AskClose ask, Requester from)
    {
        var isAdmitted = gate.Admit(ask, from);
        if (isAdmitted) WhenOpen(() => parts.Closing.OnAsked(ask, from.ReplyTo));
    }

    private void WhenOpen(Action action) => session.WhenOpen(action);
}
