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
using KvStore.Node.Addresses;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Node.Hints;
using KvStore.Node.Replication;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Coordinates one plain write of a <see cref="QuorumWriteBatch"/>, with its <see cref="OverwriteCheck"/>. A conditional write
/// reads and starts again only if it ends as not done, which means that no node stores it.
/// </summary>
internal sealed class QuorumWrite(PreferenceList preferenceList, Quorum quorum, QuorumWrite.Write write, TimeSpan deadline)
    : WriteDriver(preferenceList, quorum)
{
    private ReadBeforeWrite? _read;
    private bool _isConditional;
    private bool _hasFailedCondition;
    private bool _startsAgain;
    private bool _hasMetReservation;

    protected override Mandate? Mandate => write.Mandate;

    protected override BucketDefinition Bucket => write.Bucket;

    protected override TimeSpan Deadline => deadline;

    private ClientProtocol.Put Put => write.Put;

    private bool DeletesWithContext => Put is { Value: null, Mode: WriteMode.WithContext } && !write.Context.Seen.IsEmpty;

    public override void OnStart()
    {
        var check = ChooseCheck();
        if (write.EarlierAttempts is not null || check == OverwriteCheck.Read)
        {
            Read(readsVersions: check != OverwriteCheck.None);
            return;
        }
        _isConditional = check == OverwriteCheck.Conditional;
        StartWrite();
    }

    public override void OnMessage(object message)
    {
        if (message is ReplicaProtocol.ReplicaRefused refused)
        {
            _hasMetReservation |= refused.Refusal == Refusal.Reserved;
            _hasFailedCondition |= refused.Refusal == Refusal.ConditionFailed;
        }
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
    }

    protected override object MintOf(RingEpoch epoch, NodeId? fallbackFor) =>
        new ReplicaMessages.MintReplica(epoch, PreferenceList.Partition, Put.Key, Request(), fallbackFor);

    protected override ReplicaProtocol.StoreReplica StoreOf(RingEpoch epoch, SiblingSet written, NodeId? fallbackFor) =>
        new(epoch, PreferenceList.Partition, Put.Key, written, fallbackFor, Put.Budget)
        {
            Term = TermOf(fallbackFor),
            // One acceptance decides. After it, every node gets an ordinary merge.
            ReadClocks = _isConditional && IsProposed ? [written.Context] : [],
        };

    protected override void KeepHint(NodeId primary, SiblingSet written) =>
        Node.Hints.Tell(new HintActor.KeepHint(primary, PreferenceList.Partition, Put.Key, written.ValueBytes()));

    protected override void Reply(in PutOutcome outcome)
    {
        _startsAgain = _isConditional && _hasFailedCondition && outcome.Result == RequestResult.NotDone;
        if (_startsAgain) return;

        // An immediate repeat would lock the key again and begin another term, and so keep the reservation from ending.
        if (_hasMetReservation && outcome.Result != RequestResult.Done && outcome.Reason != PutReason.Timeout)
        {
            var envelope = write.Envelope with { IsRouted = true };
            var reply = outcome.Result == RequestResult.Unknown ? ReplyOf(outcome with { Refusal = Refusal.Unreachable }) : null;
            Node.Transactions().Tell(new TransactionsActor.AwaitRelease(envelope, Deadline) { HeldReply = reply });
            return;
        }

        Node.Announcements.OnWrite(Put, outcome, write.Bucket, PreferenceList);
        Owner.OnPutReplied(outcome.Result);
        Owner.Outbox.Tell(write.Envelope.ReplyTo, ReplyOf(outcome), Owner.Self.Host);
    }

    protected override void OnWriteEnded()
    {
        if (!_startsAgain)
        {
            IsFinished = true;
            return;
        }
        _startsAgain = false;
        _isConditional = false;
        ResetWrite();
        Read(readsVersions: true);
    }

    /// <summary>A write must be later than those of earlier leaders, unless it takes the timestamp of what it deletes.</summary>
    private CausalContext ContextAfterEarlierTerms()
    {
        var keepsTimestamp = DeletesWithContext && write.Bucket.Conflicts == ConflictPolicy.LastWriterWins;
        var isBehind = Mandate?.Latest > write.Context.Latest;
        return isBehind && !keepsTimestamp ? write.Context with { Latest = Mandate!.Latest } : write.Context;
    }

    private OverwriteCheck ChooseCheck()
    {
        var view = new PartitionView(PreferenceList, Node.IsRoutable, Node.IsSlow, Now);
        var check = OverwriteChecks.Choose(view, Quorum, hasTerm: Mandate is not null, Owner.IsHealthy(PreferenceList));

        // A primary that reconnects in time would accept the unchecked write, and keep the versions that this node lacks.
        return check == OverwriteCheck.None && write.NeedsMajority ? OverwriteCheck.Read : check;
    }

    private void Read(bool readsVersions)
    {
        _read = new ReadBeforeWrite(Node, PreferenceList, Put, Mandate, new TaggedRef(Self, tag: 0));
        _read.Start(write.EarlierAttempts, Quorum, readsVersions, write.NeedsMajority);
        WriteIfRead(_read);
    }

    private void WriteIfRead(ReadBeforeWrite read)
    {
        if (read.MayWrite == true) StartWrite();
        else if (read.MayWrite == false)
        {
            // This attempt has done nothing. Whoever has repeated the write reports its outcome as unknown.
            var refusal = read.IsWorthRepeating ? Refusal.Unreachable : Refusal.None;
            var reason = read.IsWorthRepeating ? PutReason.Refused : PutReason.QuorumImpossible;
            Reply(new PutOutcome(RequestResult.NotDone, reason, refusal, default, Dot: null, State: null));
            IsFinished = true;
        }
    }

    private WriteRequest Request() => new()
    {
        Request = Put.Request,
        EarlierDot = _read?.EarlierDot,
        IsConditional = _isConditional,
        VersionsRead = _read?.Versions,
        ObjectsRead = _read?.Objects,
        Term = Term,
        Deadline = Deadline,
        Value = Put.Value ?? default,
        IsDelete = Put.Value is null,
        Mode = Put.Mode,
        RefusesObjects = !Put.ReplacesObjects,
        Context = ContextAfterEarlierTerms(),
        Policy = write.Bucket.Conflicts,
        StartBy = Put.StartBy ?? Deadline,
        ExpiresAt = write.Bucket.DefaultTtl is null ? Put.ExpiresAt : write.Bucket.ExpiryOf(Put.ExpiresAt, Node.Clock.Now),
    };

    private IWireMessage ReplyOf(in PutOutcome outcome) => outcome.Refusal == Refusal.WrongType
        ? ClientProtocol.BadRequest.WrongType(Put.Request, type: null)
        : new ClientProtocol.PutDone(Put.Request, outcome.Result, outcome.Reason, outcome.Refusal, outcome.Tally, outcome.Dot)
        {
            Context = Put.WantsContext && outcome.State is { } state
                ? Node.Contexts.Seal(Put.Key, ContextAfter(outcome.Dot, state))
                : default,
        };

    private CausalContext ContextAfter(Dot? written, SiblingSet state) =>
        write.Context.AfterWrite(written, state, write.Bucket.Conflicts, Node.Clock.Now);

    /// <summary>A write with its decoded causal context and the bucket whose rules apply to it.</summary>
    public readonly record struct Write(RequestEnvelope Envelope, CausalContext Context, BucketDefinition Bucket)
    {
        public ClientProtocol.Put Put { get; } = (ClientProtocol.Put)Envelope.Request;

        /// <summary>Whether the bucket's split-brain protection applies to it.</summary>
        public bool NeedsMajority { get; init; }

        public Mandate? Mandate => Envelope.Mandate;

        public EarlierAttempts? EarlierAttempts => Envelope.EarlierAttempts;
    }
}
