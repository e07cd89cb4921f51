using KvStore.Core;

namespace KvStore.Node.Memory;

/// <summary>
/// The memory that the requests of all clients of a node hold: their input, their parsed forms and their replies. Each
/// connection or HTTP request has a <see cref="Share"/>. Thread-safe.
/// <para>Invariants:
/// 1. Requests that are still arriving or are very large may fill half of the limit, and other large ones three quarters. The
///    rest is for small ones.
/// 2. A share that holds nothing may always take a small amount.
/// 3. One share at a time has the overdraft, with which it finishes a request that does not fit. It goes to the oldest request
///    that waits, so requests that have partly arrived never deadlock or starve.
/// 4. The overdraft does not count against other shares. Its holder begins no further request until it has repaid it.</para>
/// <para><c>RequestMemorySpec</c> checks the limits and the order of requests.</para>
/// </summary>
internal sealed class RequestMemory(long limit)
{
    /// <summary>The size of a small request. A connection has buffers of about this size anyway.</summary>
    public const int SmallBytes = 16 * 1024;

    /// <summary>
    /// A running write is charged this many times its size, for the copies in its command, its record and the messages to its
    /// replicas.
    /// </summary>
    public const int CopiesOfWrite = 4;

    /// <summary>A reply in transit is in memory twice: from two replicas, or encoded and decoded.</summary>
    public const int CopiesOfReply = 2;

    /// <summary>About what the node holds for any request.</summary>
    public const int MinRequestBytes = 4 * 1024;

    /// <summary>The upper bound of <see cref="FirstReplyBytes"/>.</summary>
    public const int MaxFirstReplyBytes = 1 << 20;

    /// <summary>The time for which a client may neither send nor read while others need its memory.</summary>
    public static readonly TimeSpan StallsWithin = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Lane _small = new(limit), _large = new(limit / 4 * 3), _bulk = new(limit / 2);
    private long _held, _overdraft, _lastOrder, _refusals, _unsent, _logBacklog;
    private Share? _overdrawn;

    public long Limit => limit;

    /// <summary>The most that one request may need, which is less than half of the heap.</summary>
    public long MaxRequestBytes { get; init; } = Math.Max(6 * limit, 72 << 20);

    /// <summary>The time for which a request that can be refused waits.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The stage for the states that replicas return to leaders and to .NET clients. Each stage has its own limit and overdraft,
    /// because a request holds the memory of the earlier ones while it needs that of the next. Null for no limit.
    /// </summary>
    public RequestMemory? Reads { get; private init; }

    /// <summary>The stage for the copies on which this node runs commands across partitions. Null to use this one.</summary>
    public RequestMemory? Copies { get; private init; }

    /// <summary>The stage for the commands that run here, for the clients of any node. Null for no limit.</summary>
    public RequestMemory? Commands { get; private init; }

    public LargeValues LargeValues { get; private init; } = new();

    /// <summary>The largest reply that needs no reservation. Admission limits how many of them are in flight.</summary>
    public int SmallReplyBytes => Volatile.Read(ref _held) - Volatile.Read(ref _overdraft) > limit
        ? MinRequestBytes
        : (int)Math.Clamp(limit / 1024, SmallBytes, MaxFirstReplyBytes);

    /// <summary>The largest reply to a client's first request. The fewer are in flight, the more each may have.</summary>
    public int FirstReplyBytes
    {
        get
        {
            var small = SmallReplyBytes;

            // While the limit is exceeded, even a few large replies must wait for their reservations.
            if (small <= MinRequestBytes) return small;
            if (InFlight is not { } inFlight) return small;
            return (int)Math.Clamp(limit / 2 / Math.Max(1, inFlight()), small, MaxFirstReplyBytes);
        }
    }

    /// <summary>The large batches that the logs hold, as leaders or followers. They can outlast their requests.</summary>
    public long LogBacklog => Volatile.Read(ref _logBacklog);

    /// <summary>The total of all stages.</summary>
    public long Held => Volatile.Read(ref _held) + (Copies?.Held ?? 0) + (Reads?.Held ?? 0) + (Commands?.Held ?? 0);

    /// <summary>The number of requests that are waiting.</summary>
    public int Waiting
    {
        get
        {
            lock (_lock) return WaiterCount;
        }
    }

    private Func<int>? InFlight { get; init; }

    private int WaiterCount => _small.Waiters.Count + _large.Waiters.Count + _bulk.Waiters.Count;

    /// <summary>Returns the memory of a node, with all stages.</summary>
    public static RequestMemory OfNode(long limit, Func<int>? inFlight = null, LargeValues? values = null) => new(limit)
    {
        Reads = new RequestMemory(limit), Commands = new RequestMemory(limit), InFlight = inFlight,
        Copies = new RequestMemory(limit), LargeValues = values ?? new LargeValues(),
    };

