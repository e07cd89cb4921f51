using System.Buffers.Binary;
using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using KvStore.Core.Binary;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.RingOwner;

/// <summary>
/// /user/kv/ring/owner: this node's durable copy of the ring log. It votes and learns as its <see cref="RingLog"/> decides, and
/// writes the journal. It starts from the ring on disk; without one, it uses the ring from the settings or asks a seed to join.
/// Changes come from <see cref="RingCommandHandler"/>, <see cref="AutomaticRingChanges"/> and <see cref="AutomaticMembership"/>.
/// Parent: /user/kv/ring, which forwards messages to it and restarts it with a backoff when its journal fails.
/// <para>Invariants: (1) no effect of a vote or a ring is executed before that vote or ring is on disk; (2) a published ring is
/// durable; (3) the journal after the last snapshot holds every vote that still counts.</para>
/// </summary>
internal sealed class RingOwnerActor : ReceivePersistentActor, IWithTimers
{
    private const int RecordsBetweenSnapshots = 32;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RingOwnerContext _context;
    private readonly RingLog _rings;
    private readonly Queue<RingLogEffect> _pending = new();
    private readonly RingLogSender _sender;
    private readonly RingPublisher _publisher;
    private readonly RingDiscovery _discovery;
    private readonly EpochConfirmations _confirmations;
    private readonly RingProposals _proposals;
    private readonly AutomaticRingChanges _automatic;
    private readonly RingCommandHandler _commands;
    private readonly AutomaticMembership _membership;
    private Ring? _recovered;
    private RingRecord.Voted? _vote;
    private ulong _randomCounter;
    private int _sinceSnapshot;
    private bool _isWriting;
    private bool _abstains;

    public RingOwnerActor(RingOwnerContext context)
    {
        _context = context;
        if (context.Plugins.Journal.Length > 0) (JournalPluginId, SnapshotPluginId) = context.Plugins;
        _rings = new RingLog(context.Self.Id, context.Cluster, context.Ballots, context.Rounds)
        {
            Highest = context.Highest,
            Identity = context.Identity,
        };
        var members = new MemberView(context, _rings);
        var moves = new MoveCoordinator(context.Moves);
        _sender = new RingLogSender(Me, Self, Context.System.DeadLetters, context.Routes, NodeDisk.Get(Context.System));
        _publisher = new RingPublisher(Me, context.Ring, Context.System.EventStream);
        _discovery = new RingDiscovery(context, _rings, NextRandom, _log);
        _confirmations = new EpochConfirmations(members, context.Routes, Timers);
        _proposals = new RingProposals(
            _rings, Run, members, _confirmations, moves.OnProposalFailed, Self, Timers, context.ProposalTimeout);
        _automatic = new AutomaticRingChanges(context, _rings, moves, members, _proposals, Context.System, _log);
        _commands = new RingCommandHandler(_rings, members, _proposals, context, Context, _log);
        _membership = new AutomaticMembership(
            context, _rings, members, _proposals, _commands.Staged, Self, Context.System.Scheduler, _log);
        Recover<SnapshotOffer>(offer => Replay((RingRecord)offer.Snapshot));
        Recover<RingRecord>(Replay);
        Recover<RecoveryCompleted>(_ => OnRecovered());
        Command<NodeProtocol.RingLogEnvelope>(OnEnvelope);
        Command<RingCommands.EpochSeen>(seen => Run(effects => _rings.OnEpochSeen(seen.Node, seen.Epoch, effects)));
        Command<RingCommands.CheckRingOf>(check => Run(effects => _rings.CheckRingOf(check.Peer, effects)));
        Command<RingCommands.AwaitEpoch>(m => Await(m.Node, m.AtLeast, isPeer: false));
        Command<NodeProtocol.AskEpoch>(m => Await(m.From, m.AtLeast, isPeer: true));
        Command<RoundTimer>(timer => Run(effects => _rings.OnTimer(timer.Number, effects)));
        Command<Tick>(_ => OnTick());
        Command<RewriteRecords>(_ => OnRewrite(Sender));
        Command<SaveSnapshotSuccess>(saved =>
        {
            DeleteMessages(saved.Metadata.SequenceNr);
            DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
        });
        Command<SaveSnapshotFailure>(
            failed => _log.Warning("The ring's snapshot was not written, and its journal grows: {0}", failed.Cause.Message));
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteSnapshotsSuccess>(_ => { });
        ReceiveChanges();
    }

