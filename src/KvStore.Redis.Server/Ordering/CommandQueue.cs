using System.Runtime.InteropServices;
using KvStore.Core.Latches;
using KvStore.Core.Placement;
using KvStore.Node.Latches;
using KvStore.Ports.Keys;
using KvStore.Transport.Loop;
using static KvStore.Redis.Server.Ordering.CommandScope;

namespace KvStore.Redis.Server.Ordering;

/// <summary>
/// Divides one connection's commands into <see cref="PipelineRun"/>s, and starts each when the previous one is <em>placed</em>:
/// its commands have finished, or are transactions that have reserved their keys. The reader adds commands, and whichever thread
/// places a run continues.
/// <para>Invariants: (1) at most one run is not placed, and only commands on known keys start beside an unfinished one; (2) a run
/// starts whole or not at all, and none starts after one that was dropped, so a prefix of a lost connection's commands takes
/// effect; (3) a run does not start after it has waited for one request timeout for its turn, or has been held up while its
/// client left. That client may have given up, and written a newer value elsewhere.</para>
/// </summary>
/// <param name="turns">Admits the runs.</param>
/// <param name="queue">Continues after a wait.</param>
/// <param name="time">The clock of the commands' timestamps.</param>
internal sealed class CommandQueue(ConnectionTurns turns, IWorkQueue queue, TimeProvider time) : IThreadPoolWorkItem
{
    /// <summary>The most writes of a run that wait for each other. Other clients wait for the whole run.</summary>
    private const int MaxDepth = 8;

    /// <summary>Once its client has left, a run is dropped if the connection has made no progress for this long.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<QueuedCommand> _waiting = new();
    private readonly List<LatchKey> _keys = [];

    /// <summary>For the run that is being formed, the number of writes that must finish in turn up to each key's last.</summary>
    private readonly Dictionary<LatchKey, int> _depths = [];

    /// <summary>Null unless the reader waits for the next run to begin.</summary>
    private TaskCompletionSource? _room;

    private Phase _phase;
    private int _waitingCost;
    private int _unfinishedRuns;
    private volatile bool _isAbandoned;

    /// <summary>When the commands of the last run started.</summary>
    private long _startedAt;

    /// <summary>Whether the reader's last command may overlap the next one. Only the reader uses it.</summary>
    private bool _lastOverlaps;

    private enum Phase : byte
    {
        Idle,

        /// <summary>Commands wait, and the next run starts from the work queue or with the end of the input.</summary>
        Scheduled,

        Running,

        /// <summary>The next command, such as PUBLISH, waits for the decisions of the transactions before it.</summary>
        Draining,
    }

    /// <summary>Null if no other connection is ordered with this one.</summary>
    public NodeLatches? Latches { get; init; }

    /// <summary>Null if each command has a request of its own.</summary>
    public SequenceRunner? Sequences { get; init; }

    /// <summary>Whether commands wait behind the present run.</summary>
    public bool HasWaiting => _waiting.Count > 0;

    public ConnectionTurns Turns => turns;

    public IWorkQueue Queue => queue;

    public TimeProvider Time => time;

    /// <summary>Adds a command. Returns null, or a task that the reader must await before it adds another.</summary>
    /// <param name="command">The next command.</param>
    /// <param name="hasMoreInput">Whether further commands may follow at once, and join its run.</param>
    public Task? Add(QueuedCommand command, bool hasMoreInput)
    {
        _lastOverlaps = false;
        Task? room = null;
        bool mayGrow;
        lock (_lock)
        {
            _waiting.Enqueue(command);
            _waitingCost += command.Cost;

            // During an overload, further commands stay in the socket, where they hold none of the node's memory. Behind a
            // blocking command the reader must go on, to notice a disconnect.
            var fillsTurn = _waitingCost >= ConnectionTurns.MaxTurn && turns.IsOverloaded && command.Request.Blocking is null;
            if (fillsTurn) room = (_room ??= new TaskCompletionSource()).Task;

            // A command such as PUBLISH ends a run. Starting it at once also puts its messages before the next reply.
            var endsRun = command is { Scope: { Company: Sharing.Alone, Reach: Extent.None }, Request.Blocking: null };
            mayGrow = hasMoreInput && !endsRun && !fillsTurn && _waitingCost < ConnectionTurns.MaxCost;
            if (_phase is Phase.Running or Phase.Draining || (_phase == Phase.Scheduled && mayGrow)) return room;
            _phase = mayGrow ? Phase.Scheduled : Phase.Running;
        }

        if (mayGrow) queue.Defer(this);
        else StartNext();
        return room;
    }

    /// <summary>Adds a command that the reader runs itself, and alone. The result completes when it may.</summary>
    /// <param name="command">The command.</param>
    /// <param name="info">Its definition.</param>
    /// <param name="request">Its arguments.</param>
    /// <param name="overlaps">Whether it may start while the previous one runs, if that overlaps too.</param>
    public Task AddForReader(PipelinedCommand command, RespCommandInfo info, in RespRequest request, bool overlaps)
    {
        var mayStartNow = overlaps && _lastOverlaps;
        var turn = new TaskCompletionSource();
        var scope = new CommandScope(Sharing.Alone, Extent.None);
        _ = Add(new QueuedCommand(command, info, request, scope) { Turn = turn }, hasMoreInput: false);
        _lastOverlaps = overlaps;
        return mayStartNow ? Task.CompletedTask : turn.Task;
    }