    public static RequestMemory Unlimited() => new(1L << 50);

    /// <summary>Counts the bytes that .NET clients, which reserve nothing for their replies, have yet to read.</summary>
    public void ChangeUnsent(long by) => Interlocked.Add(ref _unsent, by);

    public void ChangeLogBacklog(long by) => Interlocked.Add(ref _logBacklog, by);

    /// <summary>Whether a reply for which nothing is reserved may be produced.</summary>
    public bool AllowsUnreserved(long bytes)
    {
        if (bytes <= SmallBytes) return true;

        // A client keeps requesting large values, and reads none of them. Its replies would fill the heap.
        if (Volatile.Read(ref _unsent) <= limit) return true;

        // The refusal shows that such a client holds up others, for which it is disconnected.
        lock (_lock) _refusals++;
        return false;
    }

    /// <summary>Opens a share. Disposing of it releases all that it holds.</summary>
    public Share Open() => new(this);

    /// <summary>Returns the end of an error message about a request or reply beyond <see cref="MaxRequestBytes"/>.</summary>
    public string NeedsTooMuch(string outcome) =>
        $"needs more than the {MaxRequestBytes} bytes of memory that this node allows one request. {outcome}. "
        + "Divide the request, or raise kv-store.limits.memory-bytes.";

    private Lane LaneOf(long bytes, long input)
    {
        if (bytes + input <= SmallBytes) return _small;

        // Slow uploads hold their memory for as long as their clients like, and a huge request waits long for its turn. In one
        // lane with them, requests that could run and release their memory at once would wait too.
        if (input > SmallBytes || bytes > limit / 4) return _bulk;
        return _large;
    }

    /// <summary>The memory of one connection or request. Only one caller at a time may change its input.</summary>
    internal sealed class Share(RequestMemory all) : IDisposable
    {
        private long _held, _input, _order, _seenRefusals;
        private Waiter? _reader, _writer;
        private bool _isDisposed;

        public RequestMemory Node => all;

        public long Held => Volatile.Read(ref _held);

        /// <summary>The part of <see cref="Held"/> that is for a request that has not arrived completely.</summary>
        public long Input => Volatile.Read(ref _input);

        /// <summary>
        /// Whether it holds more than a small amount while another share waits, or has been refused since
        /// <see cref="ForgetRefusals"/>.
        /// </summary>
        public bool HoldsUpOthers
        {
            get
            {
                lock (all._lock)
                {
                    var holdsMuch = _held > 4 * SmallBytes || all._overdrawn == this;
                    if (!holdsMuch) return false;

                    // Some requests are refused instead of waiting. A stalled client could otherwise fail them forever.
                    if (_seenRefusals != all._refusals) return true;

                    // A slow client that delays only its own next request is not disconnected.
                    var ownWaiters = (_reader is null ? 0 : 1) + (_writer is null ? 0 : 1);
                    return all.WaiterCount > ownWaiters;
                }
            }
        }

        /// <summary>Adds bytes to a request that has begun, if it can do so without waiting.</summary>
        /// <param name="bytes">The bytes to add.</param>
        /// <param name="mayOverdraw">Whether it may use the overdraft.</param>
        public bool TryTake(long bytes, bool mayOverdraw = true)
        {
            lock (all._lock)
            {
                var claim = new Claim(bytes, Input: null, Continues: mayOverdraw, all.LaneOf(bytes, 0));
                if (!MayProceed(claim))
                {
                    // The refusal counts against the other shares, and not against this one.
                    all._refusals++;
                    _seenRefusals++;
                    if (!mayOverdraw) return false;

                    // Each overdraft may be several times the limit, so two could exhaust the heap.
                    if (all._overdrawn is not null) return false;
                    Overdraw();
                }
                Grant(claim);
                Resume();
                return true;
            }
        }

        /// <summary>Reserves bytes that may not all be needed, but only while memory is plentiful.</summary>
        public bool TryTakeAhead(long bytes)
        {
            lock (all._lock)
            {
                // A command that has arrived in parts must go through Take, or it would be charged beside its input.
                if (_input > 0) return false;

                // The holder's bytes count against no limit. A pipeline could add commands forever, and never repay them.
                if (all._overdrawn == this) return false;

                // This path does not queue, so it uses the lowest ceiling.
                if (all._held - all._overdraft + bytes > all._bulk.Ceiling) return false;
                Add(bytes);
                return true;
            }
        }