    public override string PersistenceId => RingRecord.Journal;

    public ITimerScheduler Timers { get; set; } = null!;

    private NodeId Me => _context.Self.Id;

    public static Props Props(RingOwnerContext context) => LocalProps.Of(() => new RingOwnerActor(context));

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        _log.Error(cause,
            "The ring's journal did not take a record. No other node was notified of it. "
            + "The ring owner restarts from what is written");

    private void ReceiveChanges()
    {
        Command<NodeProtocol.StageChange>(stage => Sender.Tell(new NodeProtocol.ChangeAnswered(Me, _commands.Stage(stage))));
        Command<NodeProtocol.ChangeAnswered>(_discovery.OnSeedReply);
        Command<RingCommands.GetStatus>(_ => Sender.Tell(_commands.Status()));
        Command<RingCommands.Stage>(stage => Sender.Tell(_commands.Stage(stage.Change)));
        Command<RingCommands.StageReplace>(replace => Sender.Tell(_commands.StageReplace(replace.Lost, replace.JoiningNode)));
        Command<RingCommands.Clear>(_ => Sender.Tell(_commands.Clear()));
        Command<RingCommands.Plan>(_ => Sender.Tell(_commands.Plan()));
        Command<RingCommands.Commit>(commit => _commands.Commit(commit, Sender));
        Command<RingCommands.Cancel>(_ => _commands.Cancel(Sender));
        Command<RingCommands.ChangeBucket>(change => _commands.ChangeBucket(change, Sender));
        Command<RingCommands.PauseWrites>(pause => _commands.PauseWrites(pause, Sender));
        Command<RingCommands.ChangeAccounts>(change => _commands.ChangeAccounts(change, Sender));
        Command<RingCommands.SetMembership>(command => _commands.SetMembership(command, Sender));
        Command<RingCommands.SetSites>(command => _commands.SetSites(command, Sender));
        Command<RingCommands.LeaveNow>(command => _commands.LeaveNow(command, Sender));
        Command<NodeProtocol.Apply>(_membership.OnApplication);
        Command<FormationProtocol.Admit>(_membership.OnAdmit);
        Command<DiskUseJob.Measured>(measured => _context.Descriptions.OwnDisk = measured.Use);
        Command<RingProposals.GiveUp>(_ => _proposals.OnTimeout());
        Command<NodeProtocol.EpochReached>(reached => _confirmations.OnReached(reached.From, reached.Epoch));
        Command<EpochConfirmations.TimedOut>(late => _confirmations.End(late.Epoch));
        Command<RingCommands.AdvanceMoves>(_ => _automatic.AdvanceMoves());
        Command<RingCommands.EndEpoch>(_automatic.EndEpoch);
        Command<ReplicaProtocol.ReplicaFenced>(_automatic.OnFenced);
        Command<ReplicaProtocol.ImagePrepared>(_automatic.OnImagePrepared);
        Command<ReplicaProtocol.ReplicaFilled>(_automatic.OnFilled);
        Command<ReplicaProtocol.ReplicaRefused>(_ => { }); // retried at the next tick
        Command<ReplicaProtocol.StrongDataMoved>(_automatic.OnStrongDataMoved);
    }

    private void Replay(RingRecord record)
    {
        if (record is RingRecord.Decided decided)
        {
            _recovered = decided.Ring;
            _vote = null;
        }
        else if (record is RingRecord.Abstains) _abstains = true;
        else _vote = (RingRecord.Voted)record;
    }

