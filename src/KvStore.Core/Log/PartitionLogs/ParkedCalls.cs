using KvStore.Core.Calls;

namespace KvStore.Core.PartitionLogs;

/// <summary>The calls that wait for reserved keys, in order of arrival. Owned by a <see cref="CallQueue"/>.</summary>
internal sealed class ParkedCalls(LogOutput output)
{
    public const int MaxCalls = 4096;

    /// <summary>A reservation can also end at another leader, or with its bucket.</summary>
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromMilliseconds(250);

    private readonly List<LogCall> _calls = [];
    private TimeSpan _firstDeadline = TimeSpan.MaxValue;
    private TimeSpan? _lookAt;

    public int Count => _calls.Count;

    public TimeSpan? NextTick => _calls.Count == 0 ? null : Times.Earliest(_lookAt, _firstDeadline);

    public void Add(LogCall call)
    {
        if (_calls.Count == MaxCalls) Fail(call);
        else _calls.Add(call);
        if (call.Deadline < _firstDeadline) _firstDeadline = call.Deadline;
    }

    /// <summary>Fails the calls that are overdue. Returns whether the others should run again.</summary>
    public bool Advance(TimeSpan now)
    {
        _lookAt ??= now + LookAgainAfter;
        if (now < NextTick) return false;
        _calls.FindAll(call => call.Deadline <= now).ForEach(Fail);
        _calls.RemoveAll(call => call.Deadline <= now);
        return true;
    }

    public LogCall[] TakeAll()
    {
        LogCall[] calls = [.. _calls];
        _calls.Clear();
        _firstDeadline = TimeSpan.MaxValue;
        _lookAt = null;
        return calls;
    }

    private void Fail(LogCall call) => output.Reply(call, call.Failure(CommandFailure.Contention));
}
