using System.Diagnostics.Metrics;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Latches;
using static KvStore.Core.Latches.LatchClaim;

namespace KvStore.Node.Latches;

/// <summary>
/// Shares a node's <see cref="LatchTable"/> between its ports, its coordinators and the <see cref="LatchesActor"/>. The ports use
/// it directly, because a message would cost a lone command more than the table does. Thread-safe.
/// <para>Invariant: no holder is called under the lock.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="clock">The node's monotonic clock.</param>
/// <param name="tellAfterOthers">Sends an actor a message after the work that is ready.</param>
internal sealed class NodeLatches(NodeId self, IScheduler clock, Action<IActorRef, object> tellAfterOthers)
{
    private static readonly Counter<long> Expired = new Meter("KvStore.Latches").CreateCounter<long>(
        "kv.latches.expired", "{claim}", "Commands that held or awaited a latch for too long, and may have run out of order");

    private readonly Lock _lock = new();
    private readonly LatchTable _table = new(self);
    private volatile bool _hasRuns;
    private volatile bool _delaysReads;
    private volatile bool _wasRead;
    private bool _isFlushRequested;
    private long _expirations;

    /// <summary>The <see cref="LatchesActor"/>, once the node has started.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>Whether a run at any node holds or awaits latches.</summary>
    public bool HasRuns => _hasRuns;

    private TimeSpan Now => clock.MonotonicClock;

    private LatchStandby Standby => field ??= new LatchStandby(_table);

    /// <summary>Returns whether a read may start whatever its keys are. If not, ask <see cref="TryPass"/>.</summary>
    public bool TryPassAll()
    {
        if (!_wasRead) _wasRead = true;

        // A run that this node does not know yet lacks its grant, and so has changed nothing.
        return !_delaysReads;
    }

    /// <inheritdoc cref="LatchTable.IsContended"/>
    public bool IsContended(ReadOnlySpan<LatchKey> keys)
    {
        lock (_lock) return _table.IsContended(keys);
    }

    /// <inheritdoc cref="LatchTable.AddRun"/>
    public void AddRun(ReadOnlySpan<LatchKey> keys, ILatchHolder holder)
    {
        using var access = Open();
        var now = Now;
        if (!Standby.TryDefer(Source.Own, keys, holder, now)) access.Table.AddRun(keys, holder, now);
    }

    /// <inheritdoc cref="LatchTable.AddLone"/>
    public LatchClaim? AddLone(ReadOnlySpan<LatchKey> keys, ILatchHolder holder)
    {
        using var access = Open();
        var now = Now;
        return Standby.TryDefer(Source.Lone, keys, holder, now) ? null : access.Table.AddLone(keys, holder, now);
    }

    /// <inheritdoc cref="LatchTable.TryPass"/>
    public bool TryPass(ReadOnlySpan<LatchKey> keys, ILatchHolder holder)
    {
        using var access = Open();
        var now = Now;
        return !Standby.TryDefer(Source.Barrier, keys, holder, now) && access.Table.TryPass(keys, holder, now);
    }

    /// <inheritdoc cref="LatchTable.Release"/>
    public void Release(LatchClaim claim)
    {
        using var access = Open();
        access.Table.Release(claim);
    }

    /// <summary>Locks the table until the result is disposed, which then performs the effects of the changes.</summary>
    public Access Open()
    {
        _lock.Enter();
        return new Access(this);
    }

    private ulong ReportIdle()
    {
        if (_wasRead) Standby.OnUsed(Now);
        _wasRead = false;
        return Standby.ReportIdle(Now);
    }

    private void Close()
    {
        // The requested flush may be the one that ends here, and the requests that resume need another.
        _isFlushRequested &= _table.HasUpdates;
        if (!Standby.IsAwake) Standby.Resume(Now);
        (LatchClaim Claim, List<ILatchHolder> Holders)[] granted = [.. _table.Granted];
        _table.Granted.Clear();
        _hasRuns = _table.Runs > 0;
        _delaysReads = _hasRuns || !Standby.IsAwake;
        var needsFlush = _table.HasUpdates && !_isFlushRequested;
        _isFlushRequested = _table.HasUpdates;
        var expirations = _table.Expirations - _expirations;
        _expirations = _table.Expirations;
        _lock.Exit();

        if (needsFlush) tellAfterOthers(Actor, LatchesActor.Flush.Instance);
        if (expirations > 0) Expired.Add(expirations);
        foreach (var (claim, holders) in granted) holders[0].OnLatched(claim, holders);
    }

    internal readonly ref struct Access(NodeLatches owner)
    {
        public LatchTable Table => owner._table;

        /// <inheritdoc cref="LatchStandby.ReportIdle"/>
        public ulong ReportIdle() => owner.ReportIdle();

        public void Dispose() => owner.Close();
    }
}
