using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// The log of member A, for which a test plays B and C. Unlike a <see cref="LogWorld"/>, it gets only the messages that the test
/// supplies, so they can be late, repeated or contradictory. Its stores and evaluations complete at once unless they are held.
/// </summary>
internal sealed class ScriptedLog
{
    public static readonly Ring FirstRing = LogWorld.RingOf(Enumerable.Range(1, 3).Select(Rings.Node));
    public static readonly PartitionId Partition = FirstRing.PartitionOf(LogWorld.KeyOf("a"));
    public static readonly NodeId A = FirstRing.PreferenceList(Partition, 3).Primaries[0];
    public static readonly NodeId B = FirstRing.PreferenceList(Partition, 3).Primaries[1];
    public static readonly NodeId C = FirstRing.PreferenceList(Partition, 3).Primaries[2];
    public static readonly Ballot BallotOfC = new(FirstRing.Epoch, Round: 9, C, Start: 1);

    /// <summary>An agenda with no work that is due.</summary>
    public static readonly LogAgenda Idle =
        new(FirstRing.Epoch, Seal: 0, FirstRing.Epoch, DueAt: 0, VerifyAt: 2 * LogWorld.Epoch, HasOutbox: false);

    public static readonly LogBatch EmptyBatch = LogBatch.Of([], Idle);
    public static readonly RowPage OnlyPage = new([], [], Next: null);

    private readonly PartitionLog _log;
    private readonly Queue<LogEffect.Store> _stores = new();
    private readonly Queue<BatchEvaluation> _evaluations = new();
    private MemoryLog _disk = MemoryLog.Empty;
    private TimeSpan _now;

    public ScriptedLog(LogState? state = null, LogBatch? open = null) =>
        _log = new PartitionLog(state ?? StateAt(0), open, new BallotSource(A, start: 2), new FetchBudget(1), new LogOptions());

    public Ring Ring { get; set; } = FirstRing;

    public bool IsCutOff { get; set; }

    public bool IsDiskStalled { get; set; }

    public bool IsDiskFull { get; set; }

    public bool HoldsStores { get; set; }

    public bool HoldsEvaluations { get; set; }

    public List<LogEffect> Effects { get; } = [];

    public LogState State => _log.State;

    public LogHealth Health => _log.Health;

    public List<LogResult> Results => [.. Effects.OfType<LogEffect.Reply>().Select(reply => reply.Result)];

    private LogView View => new(Ring, Partition, new ReplicaTime(_now, LogWorld.Epoch), Random: 1, node => node == A || !IsCutOff)
    {
        IsDiskStalled = IsDiskStalled,
        IsDiskFull = IsDiskFull,
    };

    public static LogPosition PositionOf(ulong slot) => new(slot, slot * (ulong)EmptyBatch.Encoded.Length);

    /// <summary>Returns the state of a member that has applied empty batches.</summary>
    public static LogState StateAt(ulong slot) => new(FirstRing.LogsSince)
    {
        Applied = PositionOf(slot),
        Previous = PositionOf(Math.Max(slot, 1) - 1),
        Agenda = Idle,
    };

    /// <summary>Returns the reply to a fetch, from a member whose last slot has this batch.</summary>
    public static LogMessage.Fetched FetchedSlot(ulong slot, LogBatch? batch = null) =>
        new(PositionOf(slot - 1), [batch ?? EmptyBatch], slot, Page: null);

    /// <summary>Returns the next ring, in which the log is rewound because these members are lost.</summary>
    public static Ring RewoundWithout(params NodeId[] lost)
    {
        var members = FirstRing.Members
            .Select(member => lost.Contains(member.Id) ? member with { Status = RingMemberStatus.Removing } : member);
        return LogRewinds.Rewind(FirstRing, FirstRing.Next(members: [.. members]), [Partition]);
    }

    public List<T> SentTo<T>(NodeId node)
        where T : LogMessage =>
        [.. Effects.OfType<LogEffect.Send>().Where(send => send.To == node).Select(send => send.Message).OfType<T>()];

    public void Call(IRowFunction function, RequestId request)
    {
        var call = new LogCall(function, _now + LogWorld.Budget)
        {
            Identity = new CallIdentity(request),
            Origin = CallOrigin.Client,
            Tag = this,
        };
        Do((log, view) => log.OnCall(call, view));
    }

    public void Receive(NodeId from, LogMessage message) => Do((log, view) => log.OnMessage(from, message, view));

    public void ReceiveStanding(NodeId from, LogState state) =>
        Receive(from, new LogMessage.Standing(Ring.Epoch, state, Open: null, RefutedSlot: 0, WantsReply: false));

    public void Tick(double afterSeconds = 0)
    {
        _now += TimeSpan.FromSeconds(afterSeconds);
        Do((log, view) => log.OnTick(view));
    }

    /// <summary>Completes the stores and evaluations that were held.</summary>
    public void Release()
    {
        HoldsStores = false;
        HoldsEvaluations = false;
        Tick();
    }

    public void Do(Action<PartitionLog, LogView> onEvent)
    {
        onEvent(_log, View);
        _log.Advance(View);
        TakeEffects();
        if (!HoldsStores && _stores.TryDequeue(out var store))
        {
            _disk = _disk.With(store);
            Do((log, view) => log.OnStored(view));
        }
        if (!HoldsEvaluations && _evaluations.TryDequeue(out var evaluation))
            Do((log, view) => log.OnEvaluated(evaluation, view));
    }

    private void TakeEffects()
    {
        foreach (var store in _log.Effects.OfType<LogEffect.Store>())
            _stores.Enqueue(store);
        foreach (var evaluate in _log.Effects.OfType<LogEffect.Evaluate>())
        {
            evaluate.Evaluation.Run(_disk);
            _evaluations.Enqueue(evaluate.Evaluation);
        }
        Effects.AddRange(_log.Effects);
        _log.Effects.Clear();
    }
}
