using Akka.Actor;
using Akka.Event;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Repairs;
using KvStore.Wire;

namespace KvStore.Node.Repair;

/// <summary>
/// /user/kv/healer: rewrites the tables in which the engine has found damage (docs/internals/healing.md). It blocks on the disk,
/// and has no timer while nothing is damaged. A child of the node supervisor; it keeps no state across restarts.
/// <para>Invariants: (1) a block is dropped only after a <see cref="DropPreparation"/> that covers it; (2) an operator's
/// acceptance of the risk applies only to the tables that were known to be damaged at the time.</para>
/// </summary>
internal sealed class HealerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RepairContext _context;
    private readonly HashSet<TableInfo> _logged = [];
    private List<(TableInfo Table, List<DamagedBlock> Blocks)> _surveyed = [];
    private HashSet<TableInfo> _givenUp = [];
    private DropPreparation? _preparation;
    private TimeSpan? _askedAt;
    private TimeSpan _backoff, _retryAt;
    private bool _isOverdue;

    public HealerActor(RepairContext context)
    {
        _context = context;
        Receive<DiskDamage.Check>(_ => Check());
        Receive<Tagged>(reply =>
        {
            if (_preparation?.OnReply(reply) == true) Check();
        });
        Receive<HealNow>(now =>
        {
            if (now.AcceptsRisk) _givenUp = [.. Engine.Damaged.Select(static found => found.Table)];
            if (now.AcceptsRisk) EndPreparation();
            _retryAt = TimeSpan.Zero;
            _isOverdue = false;
            Check();
            Sender.Tell(now);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private StoreRepair Engine => _context.Disk.Store.Repair;

    private DiskDamage Damage => _context.Disk.Damage;

    public static Props Props(RepairContext context) =>
        LocalProps.Of(() => new HealerActor(context)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PreStart()
    {
        Damage.Healer = Self;
        Timers.StartSingleTimer(DiskDamage.Check.Instance, DiskDamage.Check.Instance, CheckEvery);
    }

    protected override void PostStop() => EndPreparation();

    private void Check()
    {
        try
        {
            if (Now >= _retryAt) Heal();
        }
        catch (StorageException failure) when (failure is not StoreFailedException)
        {
            OnFailed(failure);
        }
        var hasWork = Damage.Blocks > 0 || Damage.HasLosses;
        YieldLeadership(hasWork && !Damage.NeedsOperator);
        if (hasWork) Timers.StartSingleTimer(DiskDamage.Check.Instance, DiskDamage.Check.Instance, CheckEvery);
    }

    private void Heal()
    {
        Survey();
        // A table whose data blocks are all readable loses nothing.
        _surveyed.RemoveAll(found => found.Blocks.Count == 0 && TryRewrite(found.Table, found.Blocks));
        if (_surveyed.Count > 0 && Prepare())
        {
            if (_preparation!.Save())
                while (_surveyed is [var (table, blocks), ..] && TryRewrite(table, blocks)) _surveyed.RemoveAt(0);
            EndPreparation();
        }
        if (_surveyed.Count > 0) return;
        EndPreparation();
        Damage.Found = DiskDamage.Findings.None;
        _backoff = TimeSpan.Zero;
        _isOverdue = false;
    }

    /// <summary>Finds the unreadable blocks of newly damaged tables. A preparation that does not cover them ends.</summary>
    private void Survey()
    {
        var damaged = Engine.Damaged;
        var tables = damaged.ConvertAll(static found => found.Table);
        if (tables.SequenceEqual(_surveyed.Select(static found => found.Table))) return;
        EndPreparation();
        _logged.IntersectWith(tables);
        foreach (var (_, damage) in damaged.Where(found => _logged.Add(found.Table)))
            _log.Error(
                "{File} is damaged at offset {Offset}: {Detail}. The node rewrites it. Check the disk", damage.File,
                damage.Offset, damage.Detail);
        _surveyed = tables.ConvertAll(
            table => (table, _surveyed.Find(found => found.Table == table).Blocks ?? Engine.Survey(table)));
    }

    /// <summary>Advances the preparation, and returns true when it is complete.</summary>
    private bool Prepare()
    {
        var preparation = _preparation ??= new DropPreparation(
            _context, Self,
            [.. _surveyed.SelectMany(static found => found.Blocks).Select(static lost => new LostRange(lost.First, lost.Last))],
            acceptsRisk: _surveyed.TrueForAll(found => _givenUp.Contains(found.Table)));
        var obstacle = preparation.Obstacle();
        var hasTimedOut = !preparation.HasAllReplies && Now - _askedAt > ReplyTimeout;
        _isOverdue |= hasTimedOut;
        Report(new DiskDamage.Findings(
            _surveyed.Sum(static found => Math.Max(1, found.Blocks.Count)), preparation.Partitions,
            obstacle?.Text ?? (_isOverdue ? "The other copies are not confirmed as intact. Check them with kv status" : null),
            obstacle?.NeedsOperator ?? false));
        if (obstacle is not null || hasTimedOut)
        {
            EndPreparation();
            return false;
        }
        _askedAt ??= Now;
        if (preparation is { HasAllReplies: true, HasSuspended: false }) preparation.SuspendReplicas();
        preparation.Send();
        return preparation.HasAllReplies;
    }

    private bool TryRewrite(TableInfo table, List<DamagedBlock> blocks)
    {
        if (!Engine.TryRewrite(table, blocks)) return false;
        Damage.OnHealed(Math.Max(1, blocks.Count));
        _log.Warning("The damaged SSTable {Table} was rewritten without {Blocks} unreadable blocks", table.Number, blocks.Count);
        return true;
    }

    /// <summary>Starts again later. A rewrite usually fails because it has found more damage.</summary>
    private void OnFailed(StorageException failure)
    {
        EndPreparation();
        _surveyed = [];
        _backoff = TimeSpan.FromTicks(Math.Clamp(2 * _backoff.Ticks, CheckEvery.Ticks / 2, MaxBackoff.Ticks));
        _retryAt = Now + _backoff;
        var isStuck = _backoff == MaxBackoff;
        Report(Damage.Found with
        {
            Blocks = Math.Max(1, Damage.Blocks),
            Obstacle = isStuck ? $"{failure.Message} Check the disk, or replace this node with kv replace" : null,
            NeedsOperator = isStuck,
        });
    }

    private void Report(DiskDamage.Findings found)
    {
        if (found.Obstacle is not null && found.Obstacle != Damage.Found.Obstacle)
            _log.Warning("Damaged data cannot be healed yet, and nothing was dropped. {Obstacle}", found.Obstacle);
        Damage.Found = found;
    }

    private void EndPreparation()
    {
        _preparation?.End();
        _preparation = null;
        _askedAt = null;
    }

    /// <summary>Peers probe only a node that delays requests, so this one reports its state unasked.</summary>
    private void YieldLeadership(bool yields)
    {
        Damage.YieldsLeadership = yields && _context.Ring.Members.Length > 1;
        if (!Damage.YieldsLeadership) return;
        _context.Node.Peers.Health.Wake();
        var report = new HealthProtocol.ProbeReply(_context.Self, TimeSpan.Zero, _context.Disk.Health);
        foreach (var member in _context.Ring.Members.Where(member => member.Id != _context.Self))
            _context.Node.Peers.Link(member.Id).Tell(report, ActorRefs.NoSender);
    }

    /// <summary>Heals without a further delay. It is sent back once <see cref="DiskDamage.Found"/> is current.</summary>
    /// <param name="AcceptsRisk">Whether to drop the known damage even if no other copy is reachable.</param>
    public sealed record HealNow(bool AcceptsRisk) : ILocalMessage;
}
