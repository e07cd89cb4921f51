using KvStore.Ports.Requests;
using KvStore.Redis.Server.Ordering;

namespace KvStore.Redis.Server;

/// <summary>
/// The memory of the replies that one Redis command receives and gathers. Thread-safe.
/// <para>Invariant: a command joins the node's queue for memory only when its reply is the connection's next. Whatever it is
/// granted is therefore released without waiting for memory again.</para>
/// </summary>
/// <param name="memory">The connection's memory.</param>
/// <param name="writer">Wakes the reply writer, which calls <see cref="WaitInTurn"/>.</param>
/// <param name="turns">Detects a reset, after which the client may have written a newer value elsewhere.</param>
internal sealed class CommandReplies(ConnectionMemory memory, WakeSignal writer, ConnectionTurns turns) : ReplyMemory
{
    /// <summary>The limit on a command's replies in transit, unless there is only one. They must fit into a link.</summary>
    private const int WindowBytes = 8 << 20;

    /// <summary>The node's memory has one lock, so small parts are charged in steps of this size.</summary>
    private const int Step = 64 * 1024;

    private readonly Lock _lock = new();
    private Queue<Claim>? _claims;
    private long _held, _inTransit;
    private volatile bool _isWaiting, _isClosed;

    /// <summary>Whether it awaits <see cref="WaitInTurn"/>.</summary>
    public bool IsWaiting => _isWaiting;

    public override bool IsPatient => true;

    public override bool IsContended => memory.IsContended;

    /// <summary>A command that is interrupted must not take an element, which no client would receive.</summary>
    public BlockingCommand? Blocking { get; init; }

    /// <inheritdoc cref="PipelinedCommand.OutlivesClient"/>
    public bool OutlivesClient { get; init; }

    /// <summary>Null if its wait has no limit.</summary>
    public MemoryDeadline? Deadline { get; init; }

    /// <summary>Raises the charge for the gathered parts of a reply to a total, if memory is plentiful.</summary>
    public bool TryHold(long total)
    {
        lock (_lock)
        {
            if (total - _held < Step) return true;
            if (_isClosed || !memory.TryTakeForReply(total - _held)) return false;
            _held = total;
            return true;
        }
    }

    /// <summary>Like <see cref="TryHold"/>, but waits. Returns false if the connection has ended.</summary>
    public Task<bool> Hold(long total) =>
        TryHold(total) ? Task.FromResult(true) : Ask(new Claim(total - Volatile.Read(ref _held), isInTransit: false));

    public async Task WaitInTurn(CancellationToken closed)
    {
        Claim? claim;
        lock (_lock)
        {
            if (!_claims!.TryPeek(out claim)) return;
        }
        await memory.TakeForReply(claim.Bytes, closed);
        lock (_lock)
        {
            _isWaiting = false;
            if (_isClosed) memory.Change(-claim.Bytes);
            else Grant();
        }
        claim.TrySetResult(!_isClosed);
        Resume();
    }

    /// <summary>Releases everything, and refuses further claims.</summary>
    public void Close()
    {
        Claim[] refused;
        lock (_lock)
        {
            if (_held > 0) memory.Change(-_held);
            refused = _claims?.ToArray() ?? [];
            _held = 0;
            _isClosed = true;
            _isWaiting = false;
            _claims?.Clear();
        }
        foreach (var claim in refused) claim.TrySetResult(false);
    }

    protected override bool Continues(int refusals) =>
        !_isClosed && Blocking is not { Interrupted.IsCompleted: true } && (OutlivesClient || !turns.IsReset());

    protected override Task<bool> Take(long bytes) => Ask(new Claim(bytes, isInTransit: true));

    protected override void Return(long taken, long kept)
    {
        lock (_lock)
        {
            if (_isClosed) return;
            _held += kept - taken;
            _inTransit -= taken;
            memory.Change(kept - taken);
        }
        writer.Set();
        Resume();
    }

    private async Task<bool> Ask(Claim claim)
    {
        lock (_lock)
        {
            if (_isClosed) return false;
            (_claims ??= new()).Enqueue(claim);
        }
        await using var endsWithConnection = OutlivesClient ? default : memory.Closed.Register(Close);
        Resume();
        using var endsAtDeadline = claim.Task.IsCompleted ? null : Deadline?.Watch(Close);
        return await claim.Task;
    }

    private void Resume()
    {
        while (TryGrant() is { } claim) claim.TrySetResult(true);
        if (_isWaiting) writer.Set();
    }

    private Claim? TryGrant()
    {
        lock (_lock)
        {
            if (_isWaiting || !_claims!.TryPeek(out var next) || (_inTransit > 0 && _inTransit + next.Bytes > WindowBytes))
                return null;
            _isWaiting = !memory.TryTakeForReply(next.Bytes);
            return _isWaiting ? null : Grant();
        }
    }

    private Claim Grant()
    {
        var claim = _claims!.Dequeue();
        _held += claim.Bytes;
        if (claim.IsInTransit) _inTransit += claim.Bytes;
        return claim;
    }

    private sealed class Claim(long bytes, bool isInTransit) : TaskCompletionSource<bool>
    {
        public long Bytes => bytes;

        public bool IsInTransit => isInTransit;
    }
}
