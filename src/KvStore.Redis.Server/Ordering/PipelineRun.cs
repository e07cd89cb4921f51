using System.Runtime.InteropServices;
using KvStore.Core.Latches;
using KvStore.Node.Latches;
using KvStore.Ports.Transactions;
using KvStore.Transport.Loop;
using static KvStore.Redis.Server.Ordering.CommandScope;

namespace KvStore.Redis.Server.Ordering;

/// <summary>
/// Consecutive commands of one connection that start together. If some of them run concurrently, it first latches their keys at
/// all nodes, so that no client sees the order in which they really take effect. Otherwise it only waits for the runs that have
/// such latches. Its commands finish on any thread.
/// </summary>
/// <param name="connection">Is told when all commands are placed, and when they have finished.</param>
/// <param name="commands">They have the same <see cref="CommandScope.Company"/> and the same bucket.</param>
internal sealed class PipelineRun(CommandQueue connection, List<QueuedCommand> commands) : ILatchHolder, IThreadPoolWorkItem
{
    private int _unfinished = commands.Count;
    private int _unplaced = commands.Count;

    /// <summary>Null if it holds no latches.</summary>
    private LatchClaim? _claim;

    /// <summary>The runs of a granted claim, if this is the first of them.</summary>
    private IReadOnlyList<ILatchHolder>? _group;

    private bool _isBarrier;

    /// <summary>Null unless it has been announced to all nodes, and counts as load until it starts.</summary>
    private (int Cost, TimeSpan Since)? _delay;

    private List<QueuedCommand> Commands => commands;

    private CommandQueue Connection => connection;

    /// <param name="keys">A list that it may use until it returns.</param>
    public void Begin(List<LatchKey> keys)
    {
        foreach (var command in commands) command.Command.Run = this;
        var needsLatches = commands[0].Scope.Reach != Extent.None;
        if (connection.Latches is not { } latches || !needsLatches) Start();
        else if (AreSequential()) ClaimAlone(latches, keys);
        else ClaimAtAllNodes(latches, keys);
    }

