using Akka.Actor;

namespace KvStore.Node.Memory;

/// <summary>
/// Charges the large requests and the unsent replies of one .NET client to the node's memory. The connection's reader charges
/// requests; any thread may reply.
/// </summary>
/// <param name="memory">The connection's share.</param>
/// <param name="scheduler">The node's timers.</param>
/// <param name="disconnect">Ends the connection of a client that has stalled, and holds memory that others need.</param>
internal sealed class ClientMemory(RequestMemory.Share memory, IActionScheduler scheduler, Action disconnect)
{
    /// <summary>The node's memory has one lock, so unsent replies are charged in steps of this size.</summary>
    private const int Step = 4 * RequestMemory.SmallBytes;

    /// <summary>A request whose actor has failed gets no reply. It is released after the longest request timeout.</summary>
    private static readonly TimeSpan AnsweredWithin = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long _unsent, _charged, _progress;
    private bool _hasGrown, _isWatching, _isClosed;

    /// <summary>
    /// Waits before a read from the socket: for the memory of a large request, or until the node has room again.
    /// </summary>
    /// <param name="arriving">The size of a large request that is incomplete; otherwise 0.</param>
    public ValueTask WaitForRoom(int arriving)
    {
        if (arriving == 0) return Interlocked.Exchange(ref _hasGrown, false) ? WaitForAnother() : default;
        Interlocked.Increment(ref _progress);
        return memory.Input > 0 ? default : WaitForInput(arriving);
    }

    /// <summary>Ends the charge of a frame that was arriving, whether or not it was a valid request.</summary>
    public void OnFrameHandled()
    {
        if (memory.Input > 0) memory.Change(-memory.EndInput());
    }

    /// <summary>Charges a request that has arrived. Returns null for a small one.</summary>
    public RequestCharge? Charge(int bytes)
    {
        if (bytes <= RequestMemory.SmallBytes) return null;
        var charge = new RequestCharge(memory, RequestMemory.CopiesOfWrite * bytes);
        memory.Change((RequestMemory.CopiesOfWrite * bytes) - memory.EndInput());
        Volatile.Write(ref _hasGrown, true);
        charge.Timer = scheduler.ScheduleOnceCancelable(AnsweredWithin, charge.Release);
        return charge;
    }

    /// <summary>Charges a reply until <see cref="OnSent"/>. Returns false if it does not fit and may be withheld.</summary>
    public bool TryQueue(int bytes, bool mayWithhold)
    {
        if (Interlocked.Add(ref _unsent, bytes) - Volatile.Read(ref _charged) < Step) return true;
        lock (_lock)
        {
            var missing = Volatile.Read(ref _unsent) - _charged;
            if (missing <= 0 || _isClosed) return true;
            Volatile.Write(ref _hasGrown, true);
            if (!memory.TryTake(missing, mayOverdraw: _charged < memory.Node.Limit))
            {
                if (mayWithhold)
                {
                    Interlocked.Add(ref _unsent, -bytes);
                    return false;
                }
                memory.Change(missing);
            }
            _charged += missing;
            memory.Node.ChangeUnsent(missing);
        }
        Watch();
        return true;
    }

    public void OnSent(int bytes)
    {
        lock (_lock)
        {
            var unsent = Interlocked.Add(ref _unsent, -Math.Min(bytes, Volatile.Read(ref _unsent)));
            if (_charged == 0) return;
            Interlocked.Increment(ref _progress);
            if (_charged <= unsent) return;
            memory.Change(unsent - _charged);
            memory.Node.ChangeUnsent(unsent - _charged);
            _charged = unsent;
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            memory.Node.ChangeUnsent(-_charged);
            _charged = 0;
            _isClosed = true;
        }
        memory.Dispose();
    }

    private async ValueTask WaitForAnother()
    {
        await memory.Take(Step, input: 0, CancellationToken.None);
        memory.Change(-Step);
    }

    private async ValueTask WaitForInput(long bytes)
    {
        await memory.Take(0, RequestMemory.CopiesOfWrite * bytes, CancellationToken.None);
        Watch();
    }

    /// <summary>Checks the client's progress for as long as it owes a part of a request, or has replies to read.</summary>
    private void Watch()
    {
        if (Interlocked.Exchange(ref _isWatching, true)) return;
        var progress = Volatile.Read(ref _progress);
        memory.ForgetRefusals();
        scheduler.ScheduleOnce(RequestMemory.StallsWithin, () =>
        {
            Interlocked.Exchange(ref _isWatching, false);
            if (Volatile.Read(ref _isClosed) || memory.Input + Volatile.Read(ref _charged) == 0) return;
            if (progress != Volatile.Read(ref _progress) || !memory.HoldsUpOthers) Watch();
            else
            {
                disconnect();
                Close();
            }
        });
    }

    /// <summary>The memory of one large request. Only its first release has an effect.</summary>
    internal sealed class RequestCharge(RequestMemory.Share memory, int bytes)
    {
        private int _bytes = bytes;

        public ICancelable? Timer { get; set; }

        public void Release()
        {
            Timer?.Cancel();
            var held = Interlocked.Exchange(ref _bytes, 0);
            if (held > 0) memory.Change(-held);
        }
    }
}