        /// <summary>Reserves bytes and sets <see cref="Input"/>, waiting for room if necessary.</summary>
        /// <param name="bytes">The bytes of a request that is about to run.</param>
        /// <param name="input">The bytes of the requests that are still incomplete after it.</param>
        /// <param name="closed">Ends the wait. The share must then be disposed of.</param>
        public ValueTask Take(long bytes, long input, CancellationToken closed) =>
            WaitFor(Ask(bytes, input, continues: Input > 0), closed);

        /// <summary>Like <see cref="Take"/>, for the reply that a connection sends next. Its reader may be waiting too.</summary>
        public ValueTask TakeForReply(long bytes, CancellationToken closed) =>
            WaitFor(Ask(bytes, input: null, continues: true), closed);

        /// <summary>
        /// Like <see cref="Take"/>, for the share of a single request. Returns false after <see cref="MaxWait"/>.
        /// </summary>
        public async ValueTask<bool> TakeSoon(long bytes, long input, TimeProvider time)
        {
            var waiter = Ask(bytes, input, continues: true);
            if (waiter is null) return true;
            _ = (await Task.WhenAny(waiter.Task.WaitAsync(all.MaxWait, time))).Exception;
            lock (all._lock)
            {
                // A claim that is granted between the timeout and this lock is charged, and has already left its lane.
                if (waiter.Task.IsCompleted) return waiter.Task.IsCompletedSuccessfully;
                Dequeue(waiter);
                all._refusals++;

                // It may have been first in its lane, before smaller requests that fit.
                Resume();
                return false;
            }
        }

        /// <summary>Releases bytes, or adds bytes that are already in memory. It never waits.</summary>
        public void Change(long by)
        {
            lock (all._lock)
            {
                Add(by);
                if (by < 0) Resume();
            }
        }

        /// <summary>Turns <see cref="Input"/> into bytes that the caller releases.</summary>
        public long EndInput()
        {
            lock (all._lock) return Interlocked.Exchange(ref _input, 0);
        }

        public void ForgetRefusals()
        {
            lock (all._lock) _seenRefusals = all._refusals;
        }

        /// <summary>Waits for an operation that only the client can complete. Returns true if it holds up others.</summary>
        public async Task<bool> Stalls(Task operation, TimeSpan within, TimeProvider time)
        {
            while (!operation.IsCompleted)
            {
                ForgetRefusals();
                _ = (await Task.WhenAny(operation.WaitAsync(within, time))).Exception;
                if (!operation.IsCompleted && HoldsUpOthers) return true;
            }
            return false;
        }

        public void Dispose()
        {
            lock (all._lock)
            {
                if (_reader is not null) Dequeue(_reader).SetCanceled();
                if (_writer is not null) Dequeue(_writer).SetCanceled();
                Add(-_held);
                _input = 0;
                _isDisposed = true;
                Resume();
            }
        }

        private static ValueTask WaitFor(Waiter? waiter, CancellationToken closed) =>
            waiter is null ? default : new ValueTask(waiter.Task.WaitAsync(closed));

        /// <summary>Returns null if the claim is granted.</summary>
        private Waiter? Ask(long bytes, long? input, bool continues)
        {
            lock (all._lock)
            {
                // A request keeps its place from its first byte to its last. With a new number for each part, it would fall
                // behind every later request while it holds the memory of its earlier parts.
                var beginsRequest = input is not null && (!continues || _order == 0);
                if (beginsRequest) _order = NextOrder();

                // The last claim of a large request may be small, and the small lane never gets the overdraft. Requests that
                // together fill the limit would wait there for each other.
                var size = continues && input == 0 ? Math.Max(bytes, _held) : bytes;
                var claim = new Claim(bytes, input, continues, all.LaneOf(size, input ?? 0));
                if (MayProceed(claim))
                {
                    Grant(claim);
                    Resume();
                    return null;
                }

                // The share's reader may be waiting in the same lane, which holds only one waiter for each number.
                var isForReply = input is null;
                var order = isForReply ? NextOrder() : _order;
                var waiter = new Waiter(this, claim, order);
                if (isForReply) _writer = waiter;
                else _reader = waiter;
                claim.Lane.Waiters.Add(waiter);

                // The overdraft may be free. If nothing else is running, no release would ever pass it to this request.
                Resume();
                return waiter.Task.IsCompleted ? null : waiter;
            }
        }

        private long NextOrder() => ++all._lastOrder;

        private long MissingFor(in Claim claim) => claim.Bytes + (claim.Input ?? _input) - _input;

