using KvStore.Core.PartitionLogs;
using KvStore.Core.Strong;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Holds the calls of one log that are <see cref="Postponed"/>, and submits them again. Owned by a <see cref="LogDriver"/>.
/// </summary>
/// <param name="timers">The log's timers. Its driver passes <see cref="Retry"/> to this object.</param>
/// <param name="submit">Gives a call to the log, which fails it if it is overdue.</param>
internal sealed class PostponedCalls(PartitionTimers timers, Action<LogCall> submit)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly List<LogCall> _calls = [];

    public void Add(LogCall call)
    {
        if (_calls.Count == 0) timers.Start(nameof(Retry), new Retry(), RetryAfter);
        _calls.Add(call);
    }

    public void OnRetry() => TakeAll().ForEach(submit);

    public List<LogCall> TakeAll()
    {
        List<LogCall> calls = [.. _calls];
        _calls.Clear();
        return calls;
    }

    public sealed class Retry : ILocalMessage;
}
