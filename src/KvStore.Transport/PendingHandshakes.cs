namespace KvStore.Transport;

/// <summary>
/// The bounded set of inbound connections that have not identified themselves. When it is full, a new connection evicts the
/// oldest, so that silent connections cannot lock out cluster members. Thread-safe.
/// </summary>
internal sealed class PendingHandshakes(int most)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<IDisposable> _waiting = [];

    public int Count
    {
        get
        {
            lock (_gate) return _waiting.Count;
        }
    }

    /// <returns>The handle to pass to <c>Remove</c>.</returns>
    public LinkedListNode<IDisposable> Add(IDisposable caller)
    {
        IDisposable? longest = null;
        LinkedListNode<IDisposable> place;
        lock (_gate)
        {
            if (_waiting.Count >= most)
            {
                longest = _waiting.First!.Value;
                _waiting.RemoveFirst();
            }
            place = _waiting.AddLast(caller);
        }
        longest?.Dispose();
        return place;
    }

    public void Remove(LinkedListNode<IDisposable> place)
    {
        lock (_gate)
            if (place.List is not null) _waiting.Remove(place);
    }
}
