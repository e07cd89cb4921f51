using KvStore.Storage.CommitLog;
using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;

namespace KvStore.Storage.Commits;

/// <summary>
/// The write path. Orders writes, logs them, adds them to the memtable, and acknowledges each once it is as durable as requested.
/// It uses group commit: while one writer syncs, the others append, and a writer that finds no sync in progress runs the next one
/// for all of them.
/// <para>Thread-safe; its state is guarded by the store's main lock (the gate).</para>
/// <para>Invariants:
/// 1. Sequence numbers and log records are produced in the same order, under the store's gate, which also assigns the memtable.
///    A batch is not visible while it or an earlier one has an open <see cref="DeferredInsertion"/>.
/// 2. A write is visible to reads (<see cref="Visible"/>) only when it and all earlier writes are as durable as their writers
///    requested. A read therefore never returns data that a power failure could lose, unless its writer accepted that.
/// 3. After one failed append or sync, no further write is acknowledged (<see cref="StoreHealth"/>). Another thread can
///    fail the store at any moment, so this is not asserted. <c>FaultSpec</c> checks it.</para>
/// </summary>
internal sealed class CommitQueue(
    StoreContext context, LogSegments log, StoreViews views, WriteAdmission admission, SequenceNumber last)
{
    private readonly Completions _completions = new(context);
    private readonly WaitingWriters _writers = new(context);
    private readonly OpenInsertions _insertions = new(context.Health);
    private SequenceNumber _last = last;
    private SequenceNumber _durable = last;
    private SequenceNumber _mustSync = last;

    /// <summary>The writes up to this number are as durable as requested.</summary>
    private ulong _safe = last.Value;
    private ulong _visible = last.Value;
    private ulong _synced = last.Value;
    private Action? _job;
    private bool _jobQueued;
    private bool _syncsLater;

    /// <summary>Reads see the writes up to this number.</summary>
    internal SequenceNumber Visible => new(Volatile.Read(ref _visible));

    /// <summary>Whether a log sync is in progress outside the gate.</summary>
    internal bool Syncing { get; private set; }

    /// <summary>The writes up to this number are synced.</summary>
    internal SequenceNumber Durable
    {
        get
        {
            lock (context.Gate)
                return _durable;
        }
    }

    /// <summary>Like <see cref="Durable"/>, for a reader that must not wait for the gate while the disk hangs.</summary>
    internal SequenceNumber Synced => new(Volatile.Read(ref _synced));

    /// <summary>Set before the store is shared between threads.</summary>
    internal ILogMarker? Marker { get; set; }

    internal WriteResult Write(ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, in WriteOptions options)
    {
        WriteResult result = WriteOnce(kind, key, value, options);
        while (MustRetry(result, options))
            result = WriteOnce(kind, key, value, options);
        return result;
    }

    /// <summary>See <see cref="WriteAdmission.RefuseForSpace"/>.</summary>
    private static bool MustRetry(WriteResult result, in WriteOptions options) =>
        result.Status == WriteStatus.Busy && !options.NeverWait;

    private WriteResult WriteOnce(ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, in WriteOptions options)
    {
        WriteResult held = admission.Delay(key.Length + value.Length, options);
        if (held.Status != WriteStatus.Done)
            return held;
        SequenceNumber sequence;
        lock (context.Gate)
        {
            WriteResult room = admission.MakeRoom(kind != ValueKind.Put, options);
            if (!room.IsDone)
                return room;
            try
            {
                LogMark();
                sequence = _last + 1;
                log.Current.AppendOne(sequence, kind, key, value);
                views.Active.Add(sequence, kind, key, value);
            }
            catch (Exception e)
            {
                return NotLogged(e);
            }

            Logged(sequence, key.Length + value.Length, options);
        }

        AwaitVisible(sequence);
        return new WriteResult(WriteStatus.Done, sequence, default);
    }

    internal WriteResult Write(WriteBatch batch, in WriteOptions options)
    {
        WriteResult held = admission.Delay(batch.Bytes, options);
        if (held.Status != WriteStatus.Done)
            return held;
        WriteResult result;
        lock (context.Gate)
        {
            result = LogBatch(batch, options);
            while (MustRetry(result, options))
                result = LogBatch(batch, options);
        }

        if (result.IsDone)
            AwaitVisible(result.Sequence);
        return result;
    }

    /// <summary>
    /// Like <see cref="Write(WriteBatch, in WriteOptions)"/>, but leaves the sync to a background job, which then invokes the
    /// callback. If <paramref name="mayComplete"/> is set and there is nothing to wait for, the callback is not invoked.
    /// </summary>
    internal WriteResult Submit(
        WriteBatch batch, Action<WriteCompletion> callback, WriteOptions options, bool mayComplete, out bool isComplete)
    {
        isComplete = false;
        options = options with { NeverWait = true };
        WriteResult held = admission.Delay(batch.Bytes, options);
        if (held.Status != WriteStatus.Done)
            return held;
        WriteResult result;
        lock (context.Gate)
        {
            result = LogBatch(batch, options);
            if (!result.IsDone)
                return result;

            // An earlier write is visible, and its callback has not returned yet. If this one completed inline, its owner would
            // see the two in the wrong order.
            isComplete = mayComplete && _visible >= result.Sequence.Value && _completions.IsIdle;
            if (isComplete)
                return result;
            _completions.Add(result.Sequence, callback);
            if (_jobQueued)
                return result;
            _jobQueued = true;
        }

        // Outside the gate, on which the woken thread would otherwise spin.
        context.Scheduler.Enqueue(JobLane.Commit, _job ??= context.Health.Guard(CommitJob));
        return result;
    }

    /// <summary>
    /// Logs and syncs a <see cref="SkipRecord"/>. Reads then see the entries up to a number, and later writes get higher ones.
    /// </summary>
    /// <returns>The last number that the record takes.</returns>
    /// <exception cref="DiskFullException">Nothing was logged.</exception>
    internal SequenceNumber Skip(SequenceNumber atLeast, bool usesReserve = false)
    {
        var options = new WriteOptions { Durability = Durability.Group, UsesReserve = usesReserve };
        WriteResult result;
        lock (context.Gate)
        {
            result = LogSkip(atLeast, options);
            while (MustRetry(result, options))
                result = LogSkip(atLeast, options);
        }

        if (!result.IsDone)
            throw new DiskFullException("write", context.Directory, 28, "no space for a record in the commit log");
        AwaitVisible(result.Sequence);
        return result.Sequence;
    }

    /// <summary>Returns when all logged batches are in memtables. Called outside the gate.</summary>
    internal void FinishInsertions()
    {
        SequenceNumber last;
        lock (context.Gate)
            last = _last;
        FinishInsertions(last);
    }

    /// <summary>
    /// Syncs the log if any of it is not durable yet, and completes its memtables, also in a store that is closing. The caller
    /// must not hold the gate recursively.
    /// </summary>
    internal void Sync(bool olderOnly = false)
    {
        SequenceNumber last;
        lock (context.Gate)
        {
            // The sync in progress may have begun before the caller's write was logged, so it does not count.
            while (Syncing)
                context.Scheduler.Wait(context.Gate, Timeout.InfiniteTimeSpan);
            last = _last;
            if (NeedsRound(olderOnly))
                RunRound(olderOnly);
        }

        FinishInsertions(last);
    }

    /// <summary>Closes the log cleanly and makes all of it durable. No write may be in progress or follow.</summary>
    internal void Close()
    {
        // A logged batch has a part that its author has not inserted. It would not become visible, and its callback would report
        // a failure for a write that the next start recovers.
        FinishInsertions(SequenceNumber.Max);
        lock (context.Gate)
        {
            while (Syncing)
                context.Scheduler.Wait(context.Gate, Timeout.InfiniteTimeSpan);

            // After a failed append or sync, the log may lack records. An end record would mark it as closed cleanly.
            if (context.Health.Failure is null)
            {
                TryAppendEnd();
                RunRound(olderOnly: false);
            }

            _completions.FailAll(context.Health.Failure ?? (Exception)new ObjectDisposedException(nameof(LsmStore)));
        }

        _completions.CallAll();
    }

    /// <summary>Wakes and notifies all waiting writers if the store has failed.</summary>
    internal void NotifyWaitersIfFailed()
    {
        lock (context.Gate)
        {
            if (context.Health.Failure is { } failure)
            {
                _completions.FailAll(failure);
                CallWriters();
            }

            if (_completions.AnyDue)
                QueueJob();
            context.Scheduler.Wake(context.Gate);
        }
    }

    /// <summary>Whether <see cref="Sync"/> must run a round. REQUIRES: the gate is held.</summary>
    private bool NeedsRound(bool olderOnly)
    {
        context.CheckGate();
        // The kernel reports a lost page once. A second sync would succeed, although the data is not on the disk.
        if (context.Health.Failure is not null)
            return false;

        // The last round belongs to Close, after which the segments are disposed. A concurrent flush can still end a segment.
        if (context.Closing)
            return false;

        // A full segment gets its end record after its last write, so it can need a sync although every write is durable.
        if (log.OlderNeedSync)
            return true;
        return !olderOnly && _durable < _last;
    }

    private void TryAppendEnd()
    {
        try
        {
            log.Current.AppendEnd();
        }
        catch (StorageIOException)
        {
            // Acknowledged writes are already in the log; only the marker of a clean close is missing.
        }
    }

    private WriteResult LogBatch(WriteBatch batch, in WriteOptions options)
    {
        WriteResult room = admission.MakeRoom(batch.OnlyDeletes, options);
        if (!room.IsDone)
            return room;
        try
        {
            LogMark();
            SequenceNumber sequence = _last + 1;
            log.Current.AppendBatch(sequence, batch.Count, batch.Operations);
            _insertions.Add(batch, sequence, views.Active);
        }
        catch (Exception e)
        {
            return NotLogged(e);
        }

        Logged(_last + (ulong)batch.Count, batch.Bytes, options);
        return new WriteResult(WriteStatus.Done, _last, default);
    }

    private WriteResult LogSkip(SequenceNumber atLeast, in WriteOptions options)
    {
        WriteResult room = admission.MakeRoom(onlyDeletes: false, options);
        if (!room.IsDone)
            return room;
        SequenceNumber through;
        try
        {
            LogMark();
            through = atLeast > _last ? atLeast : _last + 1;
            log.Current.AppendBatch(_last + 1, 1, SkipRecord.Encode(through));
            views.Active.Skip(through);
        }
        catch (Exception e)
        {
            return NotLogged(e);
        }

        // The skipped numbers do not count as writes.
        _last = new SequenceNumber(through.Value - 1);
        Logged(through, bytes: 0, options);
        return new WriteResult(WriteStatus.Done, through, default);
    }

    /// <summary>Logs a mark as a batch of its own, if one is due. REQUIRES: the gate is held.</summary>
    private void LogMark()
    {
        if (Marker is not { } marker || !marker.IsDue(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value))
            return;
        log.Current.AppendOne(_last + 1, ValueKind.Put, key, value);
        views.Active.Add(_last + 1, ValueKind.Put, key, value);
        marker.OnLogged();
        Logged(_last + 1, key.Length + value.Length, new WriteOptions { Durability = Durability.None });
    }

    /// <summary>
    /// Handles a failed append. A full disk leaves no trace in the log; after any other failure the log's contents are unknown.
    /// </summary>
    private WriteResult NotLogged(Exception e)
    {
        if (e is DiskFullException { Operation: not "ftruncate" })
            return admission.RefuseForSpace();

        // The record is in the log, and adding it to the memtable fails. If the store continued, the next write would be logged
        // under the same sequence number, and recovery would reject the segment.
        throw Fail("the commit log could not be written", e);
    }

    /// <summary>Stops the store, and returns the exception to throw. REQUIRES: the gate is held.</summary>
    private StoreFailedException Fail(string detail, Exception cause)
    {
        StoreFailedException failure = context.Health.Fail(detail, cause);
        NotifyWaitersIfFailed();
        return failure;
    }

    private void Logged(SequenceNumber sequence, int bytes, in WriteOptions options)
    {
        context.Health.Check(sequence > _last, "Sequence numbers rise in the order of the log.");
        context.Counters.Writes += (long)(sequence.Value - _last.Value);
        context.Counters.WrittenBytes += bytes;
        _last = sequence;
        if ((options.Durability ?? context.Options.Durability) == Durability.Group)
            _mustSync = sequence;
        else if (!_syncsLater && context.Options.Durability == Durability.Interval)
            SyncLater();

        // A write waits for its sync, and a later one needs none. Reads see a prefix of the writes, so showing the later one
        // would also show the earlier, which a power failure can still take back.
        if (_mustSync <= _durable)
            Publish(sequence.Value);
    }

    /// <summary>Shows reads the writes that are both safe and inserted. REQUIRES: the gate is held.</summary>
    private void Publish(ulong safe)
    {
        _safe = Math.Max(_safe, safe);
        bool showsUnsynced = _mustSync > _durable && _safe >= _mustSync.Value;
        context.Health.Check(!showsUnsynced, "A write that requested a sync is not visible before it.");

        // A sync ends before an author has inserted its part. A read would see the rest of that batch without the part.
        Volatile.Write(ref _visible, Math.Min(_safe, _insertions.CompleteThrough));
    }

    /// <summary>Returns when the batches up to a number are inserted, or the store has failed. Called outside the gate.</summary>
    private void FinishInsertions(SequenceNumber last)
    {
        if (Visible >= last)
            return;
        DeferredInsertion[] parts;
        lock (context.Gate)
            parts = _insertions.UpTo(last);
        // Authors begin with their oldest parts.
        for (int i = parts.Length - 1; i >= 0; i--)
            parts[i].TryRun();
        foreach (DeferredInsertion part in parts)
            part.Finish();
        lock (context.Gate)
        {
            _insertions.RemoveEnded();

            // An insertion has failed, and has been removed like the others. Its batch would become visible with entries missing.
            if (context.Health.Failure is not null)
                return;
            Publish(_safe);
            _completions.Reached(_visible);
        }
    }

    /// <summary>
    /// Schedules one sync for all writes of an interval, so that an idle store never syncs. REQUIRES: the gate is held.
    /// </summary>
    private void SyncLater()
    {
        context.CheckGate();
        _syncsLater = true;
        context.After(context.Options.SyncInterval, JobLane.Commit, () =>
        {
            // Cleared before the sync. A write that is logged during it is not covered, and must schedule the next one.
            lock (context.Gate)
                _syncsLater = false;
            Sync();
        });
    }

    /// <summary>Waits until a write is visible, running a sync if none is in progress. Called outside the gate.</summary>
    private void AwaitVisible(SequenceNumber sequence)
    {
        // The author of this or an earlier batch is busy or has failed. No round inserts its part, so the loop would never end.
        if (_insertions.CompleteThrough < sequence.Value)
            FinishInsertions(sequence);
        while (Volatile.Read(ref _visible) < sequence.Value)
        {
            lock (context.Gate)
            {
                if (_visible >= sequence.Value)
                    return;

                // The sync that covered this write has failed. No later one may acknowledge it.
                context.Health.ThrowIfFailed();
                if (!Syncing)
                {
                    RunRound(olderOnly: false);
                    continue;
                }

                _writers.Join(sequence);
            }

            _writers.Await();
        }
    }

    /// <summary>Runs one sync for everything logged so far. REQUIRES: the gate is held; it is released during the sync.</summary>
    private void RunRound(bool olderOnly)
    {
        // The kernel reports a lost page to only one of two concurrent syncs, and the other would acknowledge its writes.
        context.Health.Check(!Syncing, "One sync runs at a time.");

        // Read before the gate is released. A write that is logged during the sync may not be covered by it.
        SequenceNumber upTo = _last;
        SegmentWriter[] segments = log.ToSync(olderOnly);
        Syncing = true;
        Exception? failure = null;
        Monitor.Exit(context.Gate);
        try
        {
            foreach (SegmentWriter segment in segments)
                segment.Sync();
        }
        catch (StorageIOException e)
        {
            failure = e;
        }
        finally
        {
            Monitor.Enter(context.Gate);
            Syncing = false;
        }

        context.Counters.LogSyncs += segments.Length;
        if (failure is not null)
        {
            context.Health.Fail("the commit log could not be synced", failure);

            // The kernel has marked the lost pages as written. Without the marker, the next start would read them from the page
            // cache, and take them for durable.
            context.NoteUnsynced();
        }

        try
        {
            if (context.Health.Failure is null)
                RoundDone(segments, olderOnly ? _durable : upTo);
        }
        finally
        {
            // Whatever the outcome, this wakes the threads that wait for the end of the sync, and schedules the due callbacks.
            NotifyWaitersIfFailed();
            CallWriters();
        }
    }

    /// <summary>Wakes the writers that are due. REQUIRES: the gate is held; it is released meanwhile.</summary>
    private void CallWriters()
    {
        if (_writers.IsEmpty)
            return;
        List<WaitingWriters.Waiter> due = _writers.TakeDue(_visible, all: context.Health.Failure is not null);
        Monitor.Exit(context.Gate);
        try
        {
            _writers.Call(due);
        }
        finally
        {
            Monitor.Enter(context.Gate);
            _writers.Recycle(due);
        }
    }

    private void RoundDone(SegmentWriter[] segments, SequenceNumber upTo)
    {
        log.Synced(segments);
        context.Health.Check(upTo <= _last, "Only logged writes become durable.");
        _durable = upTo > _durable ? upTo : _durable;
        Volatile.Write(ref _synced, _durable.Value);

        // Writes were logged during the sync. If none of them requested one, no further round may follow, so they are shown now.
        // Otherwise they wait for the next round.
        SequenceNumber safe = _mustSync <= _durable ? _last : _durable;
        Publish(safe.Value);
        _completions.Reached(_visible);
    }

    /// <summary>Schedules the background job that syncs the log and invokes callbacks. REQUIRES: the gate is held.</summary>
    private void QueueJob()
    {
        context.CheckGate();
        if (_jobQueued)
            return;
        _jobQueued = true;
        context.Scheduler.Enqueue(JobLane.Commit, _job ??= context.Health.Guard(CommitJob));
    }

    private void CommitJob()
    {
        bool waits, sync;
        SequenceNumber last;
        lock (context.Gate)
        {
            // Cleared before the work. A write that is submitted from now on may not be covered, and must queue another job.
            _jobQueued = false;
            _completions.Reached(_visible);
            waits = _completions.AnyWaiting;
            sync = _mustSync > _durable;
            last = _last;
        }

        _completions.CallDue();
        if (!waits)
            return;
        if (sync)
            Sync();
        else
            FinishInsertions(last);
        NotifyWaitersIfFailed(); // If the store failed outside a sync, nothing else notifies these waiters.
        _completions.CallDue();
    }
}
