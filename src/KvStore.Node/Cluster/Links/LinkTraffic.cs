using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Node.Links;

/// <summary>
/// Classifies the messages on a link: which have a reply, their time budget, and the reply to use when the peer cannot give one.
/// </summary>
internal static class LinkTraffic
{
    /// <summary>The budget of messages that carry none. They are resent, so an old one is useless.</summary>
    private static readonly TimeSpan DefaultBudget = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns whether a message has a reply. The others are notifications, or steps of a protocol with its own response
    /// messages.
    /// </summary>
    public static bool ExpectsReply(IWireMessage message) => message is not (
        LogProtocol.LogEnvelope
        or GossipProtocol.Gossip or ReplicaProtocol.ExchangeStep or ReplicaProtocol.CommitReap or NodeProtocol.RingLogEnvelope
        or ReplicaProtocol.FillReplica or ReplicaProtocol.ReplicaFilled
        or ReplicaProtocol.PrepareImage or ReplicaProtocol.ImagePrepared
        or ReplicaProtocol.MoveStrongData or ReplicaProtocol.StrongDataMoved or HealthProtocol.Probe or HealthProtocol.ProbeReply
        or HealthProtocol.LagReport or AnnouncementProtocol.RegisterInterests or AnnouncementProtocol.Announced
        or PubSubProtocol.PubSubEnvelope or PubSubProtocol.PubSubAck or BatchProtocol.KeysUsed or ImageProtocol.ImageEnvelope
        or BatchProtocol.CommitParts or BatchProtocol.LimitCrossed);

    /// <summary>Returns the number of a request's entries, which are answered separately; 0 if it has none.</summary>
    public static int EntriesOf(IWireMessage request) => request switch
    {
        BatchProtocol.ReadKeys reads => reads.Count,
        BatchProtocol.StoreKeys stores => stores.Count,
        _ => 0,
    };

    /// <summary>Returns how long a message is worth delivering, or its reply worth waiting for.</summary>
    public static TimeSpan BudgetOf(IWireMessage message) => message switch
    {
        BatchProtocol.ReadKeys reads => reads.Budget,
        BatchProtocol.StoreKeys stores => BudgetsOf(stores).Longest,
        LogProtocol.LogEnvelope => DefaultBudget,
        ReplicaProtocol.ReadReplica read => read.Budget,
        ReplicaProtocol.StoreReplica store => store.Budget,
        ReplicaProtocol.ListReplica list => list.Budget,
        LeaderProtocol.RoutedRequest routed => routed.StartTimeLeft + routed.ExtraTimeToFinish,
        ClientProtocol.IClientRequest request => request.Budget,
        LogProtocol.RelayedRequest relayed => relayed.Request.Budget,
        ReplicaProtocol.FenceReplica or ReplicaProtocol.FillReplica or ReplicaProtocol.MoveStrongData => WireLimits.MaxBudget,

        // It is not resent, so its exchange would wait for the timeout after a pause of a few seconds.
        ReplicaProtocol.ExchangeStep => WireLimits.MaxBudget,
        _ => DefaultBudget,
    };

    public static (TimeSpan Shortest, TimeSpan Longest) BudgetsOf(BatchProtocol.StoreKeys stores)
    {
        var shortest = TimeSpan.MaxValue;
        var longest = TimeSpan.Zero;
        foreach (var store in stores.Entries)
        {
            if (store.Budget < shortest) shortest = store.Budget;
            if (store.Budget > longest) longest = store.Budget;
        }
        return (shortest, longest);
    }

    /// <summary>Whether a reply is one that a node with a full disk gives. It arrives promptly, so no delay reveals it.</summary>
    public static bool SuggestsFullDisk(IWireMessage? reply)
    {
        if (reply is not BatchProtocol.EntryReplies entries)
            return reply is ReplicaProtocol.ReplicaRefused { Refusal: Refusal.Busy }
                or ClientProtocol.PutDone { Refusal: Refusal.Busy }
                or ClientProtocol.CommandDone { Failure: CommandFailure.Unreachable };
        foreach (var entry in entries.Replies)
        {
            if (entry.Message is ReplicaProtocol.ReplicaRefused { Refusal: Refusal.Busy }) return true;
        }
        return false;
    }

    public static Refusal RefusalOf(LinkAdmission admission) =>
        admission == LinkAdmission.Busy ? Refusal.Busy : Refusal.Unreachable;

    /// <summary>
    /// Returns the reply to use for a node that gives none, or null to let the requester time out. A request that was sent may
    /// have been executed: a forwarded write then has an unknown outcome, while an extra write to a replica is harmless.
    /// </summary>
    public static IWireMessage? Refuse(IWireMessage message, NodeId node, Refusal refusal, bool wasSent) => message switch
    {
        ReplicaProtocol.IReplicaRequest or BatchProtocol.IReplicaBatch =>
            new ReplicaProtocol.ReplicaRefused(node, refusal, RingEpoch.None),
        LeaderProtocol.RoutedRequest routed when refusal == Refusal.Busy => new ClientProtocol.Busy(routed.Request.Request),
        LeaderProtocol.RoutedRequest =>
            new LeaderProtocol.NotRouted(wasSent ? AttemptFailure.Interrupted : AttemptFailure.Unavailable),
        ClientProtocol.IClientRequest request when refusal == Refusal.Busy => new ClientProtocol.Busy(request.Request),
        ClientProtocol.Put put => new ClientProtocol.PutDone(
            put.Request, wasSent ? RequestResult.Unknown : RequestResult.NotDone, PutReason.Refused, refusal, default, Dot: null),
        ClientProtocol.Get get => new ClientProtocol.GetDone(get.Request, GetResult.QuorumImpossible, SiblingSet.Empty, default),
        ClientProtocol.RunCommand command => new ClientProtocol.CommandDone(
            command.Request, wasSent ? RequestResult.Unknown : RequestResult.NotDone, CommandFailure.Unreachable, default),
        ClientProtocol.StrongKeyRequest strong => new ClientProtocol.StrongKeyDone(strong.Request, FailedOutcome(wasSent)),
        LogProtocol.RelayedRequest relayed => Refuse(relayed.Request, node, refusal, wasSent),
        PauseProtocol.PauseWrites => new PauseProtocol.PauseChecked(IsIntact: false),
        ChangeListProtocol.ListChanges => new ChangeListProtocol.ChangesListed(Page: null),
        LatchProtocol.LatchUpdate update => update.GrantedBy(node),
        ReportProtocol.AskReport => new ReportProtocol.Reported(null),
        _ => null,
    };

    private static StrongOutcome FailedOutcome(bool wasSent) => wasSent
        ? new StrongOutcome.Unknown(StrongFailure.NoMajority)
        : new StrongOutcome.NotDone(StrongFailure.NoMajority);
}