    /// <param name="dropsRest">Whether no further command may take effect.</param>
    public void OnRunPlaced(bool dropsRest = false)
    {
        if (dropsRest) _isAbandoned = true;
        lock (_lock)
        {
            _phase = _waiting.Count == 0 ? Phase.Idle : Phase.Scheduled;
            if (_phase == Phase.Idle) return;
        }

        queue.Post(this);
    }

    public void OnRunFinished()
    {
        lock (_lock)
        {
            _unfinishedRuns--;
            if (_unfinishedRuns > 0 || _phase != Phase.Draining) return;
            _phase = Phase.Scheduled;
        }

        queue.Post(this);
    }

    /// <summary>Is asked when a run is about to start with this command. Returns whether it must be dropped.</summary>
    public bool MustDrop(QueuedCommand first)
    {
        var now = time.GetTimestamp();
        var isLate = time.GetElapsedTime(Math.Max(first.Command.StartedAt, _startedAt), now) >= MaxStall;

        // A blocking command would take an element that no client receives.
        if ((isLate || first.Request.Blocking is not null) && turns.IsGone(first.Request)) _isAbandoned = true;
        _startedAt = now;
        return _isAbandoned;
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        lock (_lock)
        {
            if (_phase != Phase.Scheduled) return;
            _phase = Phase.Running;
        }

        StartNext();
    }

    private void StartNext()
    {
        QueuedCommand first;
        int cost;
        lock (_lock)
        {
            first = _waiting.Peek();
            if (_unfinishedRuns > 0 && first.Scope.Company != Sharing.WithOthers)
            {
                _phase = Phase.Draining;
                return;
            }

            cost = first.Scope.Company == Sharing.Alone ? first.Cost : Math.Min(_waitingCost, ConnectionTurns.MaxCost);
        }

        if (_isAbandoned || turns.TryAdmit(cost, first.IsSingle)) Start(ConnectionTurns.MaxCost);
        else _ = StartInTurn(first, cost);
    }

    private async Task StartInTurn(QueuedCommand first, int cost)
    {
        var slots = await turns.Wait(first.Cost, cost);
        if (turns.IsGone(first.Request)) _isAbandoned = true;
        var isInterrupted = first.Request.Blocking is { Interrupted.IsCompleted: true };
        if (_isAbandoned || (slots > 0 && !isInterrupted)) Start(Math.Max(slots, first.Cost));
        else Refuse();
    }

    private void Start(int slots)
    {
        var commands = Take(slots);
        if (commands is [{ Turn: not null } ofReader]) _ = AwaitReader(ofReader);
        else new PipelineRun(this, commands).Begin(_keys);
        ResumeReader();
    }

    private void ResumeReader()
    {
        if (Volatile.Read(ref _room) is null) return;
        Interlocked.Exchange(ref _room, null)?.SetResult();
    }

    private async Task AwaitReader(QueuedCommand command)
    {
        var end = command.Command.End;
        command.Turn!.SetResult();
        await end;
        OnRunPlaced();
    }

    /// <summary>Refuses the first command, and those behind it that need a turn too. They have waited as long.</summary>
    private void Refuse()
    {
        List<QueuedCommand> refused = [];
        lock (_lock)
        {
            while (_waiting.TryPeek(out var next) && next.Cost > 0) refused.Add(Dequeue());
        }

        foreach (var command in refused) ConnectionTurns.Refuse(command.Command, command.Request);
        OnRunPlaced();
        ResumeReader();
    }

    /// <summary>Removes the commands of the next run.</summary>
    private List<QueuedCommand> Take(int slots)
    {
        lock (_lock)
        {
            var first = Dequeue();
            _depths.Clear();
            var isAlone = _waiting.Count == 0 || !MayHaveCompany(first);
            var commands = new List<QueuedCommand>(isAlone ? 1 : 1 + Math.Min(_waiting.Count, slots)) { first };
            slots -= first.Cost;
            while (!isAlone && _waiting.TryPeek(out var next) && next.Cost <= slots && MayJoin(commands, next))
            {
                slots -= next.Cost;
                commands.Add(Dequeue());
            }

            if (first.Turn is null) _unfinishedRuns++;
            return commands;
        }
    }

    private QueuedCommand Dequeue()
    {
        var command = _waiting.Dequeue();
        _waitingCost -= command.Cost;
        return command;
    }

    private bool MayJoin(List<QueuedCommand> run, QueuedCommand next)
    {
        if (next.Scope.Company != run[0].Scope.Company) return false;
        if (next.Scope.Company == Sharing.WithScripts) return true;

        // Latches gain nothing for two commands that cannot overlap.
        if (run is [var only] && only.MustPrecede(next)) return false;
        return MayHaveCompany(next);
    }

    /// <summary>
    /// In a run, the commands of all connections on a busy key would wait for each other, unless they share a request. Alone,
    /// transactions and scripts reach the key's leader together, which runs them in one batch.
    /// </summary>
    private bool MayHaveCompany(QueuedCommand command)
    {
        if (command.Scope.Company != Sharing.WithOthers) return command.Scope.Company == Sharing.WithScripts;
        if (command.MayShareRequest || Latches is null) return true;
        _keys.Clear();
        command.AddLatchesTo(_keys);
        return !IsTooDeep() && !Latches.IsContended(CollectionsMarshal.AsSpan(_keys));
    }

    /// <summary>Records the writes among the keys, and returns whether their command would wait for too many others.</summary>
    private bool IsTooDeep()
    {
        var depth = 1;
        foreach (var key in _keys) depth = Math.Max(depth, 1 + _depths.GetValueOrDefault(key.AsExclusive()));
        foreach (var key in _keys)
        {
            if (key.IsExclusive) _depths[key] = depth;
        }

        return depth > MaxDepth;
    }
}
