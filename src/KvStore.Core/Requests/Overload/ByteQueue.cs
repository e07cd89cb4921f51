namespace KvStore.Core.Overload;

/// <summary>
/// Admits large requests in order, up to the bytes that the cluster finishes promptly. <see cref="AdmissionLimit"/> counts only
/// requests, and the memory budget says nothing about speed. Owned by the node's admission gate; not thread-safe.
/// <para>Invariant: a request waits only while another is in flight.</para>
/// </summary>
/// <typeparam name="T">The driver's state for a waiter.</typeparam>
/// <param name="timeout">The request timeout.</param>
internal sealed class ByteQueue<T>(TimeSpan timeout)
{
    private const long Floor = 2 << 20, Ceiling = 64 << 20;

    /// <summary>The time that a large request should take.</summary>
    private readonly TimeSpan _aim = timeout / 10;
    private readonly Queue<(T Waiter, long Bytes, TimeSpan Deadline)> _waiting = new();
    private long _limit = Floor;
    private long _inFlight;

    public int Count => _waiting.Count;

    /// <summary>Returns null if the request must wait. The last one to be admitted may exceed the limit.</summary>
    public AdmittedBytes? TryAdmit(long bytes, TimeSpan now) => _inFlight < _limit ? Admit(bytes, now) : null;

    public void Add(T waiter, long bytes, TimeSpan deadline)
    {
        Invariant.Check(_inFlight >= _limit, "a request waits only while another is in flight");
        _waiting.Enqueue((waiter, bytes, deadline));
    }

    /// <summary>Adjusts the limit to the speed of a request that has ended, and admits the waiters that then fit.</summary>
    /// <param name="ended">The request.</param>
    /// <param name="isServed">False for a refusal or failure, which does not show that the cluster is fast.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="due">Receives the waiters, with null for those that are refused.</param>
    public void OnEnded(AdmittedBytes ended, bool isServed, TimeSpan now, List<(T Waiter, AdmittedBytes? Bytes)> due)
    {
        _inFlight -= ended.Bytes;
        Invariant.Check(_inFlight >= 0, "bytes are released once");
        var elapsed = now - ended.Since;
        var fitting = (long)(ended.TotalInFlight * (elapsed <= _aim / 2 ? 2 : _aim / elapsed));
        if (elapsed > _aim) _limit = Math.Clamp(fitting, Floor, _limit);
        else if (isServed) _limit = Math.Clamp(fitting, _limit, Ceiling);

        while (_inFlight < _limit && _waiting.Count > 0)
        {
            var next = _waiting.Dequeue();
            due.Add((next.Waiter, next.Deadline <= now ? null : Admit(next.Bytes, now)));
        }
    }

    /// <summary>Refuses the waiters whose deadlines have passed.</summary>
    public void Expire(TimeSpan now, List<(T Waiter, AdmittedBytes? Bytes)> due)
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            var next = _waiting.Dequeue();
            if (next.Deadline <= now) due.Add((next.Waiter, null));
            else _waiting.Enqueue(next);
        }
    }

    private AdmittedBytes Admit(long bytes, TimeSpan now)
    {
        _inFlight += bytes;
        return new AdmittedBytes(bytes, _inFlight, now);
    }
}

/// <summary>A large request in flight.</summary>
/// <param name="Bytes">Its size.</param>
/// <param name="TotalInFlight">The size of all large requests once it was admitted, with which it shares the cluster.</param>
/// <param name="Since">The time at which it was admitted.</param>
internal sealed record AdmittedBytes(long Bytes, long TotalInFlight, TimeSpan Since);