    private void OnRecovered()
    {
        if ((IfUnsupported(_recovered) ?? IfUnsupported(_vote?.Vote.Value)) is { } unsupported)
        {
            PublishUnsupportedVersion(unsupported);
            return;
        }
        if (_recovered is { } stored && !ClusterVersion.IsServed(stored))
        {
            Context.System.EventStream.Publish(new CurrentRing.TooOld(stored));
            return;
        }
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, _context.TickInterval, _context.TickInterval);
        if (_recovered is { } ring) Begin(ring);
        else if (_context.First is { } first) BeginWith(first);
        else _discovery.ContactSeed();
    }

    /// <summary>Returns a stored ring if its cluster version is too high for this node; otherwise null.</summary>
    private Ring? IfUnsupported(Ring? written) => written?.Level > _context.Highest ? written : null;

    /// <summary>
    /// Starts from the configured ring, because the disk has none. Unless the cluster is new, the disk was lost together with
    /// this node's promises, so the node must never vote again.
    /// </summary>
    private void BeginWith(Ring first)
    {
        RingRecord[] records = _context.IsFounder
            ? [new RingRecord.Decided(first)]
            : [new RingRecord.Abstains(), new RingRecord.Decided(first)];
        _abstains = !_context.IsFounder;
        PersistAll(records, record =>
        {
            if (record is RingRecord.Decided) Begin(first);
        });
    }

    private void Begin(Ring ring)
    {
        if (_abstains)
            _log.Warning(
                "This node has lost its data. It serves requests, but cannot vote on changes of the ring. "
                + "Replace it by a node with a new id (kv replace).");
        _rings.Recover(ring, _vote?.Slot ?? RingEpoch.None, _vote?.Vote ?? AcceptorState<Ring>.Empty);
        _log.Info(
            "The ring is {Epoch} of cluster {Cluster}, with {Members} members", ring.Epoch, ring.Cluster, ring.Members.Length);
        _publisher.Publish(ring);
        if (!ring.Contains(Me)) Exclude(ring);
    }

    private void OnEnvelope(NodeProtocol.RingLogEnvelope envelope)
    {
        if (envelope.From != Me)
        {
            _sender.OnReceived(envelope.From, envelope.Stamp, Sender);
            _discovery.OnReceived(envelope, Sender);
            if (_rings.Current is null) _context.MeasureDisk(Self);
        }
        if (_abstains && envelope.Message is (RingLogMessage.Prepare or RingLogMessage.Accept)) return;
        Run(effects => _rings.OnMessage(envelope.From, envelope.Message, NextRandom(), effects));
    }

    /// <summary>Replies to the sender once the current ring has at least the given epoch, which the given node has.</summary>
    private void Await(NodeId node, RingEpoch atLeast, bool isPeer)
    {
        if (!_publisher.ReplyWhenReached(atLeast, Sender, isPeer)) Run(effects => _rings.OnEpochSeen(node, atLeast, effects));
    }

    private void OnTick()
    {
        if (_rings.Current is not { } ring) _discovery.ContactSeed();
        else
        {
            _discovery.QueryUnreachable(ring);
            _membership.OnTick(ring);
            _automatic.OnTick(ring);
            _commands.OnTick();
        }
    }

    private void Run(Action<List<RingLogEffect>> step)
    {
        var effects = new List<RingLogEffect>();
        step(effects);
        foreach (var effect in effects) _pending.Enqueue(effect);
        PerformPending();
    }

    /// <summary>Executes the effects in order. Those after a journal write wait until it completes.</summary>
    private void PerformPending()
    {
        while (!_isWriting && _pending.TryDequeue(out var effect)) Perform(effect);
    }

    private void Perform(RingLogEffect effect)
    {
        switch (effect)
        {
            case RingLogEffect.PersistVote vote:
                Write(new RingRecord.Voted(vote.Slot, vote.Vote));
                break;
            case RingLogEffect.PersistRing ring:
                Write(new RingRecord.Decided(ring.Ring));
                break;
            case RingLogEffect.Send send:
                _sender.Send(send.To, send.Message, _rings.Current);
                break;
            case RingLogEffect.RingChanged changed:
                _log.Info("The ring is {Epoch} now: cluster version {Level}, {Members} members, {Moving} partitions moving",
                    changed.Ring.Epoch, changed.Ring.Level, changed.Ring.Members.Length,
                    changed.Ring.Phases.Count(phase => phase is not (MovePhase.None or MovePhase.Done)));
                _commands.OnRing(changed.Ring);
                _publisher.Publish(changed.Ring);
                _automatic.AdvanceMoves();
                break;
            case RingLogEffect.Excluded excluded:
                // A joiner may have been added and removed again without learning of either.
                if (_rings.Current is not null || (excluded.Ring.IsAutomatic && excluded.Ring.Removed.Contains(Me)))
                    Exclude(excluded.Ring);
                break;
            case RingLogEffect.Outgrown outgrown:
                PublishUnsupportedVersion(outgrown.Ring);
                break;
            case RingLogEffect.OldRingSeen old when _rings.Current is null:
                Context.System.EventStream.Publish(new CurrentRing.TooOld(old.Ring));
                break;
            case RingLogEffect.OldRingSeen old:
                Context.System.EventStream.Publish(new CurrentRing.PeerTooOld(old.From, old.Ring));
                break;
            case RingLogEffect.StartTimer timer:
                Timers.StartSingleTimer(nameof(RoundTimer), new RoundTimer(timer.Number), timer.Delay);
                break;
            case RingLogEffect.ProposalSettled settled:
                _proposals.OnSettled(settled);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Write(RingRecord record)
    {
        _isWriting = true;
        Persist(record, _ =>
        {
            _vote = record as RingRecord.Voted;
            _isWriting = false;
            if (++_sinceSnapshot >= RecordsBetweenSnapshots && record is RingRecord.Decided && !_abstains) TakeSnapshot(record);
            PerformPending();
        });
    }

    /// <summary>Appends the whole state atomically, so that a recovery needs no earlier record.</summary>
    private void OnRewrite(IActorRef requester)
    {
        if (_rings.Current is not { } ring) return;
        List<RingRecord> records = [new RingRecord.Decided(ring)];
        if (_abstains) records.Add(new RingRecord.Abstains());
        if (_vote is not null) records.Add(_vote);
        PersistAll(records, _ => requester.Tell(new RecordsRewritten()));
    }

    /// <summary>
    /// Saves a decided ring as the snapshot. No vote is needed: only votes for the next epoch count, and there are none yet.
    /// A node that abstains takes no snapshot, because recovery would skip the record of its abstention.
    /// </summary>
    private void TakeSnapshot(RingRecord decided)
    {
        _sinceSnapshot = 0;
        SaveSnapshot(decided);
    }

    private void PublishUnsupportedVersion(Ring ring) =>
        Context.System.EventStream.Publish(new CurrentRing.Outgrown(ring, _context.Highest));

    private static void Exclude(Ring ring) => Context.System.EventStream.Publish(new CurrentRing.Excluded(ring));

    /// <summary>
    /// Returns a number for choosing backoffs and seeds. It differs for each call and start, and is deterministic so that runs
    /// are reproducible.
    /// </summary>
    private ulong NextRandom()
    {
        Span<byte> bytes = stackalloc byte[NodeId.Size + sizeof(uint) + sizeof(ulong)];
        Me.Write(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[NodeId.Size..], _context.Start);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(NodeId.Size + sizeof(uint))..], ++_randomCounter);
        return StableHash.Of(bytes);
    }

    /// <summary>Rewrites the journal from memory, because it is damaged. The reply is <see cref="RecordsRewritten"/>.</summary>
    public sealed class RewriteRecords : ILocalMessage
    {
        public static readonly RewriteRecords Instance = new();
    }

    public sealed class RecordsRewritten : ILocalMessage;

    private sealed record RoundTimer(int Number) : ILocalMessage;

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