        private bool MayProceed(in Claim claim)
        {
            // Nothing would cancel a wait that begins after the connection has ended.
            if (_isDisposed) return true;

            // Such a claim only converts or releases input. If it waited, it would keep the memory that the others wait for.
            var missing = MissingFor(claim);
            if (missing <= 0) return true;

            // Stalled clients can hold the whole limit. Other clients, such as an operator, can still send small requests.
            if (_held == 0 && missing <= SmallBytes) return true;

            // The holder must finish its request, because nothing else repays the overdraft. If it could also begin others, a
            // pipeline would keep the overdraft forever, and grow without limit.
            if (all._overdrawn == this) return claim.Continues;

            // If the overdraft counted, one huge request would stop all other clients until it has ended.
            return all._held - all._overdraft + missing <= claim.Lane.Ceiling;
        }

        private void Grant(in Claim claim)
        {
            Add(MissingFor(claim));
            _input = claim.Input ?? _input;
        }

        private void Add(long bytes)
        {
            // A reply arrives after its connection has ended. Its charge would never be released, or be released twice.
            if (_isDisposed) return;
            _held += bytes;
            all._held += bytes;
            if (all._overdrawn == this) all._overdraft = Math.Min(all._overdraft + Math.Max(bytes, 0), _held);
        }

        /// <summary>The request's input so far becomes part of the overdraft, which makes room for the others.</summary>
        private void Overdraw()
        {
            Invariant.Check(all._overdrawn is null, "one share at a time has the overdraft");
            all._overdrawn = this;
            all._overdraft = _input;
        }

        private Waiter Dequeue(Waiter waiter)
        {
            waiter.Claim.Lane.Waiters.Remove(waiter);
            if (waiter == _reader) _reader = null;
            else _writer = null;
            return waiter;
        }

        /// <summary>Ends a repaid overdraft, and lets waiting requests proceed while there is room.</summary>
        private void Resume()
        {
            while (true)
            {
                if (all._overdrawn is { } holder && holder.HasRepaid())
                {
                    all._overdrawn = null;
                    all._overdraft = 0;
                }
                if (all.WaiterCount == 0) return;

                // This share may now hold nothing, and so may take a small amount wherever it is in its lane.
                var next = IfReady(_reader);

                // The requests ahead of the holder wait for the overdraft, which it can repay only if it passes them.
                next ??= IfReady(all._overdrawn?._writer) ?? IfReady(all._overdrawn?._reader);

                // Of the others, only the first of each lane proceeds, or smaller waiters would take all the room that is freed.
                var large = FirstIn(all._large);
                var bulk = FirstIn(all._bulk);
                next ??= IfReady(bulk) ?? IfReady(large) ?? IfReady(FirstIn(all._small));

                // Requests that have partly arrived can fill the limit, so that none finishes and releases anything. And one that
                // is larger than its lane's ceiling never fits.
                if (next is null && all._overdrawn is null)
                {
                    next = large is null || bulk?.Order < large.Order ? bulk : large;
                    next?.Share.Overdraw();
                }
                if (next is null) return;
                next.Share.Grant(next.Claim);
                next.Share.Dequeue(next).SetResult();
            }
        }

        /// <summary>Whether the holder of the overdraft can do without it.</summary>
        private bool HasRepaid()
        {
            // The other shares may keep the total above the ceiling, and an idle holder would then keep the overdraft from them.
            if (_held <= SmallBytes) return true;

            // A request that is still arriving must fit its own lane. Otherwise it would lose the overdraft between two of its
            // parts, and its input would occupy the room that is kept for complete requests.
            var lane = _input > 0 ? all._bulk : all._large;
            return all._held <= lane.Ceiling;
        }

        /// <summary>The next request of the overdraft's holder does not block its lane.</summary>
        private Waiter? FirstIn(Lane lane) => lane.Waiters.Min is { } first && first.Share == all._overdrawn
            ? lane.Waiters.ElementAtOrDefault(1)
            : lane.Waiters.Min;

        private static Waiter? IfReady(Waiter? waiter) =>
            waiter is not null && waiter.Share.MayProceed(waiter.Claim) ? waiter : null;
    }

    /// <param name="Bytes">The bytes to add.</param>
    /// <param name="Input">The share's new input; null to keep it.</param>
    /// <param name="Continues">Whether it belongs to a request that has begun.</param>
    /// <param name="Lane">The lane of its size.</param>
    private readonly record struct Claim(long Bytes, long? Input, bool Continues, Lane Lane);

    /// <summary>The waiting requests of one size, oldest first, and the total up to which they proceed.</summary>
    private sealed class Lane(long ceiling)
    {
        public long Ceiling => ceiling;

        public SortedSet<Waiter> Waiters { get; } = new(Comparer<Waiter>.Create((a, b) => a.Order.CompareTo(b.Order)));
    }

    private sealed class Waiter(Share share, Claim claim, long order)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Share Share => share;

        public Claim Claim => claim;

        public long Order => order;
    }
}
