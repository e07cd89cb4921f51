using KvStore.Core.Causality;
using KvStore.Core.Changes;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;

namespace KvStore.Core.PartitionLogs;

/// <summary>What the functions of one batch read and change. Each sees the result of the previous one. Not thread-safe.</summary>
internal sealed class BatchContext(RowDraft rows, in LogView view, LogAgenda agenda, LogOptions options)
{
    private readonly ulong _seed = view.Random;
    private StrongKeySet? _keys;
    private Outbox? _outbox;
    private ulong _randomCount;
    private long _charged;
    private long? _rewindFloor;

    /// <summary>The rows. The records of <see cref="Keys"/> are written to them by <see cref="Flush"/>.</summary>
    public RowDraft Rows => rows;

    /// <summary>The ring of the leader's ballot. No majority has a newer one when the batch is chosen or confirmed.</summary>
    public Ring Ring { get; } = view.Ring;

    public PartitionId Partition { get; } = view.Partition;

    /// <summary>The time, which is the same for the whole batch.</summary>
    public ReplicaTime Time { get; } = view.Time;

    public LogOptions Options => options;

    /// <summary>The last slot whose batch the leader has deleted, and the last that it has applied.</summary>
    public (ulong Trimmed, ulong Applied) Slots { get; init; }

    public LogAgenda Agenda { get; set; } = agenda;

    /// <summary>
    /// Whether the batch must be chosen even if it changes nothing. That rules out every earlier proposal for its slot.
    /// </summary>
    public bool ClosesSlot { get; set; }

    /// <summary>Whether the batch has ended a lock of a table's item, for which parked calls may wait.</summary>
    public bool HasUnlockedItems { get; set; }

    /// <summary>The strong keys that the batch has read. A key that many calls change is decoded and encoded once.</summary>
    public StrongKeySet Keys => _keys ??= new StrongKeySet(this);

    public Outbox Outbox => _outbox ??= new Outbox(this);

    /// <summary>What <see cref="LogOptions.Extension"/> has read in this batch.</summary>
    public IBatchCache? Cache { get; set; }

    /// <summary>The approximate size of the batch's changes and replies.</summary>
    public long Bytes => rows.Bytes + _charged;

    /// <summary>The size of the records that it has loaded. They stay in memory until the batch ends.</summary>
    public long BytesRead { get; set; }

    public bool HasReadEnough => BytesRead >= options.BatchReadBytes;

    /// <summary>The earliest time for work that is not urgent.</summary>
    public long NextRegularSweep => Time.ScheduleTime + (long)options.SweepInterval.TotalMilliseconds;

    /// <summary>
    /// The time at which the log resumed after the last rewind, in microseconds since 1970; 0 if there was none. No counter grows
    /// that fast, so numbers above it were never given out by a lost batch.
    /// </summary>
    public long RewindFloor
    {
        get => _rewindFloor ??= Ring.HasLogFloors && rows.TryGet(RowKeys.RewindFloor, out var stored)
            ? (long)RowKeys.ReadNumber(stored.ToArray(), 0)
            : 0;
        set => _rewindFloor = value;
    }

    /// <summary>What the leader logs for the operator once the batch is chosen; null if there is nothing.</summary>
    public List<string>? Warnings { get; private set; }

    /// <summary>The entries for the change lists; null if there are none.</summary>
    public List<ListedChange>? Changes { get; private set; }

    public void List(BucketName bucket, ChangeEntry entry) => (Changes ??= []).Add(new ListedChange(bucket, entry.Encode()));

    public void Warn(string message) => (Warnings ??= []).Add(message);

    public ulong NextRandom() => Mix64.Fold(_seed, ++_randomCount);

    /// <summary>Counts bytes that are not in <see cref="Rows"/> yet, or never will be, toward the size of the batch.</summary>
    public void Charge(long bytes) => _charged += bytes;

    /// <summary>Schedules a sweep for a time, but no sooner than the sweep interval from now.</summary>
    public void SweepBy(long time) => SweepAt(Math.Max(time, NextRegularSweep));

    /// <summary>Schedules a sweep for a <see cref="ReplicaTime.ScheduleTime"/>, unless an earlier one is scheduled.</summary>
    public void SweepAt(long time)
    {
        if (Agenda.DueAt == 0 || time < Agenda.DueAt) Agenda = Agenda with { DueAt = time };
    }

    /// <summary>Writes the changed strong keys, the <see cref="Cache"/> and the totals of the outbox to the rows.</summary>
    public void Flush()
    {
        _keys?.Flush();
        Cache?.Flush();
        _keys = null;
        Cache = null;
        _outbox?.Flush();
    }
}
