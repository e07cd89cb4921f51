using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Node.Hints;
using KvStore.Node.Replication;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>Coordinates one plain write. It holds a slot of the coordinator until it ends.</summary>
internal sealed class QuorumWrite(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, QuorumWrite.Write write, IActorRef client,
    RequestCapacity slots)
    : WriteDriver(context, preferenceList, quorum, write.Put.Key.Bucket, write.Mandate)
{
    private readonly ClientProtocol.Put _put = write.Put;
    private readonly TimeSpan _began = context.Alarms.Now;
    private RepeatedWriteRead? _read;

    public override void OnStart()
    {
        if (write is not { EarlierAttempts: { } earlier, Mandate: { } mandate })
        {
            Start(_put.Budget);
            return;
        }
        _read = new RepeatedWriteRead(Node, PreferenceList, _put, mandate, new TaggedRef(Self, tag: 0));
        _read.Start(earlier);
        WriteIfRead(_read);
    }

    public override void OnMessage(object message)
    {
        if (message is not Tagged { Tag: 0 } tagged) base.OnMessage(message);
        else if (_read is { MayWrite: null } read)
        {
            read.OnMessage(tagged.Answer);
            WriteIfRead(read);
        }
    }

    public override void OnEnded()
    {
        _read?.Stop();
        base.OnEnded();
        slots.Release();
    }

    /// <summary>If this node is a fallback, the hint actor records a hint before the write is stored.</summary>
    protected override void Mint(PutEffect.Mint mint) =>
        (mint.FallbackFor is null ? Node.ReplicaOf(Node.Self, PreferenceList.Partition, mint.Epoch) : Node.Hints).Tell(
            new ReplicaMessages.MintReplica(mint.Epoch, PreferenceList.Partition, _put.Key, Request(), mint.FallbackFor), Self);

    protected override ReplicaProtocol.StoreReplica MessageOf(PutEffect.Send send) =>
        new(send.Epoch, PreferenceList.Partition, _put.Key, send.Set, send.FallbackFor, _put.Budget) { Term = TermOf(send) };

    protected override void KeepHint(NodeId primary, SiblingSet written) =>
        Node.Hints.Tell(new HintActor.KeepHint(primary, PreferenceList.Partition, _put.Key, written.ValueBytes()));

    protected override void Reply(PutOutcome outcome)
    {
        if (outcome.Refusal == Refusal.Reserved)
        {
            var arrival = new Arrival(client, MayRoute: false)
            {
                Mandate = write.Mandate,
                EarlierAttempts = write.EarlierAttempts,
            };
            Node.Transactions().Tell(new TransactionsActor.AwaitRelease(_put, arrival, _began + _put.Budget));
            return;
        }

        Node.Announcements.OnWrite(_put, outcome, write.Bucket, PreferenceList);
        Node.Requests.OnWritten(outcome.Result, Now - _began);
        client.Tell(ReplyOf(outcome), Self.Aggregate);
    }

    private void Start(TimeSpan timeout) =>
        StartWrite(timeout, primariesFirst: false, origin: (client as Links.ReplyRef)?.Node ?? Node.Self);

    private void WriteIfRead(RepeatedWriteRead read)
    {
        if (read.MayWrite == true) Start(TimeSpan.FromTicks(Math.Max(0, (_began + _put.Budget - Now).Ticks)));
        else if (read.MayWrite == false)
        {
            Reply(new PutOutcome(RequestResult.NotDone, PutReason.Refused, Refusal.Unreachable, default, Dot: null, State: null));
            IsFinished = true;
        }
    }

    private WriteRequest Request() => new()
    {
        Request = _put.Request,
        EarlierDot = _read?.EarlierDot,
        Term = Term,
        Deadline = _began + _put.Budget,
        Value = _put.Value ?? default,
        IsDelete = _put.Value is null,
        Mode = _put.Mode,
        RefusesObjects = !_put.ReplacesObjects,
        Context = write.Context,
        Policy = write.Bucket.Conflicts,
        StartBy = _put.StartBy ?? _began + _put.Budget,
        ExpiresAt = write.Bucket.ExpiryOf(_put.ExpiresAt, Node.Clock.Now),
    };

    private IWireMessage ReplyOf(PutOutcome outcome) => outcome.Refusal == Refusal.WrongType
        ? ClientProtocol.BadRequest.WrongType(_put.Request, type: null)
        : new ClientProtocol.PutDone(_put.Request, outcome.Result, outcome.Reason, outcome.Refusal, outcome.Tally, outcome.Dot)
        {
            Context = _put.WantsContext && outcome.State is { } state
                ? Node.Contexts.Seal(_put.Key, CausalContext.Of(state))
                : default,
        };

    /// <summary>A write with its decoded causal context and the bucket whose rules apply to it.</summary>
    public readonly record struct Write(ClientProtocol.Put Put, CausalContext Context, BucketDefinition Bucket)
    {
        /// <summary>The term in which it runs; null if it runs without one.</summary>
        public Mandate? Mandate { get; init; }

        /// <summary>The attempts in earlier terms that may have been applied; null if there are none.</summary>
        public EarlierAttempts? EarlierAttempts { get; init; }
    }
}
