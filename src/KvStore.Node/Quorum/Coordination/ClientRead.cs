using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Node.Calls;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Coordinates one plain read, including read repair, and replies to its client. If the state is larger than its port
/// accepts, the port learns its size instead.
/// </summary>
internal sealed class ClientRead(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, ClientProtocol.Get get, IActorRef client,
    TimeSpan began)
    : ReadDriver(context, preferenceList, get.Key, get.Budget)
{
    private bool _hasOutcome;

    /// <summary>Whether the read has waited for reservations already. Later ones cannot have committed before it began.</summary>
    public bool HasWaited { get; init; }

    protected override int MaxBytes => get.ReplyLimit;

    protected override bool IsUse => !get.IsInspection;

    protected override bool PrefersMonotonic => true;

    protected override ImmutableArray<NodeId> Includes => get.Includes ?? [];

    /// <summary>Records a read in the metrics, and returns the reply to its client.</summary>
    public static IWireMessage Conclude(
        RequestContext node, ClientProtocol.Get get, GetOutcome outcome, TimeSpan took, int omittedBytes = 0)
    {
        node.Requests.OnRead(outcome, took);
        var now = node.Clock.Now;
        return new ClientProtocol.GetDone(get.Request, outcome.Result, Touches.Hide(outcome.State), outcome.Tally)
        {
            Context = get.WantsContext ? node.Contexts.Seal(get.Key, CausalContext.At(outcome.State, now)) : default,
            Time = now,
            OmittedBytes = omittedBytes,
        };
    }

    public void Start(IActorRef self) => StartRead(self, quorum, initialFanout: quorum.R, get.Monotonic);

    /// <summary>Continues a read for which a batch has asked these nodes. The batch passes their replies on.</summary>
    public void Continue(IActorRef self, IEnumerable<NodeId> asked) => ContinueRead(self, quorum, asked, began);

    /// <summary>Handles a reply to the batch that this read has left.</summary>
    public void OnStored(NodeId from, StoredReply reply)
    {
        var state = reply.IsHeader ? FindState(reply) : reply.Decode();

        // Either no other replica has sent the value of this header, or the record is damaged. The replica has not decoded it
        // either, and a separate read makes it find the damage.
        if (state is null)
        {
            ReadAgain(from);
            return;
        }
        var answer = state.IsEmpty ? ReadReply.NotFound : ReadReply.Found(state, provisional: false);
        OnMessage(new ReplicaProtocol.ReplicaRead(from, answer));
    }

    public override bool OnMessage(object message)
    {
        if (IsFinished) return true;
        if (message is not ReplicaProtocol.ReplicaRefused { Bytes: > 0 } large || _hasOutcome) return base.OnMessage(message);

        // The read must not go on without this replica: the others may lack the value.
        Stop();
        IsFinished = true;
        client.Tell(new ReplyShortage(large.Bytes).ReplyTo(get.Request));
        return true;
    }

    protected override void OnOutcome(GetOutcome outcome)
    {
        _hasOutcome = true;
        if (outcome.Result == GetResult.Done && !ReservedBy.IsEmpty && !HasWaited)
        {
            var envelope = new RequestEnvelope(get, RequestOrigin.Client, client);
            Node.Transactions().Tell(new TransactionsActor.AwaitRelease(envelope, began + get.Budget));
        }
        else client.Tell(Conclude(Node, get, outcome, Node.Alarms.Now - began));
    }

    private SiblingSet? FindState(StoredReply header) =>
        States.FirstOrDefault(state => header.Matches(new StoredReply(state.Encoded.Bytes)));
}
