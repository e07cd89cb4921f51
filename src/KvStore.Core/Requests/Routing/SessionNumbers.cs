namespace KvStore.Core.Routing;

/// <summary>
/// Assigns sequence numbers to one session's commands, and tracks the number up to which all have finished, so that their cached
/// replies can be dropped. Thread-safe.
/// </summary>
internal sealed class SessionNumbers
{
    private readonly Lock _gate = new();
    private readonly Queue<ulong> _begun = new();
    private readonly HashSet<ulong> _ended = [];
    private ulong _last;
    private ulong _settled;

    /// <summary>Every command up to this one has ended.</summary>
    public ulong Settled => Volatile.Read(ref _settled);

    public ulong Begin()
    {
        lock (_gate)
        {
            _begun.Enqueue(++_last);
            return _last;
        }
    }

    /// <summary>Marks a command as finished. It will not be retried.</summary>
    public void End(ulong number)
    {
        lock (_gate)
        {
            if (_begun.Peek() != number)
            {
                _ended.Add(number);
                return;
            }
            do Volatile.Write(ref _settled, _begun.Dequeue());
            while (_begun.TryPeek(out var next) && _ended.Remove(next));
        }
    }
}
