using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// A leader's calls: those of the batch in flight, those that wait, and those that are parked at reserved keys. Owned by a
/// <see cref="LogLeader"/>.
/// <para>Invariants: (1) each call gets exactly one reply or is relayed; (2) a batch runs the calls that end reservations first,
/// and then the parked ones, so that no later call takes their keys.</para>
/// </summary>
internal sealed class CallQueue(LogOutput output)
{
    private readonly List<LogCall> _waiting = [];
    private readonly List<LogCall> _running = [];
    private readonly ParkedCalls _parked = new(output);
    private TimeSpan _firstDeadline = TimeSpan.MaxValue;
    private int _unparked;

    /// <summary>The calls that wait. Only this queue changes the list.</summary>
    public List<LogCall> Waiting => _waiting;

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>Whether calls of other members wait, and none that a client has sent to this one.</summary>
    public bool AreRelayed =>
        _waiting.Exists(call => call.Origin == CallOrigin.Member) && !_waiting.Exists(call => call.Origin == CallOrigin.Client);

    /// <summary>A time at or before the earliest deadline; null without calls.</summary>
    public TimeSpan? NextTick => _parked.Count == 0 ? FirstDeadline : Times.Earliest(FirstDeadline, _parked.NextTick);

    private TimeSpan? FirstDeadline =>
        _waiting.Count + _running.Count > 0 && _firstDeadline < TimeSpan.MaxValue ? _firstDeadline : null;

    public void Add(LogCall call)
    {
        if (FirstDeadline is null || call.Deadline < _firstDeadline) _firstDeadline = call.Deadline;
        call.IsAnswered = false;
        _waiting.Add(call);
    }

    /// <summary>Moves the first waiting calls into the batch, and returns them.</summary>
    public List<LogCall> BeginBatch(int maxCalls)
    {
        Invariant.Check(_running.Count == 0, "one batch runs at a time");
        if (_waiting.Exists(static call => call.Function.Role != ReservationRole.Waits))
        {
            Unpark();
            var settling = _waiting.FindAll(Settles);
            _waiting.RemoveAll(Settles);
            _waiting.InsertRange(0, settling);
        }
        // Calls that may only be parked again must not keep out the others, on which their release may depend.
        maxCalls += _unparked;
        _unparked = 0;
        var count = Math.Min(maxCalls, _waiting.Count);
        for (var i = 0; i < count; i++) _running.Add(_waiting[i]);
        _waiting.RemoveRange(0, count);
        return _running;

        static bool Settles(LogCall call) => call.Function.Role == ReservationRole.Settles;
    }

    public void AdvanceParked(TimeSpan now)
    {
        if (_parked.Count > 0 && _parked.Advance(now)) Unpark();
    }

    /// <summary>Puts the calls of the batch, except its first ones, back at the front of the queue.</summary>
    public void Requeue(int except = 0)
    {
        if (except == _running.Count) return;
        _waiting.InsertRange(0, _running.Skip(except).Where(call => !call.IsAnswered));
        _running.RemoveRange(except, _running.Count - except);
    }

    /// <summary>Whether a call of the batch has been told that it was not done. The batch must then not be proposed.</summary>
    public bool HasAnswered() => _running.Exists(call => call.IsAnswered);

    public void OnProposed(List<LogResult> results)
    {
        for (var i = 0; i < results.Count; i++)
        {
            Invariant.Check(!_running[i].IsAnswered, "a call that has failed is not proposed");
            var identity = _running[i].Identity;
            if (results[i].Version > 0)
                _running[i].Identity = identity with
                {
                    ProposedVersion = Math.Min(identity.ProposedVersion ?? ulong.MaxValue, results[i].Version),
                };
        }
    }

    public void EndBatch(List<LogResult> results)
    {
        Invariant.Check(results.Count == _running.Count, "each call of a batch has one result");
        for (var i = 0; i < results.Count; i++)
        {
            var call = _running[i];
            var result = results[i];
            if (call.IsAnswered) continue;
            call.ContinueAfter(result);
            if (result.Answer is LogAnswer.KeyReserved) _parked.Add(call);
            else output.Reply(call, result.Status == RequestResult.NotDone ? call.Failure(result.Failure) : result);
        }
        _running.Clear();
    }

    public void FailBatch(CommandFailure reason)
    {
        foreach (var call in _running.Where(call => !call.IsAnswered)) output.Reply(call, call.Failure(reason));
        _running.Clear();
    }

    public void FailWaiting(CommandFailure reason)
    {
        Unpark();
        foreach (var call in _waiting) output.Reply(call, call.Failure(reason));
        _waiting.Clear();
    }

    /// <summary>Fails the waiting calls, except the reads that others have requested.</summary>
    public void FailChanges(CommandFailure reason)
    {
        foreach (var call in _waiting.Where(MayChange)) output.Reply(call, call.Failure(reason));
        _waiting.RemoveAll(MayChange);

        static bool MayChange(LogCall call) => !call.Function.IsRead || call.Tag is null;
    }

    /// <summary>Fails the waiting changes, except the log's own.</summary>
    public void FailRequested(CommandFailure reason)
    {
        Unpark();
        foreach (var call in _waiting.Where(IsRequested)) output.Reply(call, call.Failure(reason));
        _waiting.RemoveAll(IsRequested);

        static bool IsRequested(LogCall call) => call.Tag is not null && !call.Function.IsRead;
    }

    public void RelayWaiting(NodeId to, bool includeRelayed)
    {
        Unpark();
        foreach (var call in _waiting.Where(IsChosen)) output.Effects.Add(new LogEffect.Relay(call, to));
        _waiting.RemoveAll(IsChosen);

        bool IsChosen(LogCall call) => call.Origin == CallOrigin.Client || (includeRelayed && call.Origin == CallOrigin.Member);
    }

    public void FailOverdue(TimeSpan now, CommandFailure reason)
    {
        if (now < _firstDeadline) return;
        _firstDeadline = TimeSpan.MaxValue;
        foreach (var call in _running.Concat(_waiting).Where(call => !call.IsAnswered))
        {
            call.IsAnswered = call.Deadline <= now;
            if (call.IsAnswered) output.Reply(call, call.Failure(reason));
            else if (call.Deadline < _firstDeadline) _firstDeadline = call.Deadline;
        }
        _waiting.RemoveAll(call => call.IsAnswered);
    }

    /// <summary>Puts the parked calls at the front of the queue.</summary>
    public void Unpark()
    {
        var calls = _parked.TakeAll();
        foreach (var call in calls)
        {
            if (call.Deadline < _firstDeadline) _firstDeadline = call.Deadline;
        }
        _waiting.InsertRange(0, calls);
        _unparked += calls.Length;
    }
}
