namespace KvStore.Node.Memory;

/// <summary>
/// Limits the memory that the requests of all clients of a node hold. Each connection or HTTP request has a <see cref="Share"/>.
/// Thread-safe.
/// <para>Invariants:
/// 1. Waiting shares proceed in the order in which their requests began.
/// 2. A share that holds nothing may always take a small amount, so large requests never block small ones.
/// 3. The first waiter may exceed the limit once at most half of it is in use by shares that can release it. So a request larger
///    than the limit runs, and requests that have partly arrived never deadlock.
/// 4. Only one share at a time exceeds the limit with a request that is still arriving. It then goes first.</para>
/// </summary>
internal sealed class RequestMemory(long limit, int maxValueBytes = 1024 * 1024)
{
    /// <summary>The size of a small request. A connection has buffers of about this size anyway.</summary>
    public const int SmallBytes = 16 * 1024;

    /// <summary>
    /// A running write is charged this many times its size, for the copies in its command, its record and the messages to its
    /// replicas.
    /// </summary>
    public const int CopiesOfWrite = 4;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<long, Share> _waiting = [];
    private long _held, _tickets, _refusals;

    /// <summary>The input that waiting shares hold. They cannot release it until they proceed.</summary>
    private long _parked;

    /// <summary>The share whose input exceeds the limit, or null.</summary>
    private Share? _overdrawn;

    public long Limit => limit;

    /// <summary>The size to reserve for a value that has not been read yet.</summary>
    public ValueSizeEstimate ValueSizes { get; } = new(maxValueBytes);

    public long Held => Volatile.Read(ref _held);

    /// <summary>The number of shares that are waiting.</summary>
    public int Waiting
    {
        get
        {
            lock (_lock) return _waiting.Count;
        }
    }

    /// <summary>Opens a share. Disposing of it releases all that it holds.</summary>
    public Share Open() => new(this);

    /// <param name="bytes">The bytes to add.</param>
    /// <param name="own">The bytes that the asking share cannot release, unless it is waiting.</param>
    /// <param name="mayExceed">Whether the share may exceed the limit.</param>
    private bool HasRoom(long bytes, long own, bool mayExceed) =>
        _held + bytes <= limit || (mayExceed && _held - _parked - own <= limit / 2);

    /// <summary>The memory of one connection or request. Only one caller at a time may wait on it.</summary>
    internal sealed class Share(RequestMemory all) : IDisposable
    {
        private long _held, _input, _ticket, _seenRefusals;
        private (long Bytes, long Input) _wanted;
        private TaskCompletionSource? _granted;
        private bool _isDisposed;

        public long Held => Volatile.Read(ref _held);

        /// <summary>The part of <see cref="Held"/> that is for a request that has not arrived completely.</summary>
        public long Input => Volatile.Read(ref _input);

        /// <summary>Whether another share is waiting, or has been refused since <see cref="ForgetRefusals"/>.</summary>
        public bool AreOthersShort
        {
            get
            {
                lock (all._lock) return _seenRefusals != all._refusals || all._waiting.Count > (_granted is null ? 0 : 1);
            }
        }

        private long Missing => _wanted.Bytes + _wanted.Input - _input;

        private bool MayExceed => _wanted.Input <= _input || (all._overdrawn ?? this) == this;

        /// <summary>Adds bytes to <see cref="Input"/> if it can do so without waiting.</summary>
        public bool TryTake(long bytes)
        {
            lock (all._lock)
            {
                if (IsSmall(bytes) || (all._waiting.Count == 0 && all.HasRoom(bytes, _held, mayExceed: true)))
                {
                    if (_input == 0) _ticket = ++all._tickets;
                    Add(bytes);
                    _input += bytes;
                    return true;
                }
                all._refusals++;
                return false;
            }
        }

        /// <summary>Reserves bytes that may not all be needed, but only while memory is plentiful.</summary>
        public bool TryTakeAhead(long bytes)
        {
            lock (all._lock)
            {
                if (_input > 0 || all._waiting.Count > 0 || all._held + bytes > all.Limit / 2) return false;
                Add(bytes);
                return true;
            }
        }

        /// <summary>Reserves bytes and sets <see cref="Input"/>, waiting for room if necessary.</summary>
        /// <param name="bytes">The bytes of a request that is about to run.</param>
        /// <param name="input">The bytes of the requests that are still incomplete after it.</param>
        /// <param name="closed">Ends the wait. The share must then be disposed of.</param>
        public ValueTask Take(long bytes, long input, CancellationToken closed)
        {
            lock (all._lock)
            {
                // A request keeps its place in the queue from its first byte to its last.
                if (_input == 0) _ticket = ++all._tickets;
                _wanted = (bytes, input);
                if (_isDisposed) return ValueTask.CompletedTask;
                if (Missing <= 0 || IsSmall(Missing) || (all._waiting.Count == 0 && all.HasRoom(Missing, _input, MayExceed)))
                {
                    Grant();
                    Resume();
                    return ValueTask.CompletedTask;
                }
                var granted = _granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                all._waiting.Add(_ticket, this);
                all._parked += _input;
                Resume();
                return new ValueTask(granted.Task.WaitAsync(closed));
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

        public void ForgetRefusals()
        {
            lock (all._lock) _seenRefusals = all._refusals;
        }

        public void Dispose()
        {
            lock (all._lock)
            {
                if (_granted is not null) StopWaiting().TrySetCanceled();
                Add(-_held);
                (_input, _isDisposed) = (0, true);
                if (all._overdrawn == this) all._overdrawn = null;
                Resume();
            }
        }

        private bool IsSmall(long bytes) => _held == 0 && bytes <= SmallBytes;

        private void Add(long bytes)
        {
            if (_isDisposed) return;
            _held += bytes;
            all._held += bytes;
        }

        private void Grant()
        {
            Add(Missing);
            if (_wanted.Input > _input && all._held > all.Limit && all._overdrawn is null) (all._overdrawn, _ticket) = (this, 0);
            _input = _wanted.Input;
            if (_input == 0 && all._overdrawn == this) all._overdrawn = null;
        }

        private TaskCompletionSource StopWaiting()
        {
            all._waiting.Remove(_ticket);
            all._parked -= _input;
            (var granted, _granted) = (_granted!, null);
            return granted;
        }

        /// <summary>Lets waiting shares proceed while there is room.</summary>
        private void Resume()
        {
            while (all._waiting.Count > 0 && all._waiting.Values.First() is var next
                && all.HasRoom(next.Missing, own: 0, next.MayExceed))
            {
                var granted = next.StopWaiting();
                next.Grant();
                granted.SetResult();
            }
        }
    }
}
