using System.Collections.Frozen;
using KvStore.Storage.CommitLog;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;
using KvStore.Storage.Scheduling;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Runs flushes and compactions when they are due. Decisions are made under the store's gate, and scheduler jobs do the work.
/// <para>Invariants:
/// 1. One flush runs at a time, oldest memtable first.
/// 2. No table is in two compactions at once.
/// 3. A damaged table is excluded from compactions until it is replaced. They continue around it.
/// 4. A compaction starts only if the <see cref="SpaceBudget"/> has room for it.
/// 5. No compaction starts that uses a table of a <see cref="RangeClaim"/>, or that it excludes.</para>
/// <para>Damage and free space change at any moment, so 3 and 4 are not asserted. <c>RepairSpec</c> and <c>NearlyFullDiskSpec</c>
/// check them.</para>
/// </summary>
internal sealed class BackgroundWork(
    StoreContext context,
    TableCatalog catalog,
    StoreViews views,
    LogSegments log,
    CommitQueue commits,
    WriteAdmission admission,
    DiskSpace space)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200), RoomCheckPause = TimeSpan.FromSeconds(1);
    private readonly HashSet<FileNumber> _busy = [];
    private readonly List<Compaction> _begun = [];
    private readonly List<RangeClaim> _claims = [];
    private readonly RateLimiter _limiter = new(
        context.Scheduler, context.Options.CompactionBytesPerSecond, () => context.Closing);

    private readonly FullCompactionProgress _full = new();

    /// <summary>The compaction of a <see cref="DeadRange"/>. It runs while no full compaction does.</summary>
    private readonly FullCompactionProgress _range = new();
    private readonly WriteBurst _burst = new(context.Options);
    private readonly SpaceBudget _budget = new(context, views, space);
    private bool _isHeldBack;
    private bool _checksRoomLater;
    private bool _flushing;
    private bool _manual;
    private bool _erasesAfterFull;
    private bool _erasing;
    private int _impatientWaiters;

    /// <summary>The tables of level 0 with writes up to this number move down, however few they are.</summary>
    private SequenceNumber _drainThrough;

    /// <summary>The number of running compactions. Read under the gate.</summary>
    internal int Running { get; private set; }

    internal bool IsIdle => !_flushing && !_erasing && Running == 0 && views.ImmutableCount == 0 && _claims.Count == 0;

    /// <summary>The running compactions. Read under the gate.</summary>
    internal IReadOnlyList<Compaction> Begun => _begun;

    /// <summary>The running replacements. Read under the gate.</summary>
    internal IReadOnlyList<RangeClaim> Claims => _claims;

    /// <summary>The tables that compactions and replacements are using. Read under the gate.</summary>
    internal IReadOnlySet<FileNumber> Busy => _busy;

    /// <summary>Whether the disk is full, or has no room for a compaction that is due. Read under the gate.</summary>
    internal bool IsShortOfSpace => space.IsFull || _isHeldBack;

    /// <summary>The bytes that the full compaction has yet to rewrite, or null if there is none. Read under the gate.</summary>
    internal long? FullRemainingBytes =>
        context.Health.Failure is null ? _full.RemainingBytes(catalog.Current) ?? (_erasing ? 0L : null) : null;

    /// <summary>Whether the last full compaction ended early. Read under the gate.</summary>
    internal bool IsFullAbandoned =>
        _full.IsAbandoned || (context.Health.Failure is not null && (_full.IsRequested || _full.IsRunning));

    /// <summary>Whether <see cref="BeginRange"/> has unfinished work. Read under the gate.</summary>
    internal bool IsCompactingRange => _range.IsRunning;

    internal IReadOnlyList<CorruptionException> Damage => context.Damage.In(catalog.Current).ConvertAll(found => found.Damage);

    /// <summary>A flush first drops the tables that it covers, so that the merge need not keep its range tombstones.</summary>
    private bool IsDraining => !_flushing && catalog.LastSequence >= _drainThrough
        && catalog.Current.Levels[0] is [.., var oldest] && oldest.SmallestSequence <= _drainThrough;

    private HashSet<FileNumber> Quarantined => [.. context.Damage.In(catalog.Current).Select(found => found.Table.Number)];

    /// <summary>Starts the work that is due. REQUIRES: the gate is held.</summary>
    internal void Schedule()
    {
        context.CheckGate();
        // Writers do not wait for the tables from a damaged one on, which no compaction can remove.
        HashSet<FileNumber> damaged = Quarantined;
        admission.Level0Tables = catalog.Current.Levels[0].TakeWhile(table => !damaged.Contains(table.Number)).Count();
        if (context.Closing || context.Health.Failure is not null)
            return;
        if (_full.IsRequested && views.ImmutableCount == 0)
            BeginFull();
        if (_budget.IsFlushBlocked)
            _full.Abandon(); // Even the reserve is too small for the flush that it waits for.
        else if (!_flushing && views.ImmutableCount > 0)
        {
            _flushing = true;
            context.Enqueue(JobLane.Flush, Flush);
        }

        while (!_manual && Running < context.Options.CompactionThreads && Pick(damaged) is { } compaction)
        {
            // Its output would overlap the tables of a replacement, which is brief and schedules again when it ends.
            if (_claims.Exists(claim => claim.Excludes(compaction, context.Options.Boundaries)))
                return;
            Begin(compaction);
            context.Enqueue(JobLane.Compaction, () => Compact(compaction));
        }
    }

    /// <summary>Takes the gate and starts the work that is due. Used by timers.</summary>
    internal void Look()
    {
        lock (context.Gate)
            Schedule();
    }

    /// <summary>Whether other work may write a table of this size without taking the space of writes and compactions.</summary>
    internal bool HasRoomFor(long bytes)
    {
        lock (context.Gate)
            return !space.IsFull && bytes <= _budget.ForMerge;
    }

    /// <summary>
    /// Starts a flush and a full compaction in the background, as soon as possible. It supersedes one that is running. REQUIRES:
    /// the gate is held.
    /// </summary>
    /// <param name="erases">Whether it ends with <see cref="EraseRemnants"/>.</param>
    internal void RequestFull(bool erases = false)
    {
        context.CheckGate();
        _erasesAfterFull |= erases;
        _full.Request();
        Schedule();
    }

    /// <summary>Compacts a range in the background, once the memtables are flushed. REQUIRES: the gate is held.</summary>
    internal void BeginRange(byte[] first, byte[] last)
    {
        context.CheckGate();
        _range.Begin(NewFullCompaction() with { Range = (first, last) });
        Schedule();
    }

    /// <summary>Runs a full compaction of the tables in a range on the calling thread.</summary>
    internal void CompactRange(byte[]? begin, byte[]? end)
    {
        lock (context.Gate)
        {
            while (_manual || Running > 0 || _claims.Count > 0)
                WaitForWork();
            _manual = true;
        }

        try
        {
            var full = new FullCompactionProgress();
            full.Begin(NewFullCompaction() with { Range = (begin, end) });
            while (NextStepOf(full) is { } step)
            {
                RunCompaction(step);
                lock (context.Gate)
                    views.Publish();
            }

            if (full.IsAbandoned)
                throw new DiskFullException("compact", context.Directory, 28, "no space for the next step of the compaction");
        }
        finally
        {
            lock (context.Gate)
            {
                _manual = false;
                context.Scheduler.Wake(context.Gate);
                Schedule();
            }
        }
    }

    /// <summary>
    /// Keeps compactions from a table while the calling thread replaces it in its level. Returns false if it is in use or gone.
    /// </summary>
    internal bool TryReplace(TableInfo table, Action<int> replace)
    {
        Compaction claim;
        lock (context.Gate)
        {
            int level = Array.FindIndex(catalog.Current.Levels, run => Array.IndexOf(run, table) >= 0);
            if (level < 0 || _manual || _busy.Contains(table.Number))
                return false;
            Begin(claim = new Compaction(CompactionKind.Merge, level, level, [table], []));
        }

        try
        {
            replace(claim.Level);
            return true;
        }
        finally
        {
            lock (context.Gate)
            {
                End(claim);
                context.Scheduler.Wake(context.Gate);
                Schedule();
            }
        }
    }

    /// <summary>
    /// Changes the tables while no compaction starts. The change is given those that are running. Returns its result, or false
    /// without running it if other work has the tables to itself.
    /// </summary>
    internal bool TryWithoutNewCompactions(Func<Compaction[], bool> change)
    {
        Compaction[] running;
        lock (context.Gate)
        {
            if (_manual || context.Closing || _claims.Count > 0)
                return false;
            _manual = true;
            running = _begun.ToArray();
        }

        try
        {
            return change(running);
        }
        finally
        {
            lock (context.Gate)
            {
                _manual = false;
                if (!context.Closing)
                    views.Publish();
                context.Scheduler.Wake(context.Gate);
                Schedule();
            }
        }
    }

    /// <summary>Waits until no other work has a range to itself, and registers the claim. REQUIRES: the gate is held.</summary>
    internal void AddClaim(RangeClaim claim)
    {
        context.CheckGate();
        while (_manual || _claims.Exists(other => other.Range.Intersects(claim.Range.Begin, claim.Range.End)))
            WaitForWork();
        _claims.Add(claim);
    }

    /// <summary>Gives a claim its tables, none of which is busy, and its levels. REQUIRES: the gate is held.</summary>
    internal void Reserve(RangeClaim claim, FileNumber[] tables, int[] levels)
    {
        context.CheckGate();
        context.Health.Check(_claims.Contains(claim), "Only a registered claim reserves tables.");
        foreach (FileNumber table in tables)
            context.Health.Check(!_busy.Contains(table), "A claim takes no table that is in use.");
        claim.HoldsLevel0 = false;
        claim.Tables = tables;
        claim.Levels = levels;
        _busy.UnionWith(tables);
    }

    internal void RemoveClaim(RangeClaim claim)
    {
        lock (context.Gate)
        {
            _claims.Remove(claim);
            _busy.ExceptWith(claim.Tables);
            context.Scheduler.Wake(context.Gate);
            Schedule();
        }
    }

    /// <summary>Waits for a change, while compactions do not yield to other work. REQUIRES: the gate is held.</summary>
    internal void WaitImpatiently()
    {
        context.CheckGate();
        _impatientWaiters++;
        try
        {
            WaitForWork();
        }
        finally
        {
            _impatientWaiters--;
        }
    }

    /// <summary>Moves the writes up to a number into level 1, once they are flushed. REQUIRES: the gate is held.</summary>
    internal void DrainLevel0(SequenceNumber through)
    {
        context.CheckGate();
        if (through > _drainThrough)
            _drainThrough = through;
        Schedule();
    }

    /// <summary>Drops the tables that the known range tombstones of other tables cover, on the calling thread.</summary>
    internal void DropCovered()
    {
        // The tombstones come from the same set as the tables. One that a replacement has removed since must not delete the
        // imported tables, whose sequence numbers may be lower.
        TableSet tables = catalog.Current;
        RangeTombstone[] ranges = [.. tables.All.SelectMany(table => table.KnownRanges ?? [])];
        SequenceNumber[] snapshots = context.Snapshots.With(() => commits.Visible);
        foreach (Compaction found in CoveredTables.Pick(tables, ranges, FrozenSet<FileNumber>.Empty, snapshots))
        {
            Compaction drop;
            lock (context.Gate)
            {
                IEnumerable<TableInfo> remaining = found.Inputs.Intersect(catalog.Current.Levels[found.Level]);
                drop = found with { Inputs = [.. remaining.Where(table => !_busy.Contains(table.Number))] };
                if (context.Closing || _manual || drop.Inputs.Length == 0)
                    continue;
                Begin(drop);
            }

            Compact(drop);
        }
    }

    /// <summary>Waits until no background work is left that is due now.</summary>
    internal void WaitIdle()
    {
        lock (context.Gate)
        {
            Schedule();
            while (!IsIdle)
                WaitForWork();
        }
    }

    /// <summary>Waits until a memtable has been flushed. REQUIRES: the gate is held.</summary>
    /// <param name="unlessActive">Whether to wait only for the immutable memtables, and not for the active one.</param>
    internal void AwaitFlushed(MemTable memtable, bool unlessActive = false)
    {
        context.CheckGate();
        while (unlessActive ? views.ImmutableCount > 0 : views.Contains(memtable))
            WaitForWork();
    }

    private void WaitForWork()
    {
        context.Health.ThrowIfFailed();
        ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
        if (_budget.IsFlushBlocked)
            throw new DiskFullException("flush", context.Directory, 28, "no space for the table of a memtable");
        context.Scheduler.Wait(context.Gate, RetryPause);
    }

    private Compaction? NextStepOf(FullCompactionProgress full)
    {
        lock (context.Gate)
            return full.NextStep(catalog.Current, _budget);
    }

    private Compaction? Pick(HashSet<FileNumber> damaged)
    {
        var avoid = new HashSet<FileNumber>(_busy);
        avoid.UnionWith(damaged);
        // A merge of neighbors closes the gaps between them, so nothing may move into those.
        foreach (Compaction merge in _begun.Where(one => one.Level > 0 && one.Level == one.OutputLevel && one.Inputs.Length > 1))
        {
            byte[] first = InternalKey.UserKey(merge.Inputs[0].Smallest).ToArray();
            byte[] last = InternalKey.UserKey(merge.Inputs[^1].Largest).ToArray();
            avoid.UnionWith(catalog.Current.Overlapping(merge.Level - 1, first, last).Select(table => table.Number));
        }

        if (_claims.Exists(claim => claim.HoldsLevel0) && !IsDraining)
            avoid.UnionWith(catalog.Current.Levels[0].Select(table => table.Number));
        Compaction? due = PickDue(avoid, damaged);
        _isHeldBack = due is not null && (_budget.IsPaused || !_budget.Fits(due));
        if (_isHeldBack)
        {
            CheckRoomLater();
            due = _budget.IsPaused ? null : SmallCompactions.Pick(catalog.Current, context.Options, avoid, _budget.ForMerge);
        }

        return due ?? PickFullStep() ?? PickRangeStep();
    }

    /// <summary>Returns the most urgent compaction, whatever its size.</summary>
    private Compaction? PickDue(HashSet<FileNumber> avoid, HashSet<FileNumber> damaged)
    {
        if (IsDraining && CompactionPicker.PickOutOfLevel0(catalog.Current, context.Options, avoid) is { } down
            && _budget.Fits(down))
        {
            return down;
        }

        SequenceNumber oldest = context.Snapshots.With(() => commits.Visible)[0];
        if (damaged.Count == 0 && !space.IsFull && !_full.IsRunning
            && _burst.Decides(catalog.Current, avoid, context.Scheduler.Now, out Compaction? ofBurst))
        {
            if (ofBurst is not null)
                return ofBurst;
            avoid.UnionWith(catalog.Current.Levels[0].Select(table => table.Number));
        }

        return (damaged.Count > 0 ? CompactionPicker.PickAboveDamage(catalog.Current, context.Options, _busy, damaged) : null)
            ?? CompactionPicker.Pick(catalog.Current, context.Options, avoid, oldest);
    }

    /// <summary>Other programs free space without notice.</summary>
    private void CheckRoomLater()
    {
        if (_checksRoomLater)
            return;
        _checksRoomLater = true;
        context.After(RoomCheckPause, JobLane.Flush, () =>
        {
            // The files that are kept for the log's readers must not throttle writes.
            if (admission.Level0Tables >= context.Options.Level0SlowdownTrigger)
                context.Retention.TryFreeSpace();
            lock (context.Gate)
            {
                _checksRoomLater = false;
                Schedule();
            }
        });
    }

    private FullCompaction NewFullCompaction() => new(commits.Visible, catalog.NewNumber(), catalog.Current.Depth);

    private void BeginFull()
    {
        try
        {
            // The newest tombstones are in the memtable.
            if (views.Active.Count == 0 || admission.TryRotate())
                _full.Begin(NewFullCompaction());
            else if (space.IsFull)
                _full.Abandon();
            else
                space.NoteFull(); // This releases the reserve, and its periodic check schedules another attempt.
        }
        catch (StoreFailedException)
        {
            context.Enqueue(JobLane.Commit, commits.NotifyWaitersIfFailed);
        }
    }

    /// <summary>Returns the next step of the full compaction, if no other work is running that could change it.</summary>
    private Compaction? PickFullStep()
    {
        if (!_full.IsRunning || !IsIdle)
            return null;
        // A quarantined table would block it forever.
        if (Quarantined.Count > 0)
            _full.Abandon();
        Compaction? step = _full.NextStep(catalog.Current, _budget);
        if (step is null && _erasesAfterFull && !_full.IsAbandoned)
        {
            _erasesAfterFull = false;
            _erasing = true;
            context.Enqueue(JobLane.Flush, EraseRemnants);
        }

        return step;
    }

    private Compaction? PickRangeStep()
    {
        if (!_range.IsRunning || !IsIdle)
            return null;

        // It only saves time, so it gives way to damage and to a lack of space.
        if (Quarantined.Count > 0 || IsShortOfSpace)
            _range.Abandon();
        return _range.NextStep(catalog.Current, _budget);
    }

    /// <summary>Recycled log segments still hold old records, and the manifest holds the bounds of deleted tables.</summary>
    private void EraseRemnants()
    {
        Guarded([], space.NoteFull, () =>
        {
            log.EraseOldRecords();
            catalog.RenewManifest();
        });
        lock (context.Gate)
        {
            _erasing = false;
            context.Scheduler.Wake(context.Gate);
            Schedule();
        }
    }

    private void Begin(Compaction compaction)
    {
        context.CheckGate();
        context.Health.Check(!_manual, "No compaction starts while other work has the tables to itself.");
        _begun.Add(compaction);
        Running++;
        space.Claim(compaction.MaxOutputBytes);
        foreach (TableInfo table in compaction.All)
        {
            bool wasFree = _busy.Add(table.Number);
            context.Health.Check(wasFree, "No table is in two compactions, or in a compaction and a claim.");
        }
    }

    private void End(Compaction compaction)
    {
        _begun.Remove(compaction);
        Running--;
        space.Release(compaction.MaxOutputBytes);
        foreach (TableInfo table in compaction.All)
        {
            bool wasBusy = _busy.Remove(table.Number);
            context.Health.Check(wasBusy, "A compaction holds its tables until it ends.");
        }
    }

    private void Flush()
    {
        MemTable memtable;
        FileNumber firstLogAfter;
        lock (context.Gate)
        {
            context.Health.Check(views.OldestImmutable is not null, "A flush is scheduled only for a full memtable.");
            memtable = views.OldestImmutable;
            firstLogAfter = views.FirstLogAfterOldest();
        }

        bool wasFull = space.IsFull;
        bool done = Guarded([], OnOutOfSpace, () =>
        {
            // Entries must be visible before they reach a table, because a compaction may drop only what no future read can see.
            if (commits.Visible < memtable.LastSequence || log.OlderNeedSync)
                commits.Sync();
            context.Health.ThrowIfFailed();
            ManifestEdit edit = FlushJob.Run(
                context, catalog, memtable, firstLogAfter, context.Snapshots.With(() => commits.Visible));
            catalog.Install(edit);
            Interlocked.Increment(ref context.Counters.Flushes);
            Interlocked.Add(ref context.Counters.FlushedBytes, edit.Added.Sum(added => added.Table.FileSize));
        });
        bool hasRanges = memtable.RangeCount > 0;
        if (done)
        {
            lock (context.Gate)
            {
                if (_burst.OnFlushed(memtable.UsedBytes, context.Scheduler.Now) && !context.Closing)
                    context.After(context.Options.BurstPause * 1.1, JobLane.Flush, Look); // A timer may fire early.
                context.Health.Check(views.OldestImmutable == memtable, "One flush runs at a time, oldest memtable first.");
                _budget.OnFlushed();
                views.DropOldest();
                log.Retire(firstLogAfter, commits.Syncing);
                context.Scheduler.Wake(context.Gate);
            }

            if (hasRanges)
                DropCovered();
        }

        lock (context.Gate)
        {
            _flushing = false;
            context.Scheduler.Wake(context.Gate);
            if (done)
                Schedule();
        }

        void OnOutOfSpace()
        {
            space.NoteFull();
            // The first failure has released the reserve, in which the next attempt may fit.
            if (!wasFull)
                return;
            lock (context.Gate)
            {
                _budget.OnFlushOutOfSpace(memtable.UsedBytes);
                _full.Abandon();
            }
        }
    }

    private void Compact(Compaction compaction)
    {
        bool done = Guarded(compaction.All, OnOutOfSpace, () => RunCompaction(compaction));
        lock (context.Gate)
        {
            End(compaction);
            if (!done)
            {
                _full.OnFailed(compaction);
                _range.OnFailed(compaction);
            }
            else if (compaction.Kind == CompactionKind.Merge)
            {
                _budget.OnMerged();
            }

            views.Publish();
            context.Scheduler.Wake(context.Gate);
            Schedule();
        }

        void OnOutOfSpace()
        {
            space.NoteFullIfShort();
            lock (context.Gate)
                _budget.OnCompactionOutOfSpace();
        }
    }

    private void RunCompaction(Compaction compaction)
    {
        TimeSpan start = context.Scheduler.Now, yielded = TimeSpan.Zero;
        TableSet tables = catalog.PinCurrent();
        ReadView? view = compaction.Kind == CompactionKind.Purge ? views.Take() : null;
        try
        {
            SequenceNumber[] snapshots = context.Snapshots.With(() => commits.Visible);
            SequenceNumber flushed = catalog.LastSequence;
            TablePurge? purge = view is null
                ? null
                : new TablePurge(context.TableCache, view, snapshots[0] < flushed ? snapshots[0] : flushed);
            if (purge?.IsWorthwhile(compaction.Inputs[0], compaction.PurgeRoom) == false)
                return;
            ManifestEdit edit = CompactionJob.Run(context, catalog, tables, compaction, snapshots, Pace, purge);
            catalog.Install(edit);
            if (compaction.Kind == CompactionKind.Drop)
                Interlocked.Add(ref context.Counters.DroppedTables, compaction.Inputs.Length);
            if (compaction.Kind is CompactionKind.Move or CompactionKind.Drop)
                return;
            Interlocked.Increment(ref context.Counters.Compactions);
            Interlocked.Add(ref context.Counters.CompactionReadBytes, compaction.InputBytes);
            Interlocked.Add(ref context.Counters.CompactionWrittenBytes, edit.Added.Sum(added => added.Table.FileSize));
            double seconds = (context.Scheduler.Now - start - yielded).TotalSeconds;
            // Writers are throttled by their uncompressed bytes, and only while compactions do not yield.
            long merged = compaction.All.Sum(table => table.RawBytes);
            if (seconds > 0.01 && purge is null)
                admission.MergeBytesPerSecond = (admission.MergeBytesPerSecond + (long)(merged / seconds)) / 2;
        }
        finally
        {
            view?.Release();
            catalog.Unpin(tables);
        }

        void Pace(long bytes)
        {
            TimeSpan delay = MayYield ? context.Options.CompactionDelay?.Invoke(bytes) ?? TimeSpan.Zero : TimeSpan.Zero;
            yielded += delay;
            _limiter.Take(bytes, delay);
        }
    }

    /// <summary>False once a slow compaction would soon throttle writers, keep the disk full, or delay a replacement.</summary>
    private bool MayYield => !space.IsFull && Volatile.Read(ref _impatientWaiters) == 0
        && 2 * admission.Level0Tables < context.Options.Level0CompactionTrigger + context.Options.Level0SlowdownTrigger;

    /// <summary>Runs background work and handles its failures.</summary>
    /// <returns>Whether the work completed.</returns>
    private bool Guarded(IEnumerable<TableInfo> inputs, Action onOutOfSpace, Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (Exception e) when (context.Closing && e is OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
        catch (DiskFullException e) when (e.Operation != "fdatasync")
        {
            if (!context.Retention.TryFreeSpace())
                onOutOfSpace();
            context.After(RetryPause, JobLane.Flush, Look);
        }
        catch (CorruptionException e)
        {
            Quarantine(inputs, e);
        }
        catch (UnsupportedFormatException e)
        {
            Quarantine(inputs, new CorruptionException(e.File, 0, e.Message));
        }
        catch (StorageIOException e) when (e.Operation is "pread" or "lseek")
        {
            Quarantine(inputs, new CorruptionException(e.Path, 0, e.Message));
        }
        catch (StoreFailedException)
        {
            commits.NotifyWaitersIfFailed();
        }
        catch (Exception e)
        {
            context.Health.Fail("background work failed", e);
            commits.NotifyWaitersIfFailed();
        }

        return false;
    }

    private void Quarantine(IEnumerable<TableInfo> inputs, CorruptionException damage)
    {
        TableInfo[] all = [.. inputs];
        TableInfo[] named = Array.FindAll(all, table => context.PathOf(FileNames.Table(table.Number)) == damage.File);
        foreach (TableInfo table in named.Length > 0 ? named : all)
            context.Damage.Add(table.Number, damage);
    }
}
