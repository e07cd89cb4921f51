namespace KvStore.Redis.Server;

/// <summary>
/// The connection's side of a command that may wait for a long time (<see cref="RespCommandInfo.MayBlock"/>). The command calls
/// <see cref="Block"/> before it first waits, and waits only until <see cref="Interrupted"/> completes. An interruption does not
/// cancel an attempt that is running: the command awaits it, and returns its result if it has one. Thread-safe.
/// <para>Invariant: the command starts after the connection's earlier commands, and no later one is parsed until it has
/// finished.</para>
/// </summary>
internal sealed class BlockingCommand(RespPipeline pipeline, PipelinedCommand command)
{
    private static readonly RespReply.Error Unblocked = new("UNBLOCKED", "client unblocked via CLIENT UNBLOCK");

    private readonly TaskCompletionSource _interrupted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Interruption _cause;
    private volatile bool _isAbandoned;
    private volatile bool _isRefused;

    /// <summary>Completes when the command must stop waiting. It never fails.</summary>
    public Task Interrupted => _interrupted.Task;

    /// <summary>Whether the command has called <see cref="Block"/>, and has not finished.</summary>
    public bool IsBlocked => command.IsBlocked;

    /// <summary>Whether the command waits with a timeout.</summary>
    public bool HasTimeout { get; private set; }

    /// <summary>Whether the command waits because its last attempt was refused, and not for an element.</summary>
    public bool IsRefused { get => _isRefused; set => _isRefused = value; }

    /// <summary>Whether later commands must not start: it is unfinished, or has ended without a reply.</summary>
    public bool HoldsConnection => !command.IsFinished || _isAbandoned;

    /// <summary>Completes when the command has finished.</summary>
    public Task End => command.End;

    /// <summary>
    /// Marks the command as blocked until it finishes, and releases the memory that is reserved for its reply. The time from now
    /// on is not part of its duration. Further calls do nothing.
    /// </summary>
    public void Block(bool hasTimeout)
    {
        if (command.IsBlocked) return;
        HasTimeout = hasTimeout;
        pipeline.OnBlocked(command);
    }

    /// <summary>Returns false if the command has already been interrupted.</summary>
    public bool Interrupt(Interruption cause)
    {
        if (Interlocked.CompareExchange(ref _cause, cause, Interruption.None) != Interruption.None) return false;
        _interrupted.SetResult();
        return true;
    }

    /// <summary>
    /// Returns the reply of a command that ends without a result, after its timeout or an interruption. A connection that is
    /// closing gets none, as in Redis, so its client reconnects.
    /// </summary>
    /// <param name="onTimeout">The command's reply to a timeout.</param>
    public RespReply GiveUp(RespReply onTimeout)
    {
        var cause = Interlocked.CompareExchange(ref _cause, Interruption.Timeout, Interruption.None);
        _isAbandoned = cause == Interruption.Closed;
        return cause == Interruption.Closed ? RespReply.None : cause == Interruption.Error ? Unblocked : onTimeout;
    }
}
