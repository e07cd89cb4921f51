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
/// 3. After one failed append or sync, no further write is acknowledged (<see cref="StoreHealth"/>).</para>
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
        if (admission.Delay(key.Length + value.Length, options) is { Status: not WriteStatus.Done } held)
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
        if (admission.Delay(batch.Bytes, options) is { Status: not WriteStatus.Done } held)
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
        if (admission.Delay(batch.Bytes, options) is { Status: not WriteStatus.Done } held)
            return held;
        WriteResult result;
        lock (context.Gate)
        {
            result = LogBatch(batch, options);
            if (!result.IsDone)
                return result;
            isComplete = mayComplete && _visible >= result.Sequence.Value && _completions.IsIdle;
            if (isComplete)
                return result;
            _completions.Add(result.Sequence, callback);
            if (_jobQueued)
                return result;
            _jobQueued = true;
        }

        // Outside the gate, on which the woken thread would otherwise spin.
        context.Scheduler.Enqueue(JobLane.Commit, _job ??= CommitJob);
        return result;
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
            while (Syncing)
                context.Scheduler.Wait(context.Gate, Timeout.InfiniteTimeSpan);
            last = _last;
            if (context.Health.Failure is null && !context.Closing
                && (olderOnly ? log.OlderNeedSync : _durable < _last || log.OlderNeedSync))
                RunRound(olderOnly);
        }

        FinishInsertions(last);
    }

    /// <summary>Closes the log cleanly and makes all of it durable. No write may be in progress or follow.</summary>
    internal void Close()
    {
        FinishInsertions(SequenceNumber.Max);
        lock (context.Gate)
        {
            while (Syncing)
                context.Scheduler.Wait(context.Gate, Timeout.InfiniteTimeSpan);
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
        StoreFailedException failure = context.Health.Fail("the commit log could not be written", e);
        NotifyWaitersIfFailed();
        throw failure;
    }

    private void Logged(SequenceNumber sequence, int bytes, in WriteOptions options)
    {
        context.Counters.Writes += (long)(sequence.Value - _last.Value);
        context.Counters.WrittenBytes += bytes;
        _last = sequence;
        if ((options.Durability ?? context.Options.Durability) == Durability.Group)
            _mustSync = sequence;
        else if (!_syncsLater && context.Options.Durability == Durability.Interval)
            SyncLater();
        if (_mustSync <= _durable)
            Publish(sequence.Value);
    }

    /// <summary>Shows reads the writes that are both safe and inserted. REQUIRES: the gate is held.</summary>
    private void Publish(ulong safe)
    {
        _safe = Math.Max(_safe, safe);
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
        _syncsLater = true;
        context.Scheduler.After(context.Options.SyncInterval, JobLane.Commit, () =>
        {
            lock (context.Gate)
                _syncsLater = false;
            Sync();
        });
    }

    /// <summary>Waits until a write is visible, running a sync if none is in progress. Called outside the gate.</summary>
    private void AwaitVisible(SequenceNumber sequence)
    {
        if (_insertions.CompleteThrough < sequence.Value)
            FinishInsertions(sequence);
        while (Volatile.Read(ref _visible) < sequence.Value)
        {
            lock (context.Gate)
            {
                if (_visible >= sequence.Value)
                    return;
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
        Syncing = true;
        SequenceNumber upTo = _last;
        SegmentWriter[] segments = log.ToSync(olderOnly);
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
            context.NoteUnsynced();
        }

        if (context.Health.Failure is null)
            RoundDone(segments, olderOnly ? _durable : upTo);
        NotifyWaitersIfFailed();
        if (_completions.AnyWaiting)
            QueueJob();
        CallWriters();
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
        _durable = upTo > _durable ? upTo : _durable;
        Volatile.Write(ref _synced, _durable.Value);
        Publish((_mustSync <= _durable ? _last : _durable).Value);
        _completions.Reached(_visible);
    }

    /// <summary>Schedules the background job that syncs the log and invokes callbacks. REQUIRES: the gate is held.</summary>
    private void QueueJob()
    {
        if (_jobQueued)
            return;
        _jobQueued = true;
        context.Scheduler.Enqueue(JobLane.Commit, _job ??= CommitJob);
    }

    private void CommitJob()
    {
        bool waits, sync;
        SequenceNumber last;
        lock (context.Gate)
        {
            _jobQueued = false;
            _completions.Reached(_visible);
            (waits, sync, last) = (_completions.AnyWaiting, _mustSync > _durable, _last);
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
