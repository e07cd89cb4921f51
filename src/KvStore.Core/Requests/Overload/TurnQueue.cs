namespace KvStore.Core.Overload;

/// <summary>
/// Gives turns to the connections and requests that wait for admission. Owned by the node's admission gate; not thread-safe.
/// <para>Invariants: (1) turns follow the order of arrival, and none follows a waiter's deadline; (2) single requests overtake
/// the queue only on credit that its turns earn, so neither starves the other; (3) turns shrink as the queue grows, so that a
/// round stays short.</para>
/// </summary>
/// <typeparam name="T">The driver's state for a waiter.</typeparam>
internal sealed class TurnQueue<T>
{
    /// <summary>The most requests in a turn, and the most that overtake the queue between two turns.</summary>
    public const int MaxTurn = 64;

    private readonly Queue<(T Waiter, int Least, int Most, TimeSpan Deadline)> _waiting = new();
    private int _credit = MaxTurn;

    public int Count => _waiting.Count;

    /// <summary>The slots of the turns that have been given, and whose requests are not counted as load yet.</summary>
    public int Promised { get; private set; }

    /// <summary>Adds a waiter that will start between <paramref name="least"/> and <paramref name="most"/> requests.</summary>
    public void Add(T waiter, int least, int most, TimeSpan deadline) => _waiting.Enqueue((waiter, least, most, deadline));

    public bool TryOvertake()
    {
        if (_credit == 0) return false;
        _credit--;
        return true;
    }

    public void OnTurnTaken(int slots) => Promised -= slots;

    /// <summary>Gives turns while there is room, each with its share of a round. A turn of no slots is a refusal.</summary>
    public void Serve(int load, int limit, int round, TimeSpan now, List<(T Waiter, int Slots)> turns)
    {
        while (load + Promised < limit)
        {
            if (!_waiting.TryDequeue(out var next))
            {
                _credit = MaxTurn;
                return;
            }
            var share = Math.Min(MaxTurn, round / (_waiting.Count + 1));
            var slots = next.Deadline <= now ? 0 : Math.Clamp(share, next.Least, next.Most);
            if (slots > 0) _credit = Math.Min(MaxTurn, _credit + slots - next.Least + 1);
            Promised += slots;
            turns.Add((next.Waiter, slots));
        }
    }

    /// <summary>Refuses the waiters whose deadlines have passed.</summary>
    public void Expire(TimeSpan now, List<(T Waiter, int Slots)> turns)
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            var next = _waiting.Dequeue();
            if (next.Deadline <= now) turns.Add((next.Waiter, 0));
            else _waiting.Enqueue(next);
        }
    }
}