    public void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders)
    {
        for (var i = 0; i < holders.Count && !_isBarrier; i++) ((PipelineRun)holders[i])._claim = claim;
        _group = holders;
        connection.Queue.Post(this);
    }

    /// <summary>Reports that a command has finished, or has reserved its keys, so that no later one can overtake it.</summary>
    public void OnPlaced()
    {
        _claim?.OnProgress();
        if (Interlocked.Decrement(ref _unplaced) > 0) return;
        if (_claim is not null) connection.Latches!.Release(_claim);

        // A write that has given up with its connection may have changed nothing, or may still be under way.
        var mayLeaveGap = commands is [{ Scope.ChangesKeys: true, Command.OutlivesClient: false } only]
            && connection.Turns.IsKnownGone(only.Request);
        connection.OnRunPlaced(dropsRest: mayLeaveGap);
    }

    public void OnFinished()
    {
        if (Interlocked.Decrement(ref _unfinished) == 0) connection.OnRunFinished();
    }

    /// <summary>Runs its only command again, because that has set <see cref="CommandOrigin.WantsLatches"/>.</summary>
    public void RepeatWithLatches()
    {
        var latches = connection.Latches!;
        if (_claim is not null) latches.Release(_claim);
        _claim = null;
        ClaimAtAllNodes(latches, []);
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        if (_delay is not null) StartTogether([.. _group!.Cast<PipelineRun>()]);
        else Start();
    }

    /// <summary>Starts the runs of one claim as if one connection had sent them.</summary>
    private static void StartTogether(List<PipelineRun> runs)
    {
        var first = runs[0];
        var all = new List<QueuedCommand>(runs.Sum(static run => run.Commands.Count));
        foreach (var run in runs)
        {
            if (run.DropIfAbandoned()) continue;
            run.IgnoreDisconnect();
            all.AddRange(run.Commands);
        }

        if (runs.Count > 1)
        {
            // A client that reads no replies gets no memory for them, and the other connections wait for its commands.
            var deadline = new MemoryDeadline(first.Connection.Time, LatchTable.MaxIdle);
            foreach (var command in all) command.Command.MemoryDeadline = deadline;
        }

        CommandOrder.Start(all, first.Connection.Sequences, first.Connection.Time, isLatched: true);
        foreach (var run in runs) run.Connection.Turns.OnResumed(run._delay!.Value.Cost, run._delay.Value.Since);
    }

    private static async Task StartAfter(Task earlier, QueuedCommand command)
    {
        await earlier;
        command.Execute();
    }

    /// <summary>Whether each command takes effect after the one before, so that their order needs no latches.</summary>
    private bool AreSequential()
    {
        var first = commands[0];
        if (commands.Count == 1 || first.Scope.Company == Sharing.WithScripts) return true;
        foreach (var command in commands)
        {
            if (command.KeyCount != 1 || !command.KeyAt(0).SequenceEqual(first.KeyAt(0))) return false;
        }

        return true;
    }

    private ReadOnlySpan<LatchKey> CollectLatches(List<LatchKey> keys)
    {
        keys.Clear();
        foreach (var command in commands) command.AddLatchesTo(keys);
        return CollectionsMarshal.AsSpan(keys);
    }

    private void ClaimAlone(NodeLatches latches, List<LatchKey> keys)
    {
        // A single read of one key is ordered wherever it takes effect, so no later run need wait for it.
        _isBarrier = commands is [{ Scope: { Reach: Extent.Listing } or { Reach: Extent.FirstArgument, OnlyReads: true } }];
        if (_isBarrier)
        {
            if (latches.TryPassAll() || latches.TryPass(CollectLatches(keys), this)) Start();
        }
        else if (latches.AddLone(CollectLatches(keys), this) is { } claim)
        {
            _claim = claim;
            Start();
        }
    }

    private void ClaimAtAllNodes(NodeLatches latches, List<LatchKey> keys)
    {
        var bucket = commands[0].Request.Bucket;
        var cost = 0;
        foreach (var command in commands) cost += command.Cost;
        CollectLatches(keys);
        if (keys.Exists(static key => key.IsExclusive)) keys.Add(LatchKey.OfWritingRuns(bucket));
        keys.Add(LatchKey.OfRuns(bucket));
        _delay = (cost, connection.Turns.OnDelayed(cost));
        latches.AddRun(CollectionsMarshal.AsSpan(keys), this);
    }

    private bool DropIfAbandoned()
    {
        if (!connection.MustDrop(commands[0])) return false;
        foreach (var command in commands) command.Command.OnFailure(ConnectionTurns.Disconnected());
        return true;
    }

    /// <summary>A write that gave up with its connection would leave a gap before the commands that follow it.</summary>
    private void IgnoreDisconnect()
    {
        foreach (var command in commands)
        {
            if (!command.Scope.ChangesKeys) continue;
            command.Request = command.Request with { Cancelled = CancellationToken.None };
            command.Command.OutlivesClient = true;
        }
    }

    private void Start()
    {
        if (DropIfAbandoned()) return;
        if (commands is [var only])
        {
            only.Command.Origin?.MayWantLatches = connection.Latches is not null && only.Scope.Reach == Extent.Keys;
            var isFollowed = only.HasMoreInput || connection.HasWaiting;
            if (isFollowed || only.Request.Cancelled.IsCancellationRequested) IgnoreDisconnect();
            only.Execute();
            return;
        }

        IgnoreDisconnect();
        if (commands[0].Scope.Company == Sharing.WithScripts) StartScripts();
        else CommandOrder.Start(commands, connection.Sequences, connection.Time, isLatched: false);
    }

    /// <summary>A script may start once the previous one is in its lane, so that they can share a transaction.</summary>
    private void StartScripts()
    {
        var sequence = new ScriptSequence();
        var earlier = Task.CompletedTask;
        Task? previous = null;
        foreach (var command in commands)
        {
            var origin = command.Command.Origin!;
            origin.Sequence = sequence;
            origin.Previous = previous;
            origin.Queued = new TaskCompletionSource();

            // A script that fails early must not let the next one overtake those before it.
            previous = previous is null ? command.Command.End : Task.WhenAll(previous, command.Command.End);
            _ = StartAfter(earlier, command);
            earlier = Task.WhenAny(origin.Queued.Task, previous);
        }
    }
}
