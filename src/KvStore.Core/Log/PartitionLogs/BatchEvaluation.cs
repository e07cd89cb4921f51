using KvStore.Core.Calls;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Runs waiting calls in order, and produces their results and one batch. It shares no mutable state with the log, so the driver
/// may run it on another thread, and may run it again after a <see cref="RowsUnavailableException"/>.
/// </summary>
internal sealed class BatchEvaluation
{
    private readonly (IRowFunction Function, CallIdentity Identity)[] _calls;
    private readonly IReadOnlyList<RowWrite>[] _unstored;
    private readonly LogView _view;
    private readonly LogState _state;
    private readonly LogOptions _options;

    /// <param name="calls">The calls.</param>
    /// <param name="member">The leader's own member.</param>
    /// <param name="view">The current view.</param>
    /// <param name="seal">The seal of the new batch.</param>
    /// <param name="options">The limits.</param>
    public BatchEvaluation(List<LogCall> calls, LogMember member, in LogView view, ulong seal, LogOptions options)
    {
        _calls = new (IRowFunction, CallIdentity)[calls.Count];
        Results = new List<LogResult>(calls.Count);
        for (var i = 0; i < calls.Count; i++)
        {
            _calls[i] = (calls[i].Function, calls[i].Identity);
            Scans |= calls[i].Function is { Scans: true, Evaluation: Evaluation.InBatch };
            MayRunLong |= calls[i].Function.MayRunLong;
        }
        _unstored = member.UnstoredRows();
        _state = member.State;
        RowsVersion = member.RowsVersion;
        Scans |= LogResumption.IsDue(view.Ring, _state.Agenda);
        _view = view;
        Seal = seal;
        _options = options;
    }

    /// <summary>Whether it is certain to need a reader that may block.</summary>
    public bool Scans { get; }

    public bool MayRunLong { get; }

    /// <summary>The <see cref="LogMember.RowsVersion"/> for which the results are valid.</summary>
    public long RowsVersion { get; }

    public ulong Seal { get; }

    /// <summary>Whether it produces a batch even if no call changes anything.</summary>
    public bool NeedsBatch { get; init; }

    /// <summary>Whether no batch could be chosen. It then skips the log's own work, and fails calls that need a batch.</summary>
    public bool IsReadOnly { get; init; }

    public Ballot Leader { get; init; }

    public OutboxPickup Pickup { get; init; } = OutboxPickup.Initial;

    /// <summary>The result of <see cref="Pickup"/>.</summary>
    public OutboxPickup.Result? PickedUp { get; private set; }

    /// <summary>The results of the first calls. The other calls did not fit into the batch.</summary>
    public List<LogResult> Results { get; }

    /// <inheritdoc cref="BatchContext.Warnings"/>
    public List<string>? Warnings { get; private set; }

    /// <inheritdoc cref="BatchContext.HasUnlockedItems"/>
    public bool HasUnlockedItems { get; private set; }

    /// <summary>The batch to propose; null if nothing has changed.</summary>
    public LogBatch? Batch { get; private set; }

    /// <param name="stored">The rows on disk. They may or may not contain the changes that were unstored at the start.</param>
    /// <exception cref="RowsUnavailableException">The rows could not be read.</exception>
    public void Run(IRowReader stored)
    {
        var rows = AppliedRows.Of(stored, _unstored);
        // The pages that a change of a large object rewrites are known only at the end.
        for (Run(rows, _calls.Length); Batch?.Encoded.Length > LogBatch.MaxBytes; Run(rows, Results.Count / 2))
        {
            if (Results.Count > 1) continue;
            Results[0] = LogResult.NotDone(CommandFailure.OverBudget);
            Batch = null;
            PickedUp = null;
            return;
        }
    }

    private void Run(IRowReader rows, int maxCalls)
    {
        Results.Clear();
        Batch = null;
        var context = new BatchContext(new RowDraft(rows), _view, _state.Agenda, _options)
        {
            ClosesSlot = NeedsBatch,
            Slots = (_state.Trimmed.Slot, _state.Applied.Slot),
        };
        if (!IsReadOnly && LogResumption.IsDue(_view.Ring, _state.Agenda)) LogResumption.Run(context, _state.Agenda);
        foreach (var (function, identity) in _calls.AsSpan(0, maxCalls))
        {
            Results.Add(function.Evaluation == Evaluation.InBatch ? function.Run(context, identity) : DetachedRead.Admitted);
            // An earlier attempt may be in an open slot that this leader has not seen, and must not contradict this result.
            context.ClosesSlot |= identity.MayHaveRun && !function.IsRead;
            if (context.Bytes >= _options.BatchBytes || context.HasReadEnough) break;
        }
        context.Flush();
        Warnings = context.Warnings;
        HasUnlockedItems = context.HasUnlockedItems;
        if (IsReadOnly)
        {
            if (context.Rows.IsEmpty && !context.ClosesSlot) return;
            for (var i = 0; i < Results.Count; i++) Results[i] = LogResult.NotDone(CommandFailure.TooFewPrimaries);
            return;
        }
        PickedUp = Pickup.Run(context);
        // A salvaged log only assumes that it has entries.
        if (PickedUp is { Newest.Count: 0 }) context.Agenda = context.Agenda with { HasOutbox = false };
        var agenda = context.Agenda;
        var wall = _view.Time.WallMilliseconds;
        var isVerified = agenda.VerifyAt != 0 && agenda.VerifyAt <= wall;
        if (context.Rows.IsEmpty && agenda == _state.Agenda && !isVerified && !context.ClosesSlot) return;
        Batch = LogBatch.Of(
            ChangeNote.AppendTo(context.Rows.ToWrites(), context.Changes),
            agenda with
            {
                Epoch = _view.Ring.Epoch,
                Seal = Seal,
                SweptAt = _state.Applied.Slot == 0 ? _view.Ring.Epoch : agenda.SweptAt,
                VerifyAt = agenda.VerifyAt == 0 || isVerified ? NextVerification(wall) : agenda.VerifyAt,
            },
            isVerified,
            _state.History.ContinuedBy(Leader, _state.Applied.Slot + 1));
    }

    /// <summary>Each partition has its own point in the interval, so that a node does not read all its rows at once.</summary>
    private long NextVerification(long wall)
    {
        var interval = (long)_options.VerifyInterval.TotalMilliseconds;
        var earliest = wall + interval / 2;
        var offset = interval * _view.Partition.Value / _view.Ring.PartitionCount;
        return earliest + (offset - earliest % interval + interval) % interval;
    }
}
