using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Latches;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Ordering;

namespace KvStore.Redis.Server.Blocking;

/// <summary>The looks of one command that may wait for keys. They run one at a time.</summary>
/// <param name="gateway">Reaches the keys' leaders.</param>
/// <param name="request">The command.</param>
/// <param name="bucket">Its bucket.</param>
/// <param name="targets">What it waits for.</param>
internal abstract class KeyWait(KeyValueGateway gateway, RespRequest request, BucketDefinition bucket, WaitTarget[] targets)
{
    protected static readonly Outcome<Reply> Nothing = Reply.None;

    private LatchKey[]? _latchKeys;

    public WaitTarget[] Targets => targets;

    public required BlockedClients Clients { get; init; }

    /// <summary>The command as one of the <see cref="Clients"/>.</summary>
    public BlockedClient Client => field ??= new BlockedClient(targets, new WakeSignal(gateway.Queue)) { Demand = Demand };

    /// <summary>In milliseconds; 0 for no limit.</summary>
    public abstract long Timeout { get; }

    /// <inheritdoc cref="Waiter.Demand"/>
    protected virtual int Demand => 1;

    /// <summary>Whether one atomic command can look at all keys.</summary>
    protected bool AreColocated { get; } =
        Array.TrueForAll(targets, other => bucket.KeepsTogether(targets[0].Key.Key, other.Key.Key));

    /// <summary>Whether the command must take nothing more, because its client is gone or has been unblocked.</summary>
    protected bool IsInterrupted => request.Blocking is { Interrupted.IsCompleted: true };

    /// <summary>
    /// Whether no reply can reach the client. One that has only closed its sending side still gets a first look.
    /// </summary>
    protected bool IsClientGone => request.Cancelled.IsCancellationRequested || request.Session.IsClosing;

    /// <summary>Whether a look that has begun must end without an element. Only a first look outlasts an interruption.</summary>
    protected bool MustTakeNothing => IsClientGone || (IsInterrupted && request.Blocking!.IsBlocked);

    public static bool IsNothing(Outcome<Reply> outcome) =>
        outcome.TryGet(out var reply, out _) && reply is Reply.Nothing or Reply.Marked { Mark: ReplyMark.NoList };

    /// <summary>Whether an attempt has certainly done nothing, and may succeed later.</summary>
    public static bool MayRetry(Outcome<Reply> outcome) => CodeOf(outcome) is "TRYAGAIN" or "BUSY";

    /// <summary>Makes a look while no pipeline uses the command's keys.</summary>
    /// <param name="wakeUps">Null for the first look.</param>
    public async Task<Outcome<Reply>> LookInOrder(WakeUp[]? wakeUps)
    {
        using var latches = gateway.Latches is { } ofNode ? new AwaitedLatches(ofNode, gateway.Queue) : null;
        if (latches?.Take(_latchKeys ??= LatchKeys()) is { IsCompleted: false } granted)
        {
            await granted;
            if (MustTakeNothing) return Nothing;
        }

        return await (wakeUps is null ? LookFirst() : LookAgain(wakeUps));
    }

    /// <summary>Runs the command as if it did not block.</summary>
    public abstract Task<Outcome<Reply>> LookFirst();

    /// <summary>Looks at the keys that have a wake-up.</summary>
    public abstract Task<Outcome<Reply>> LookAgain(WakeUp[] wakeUps);

    protected static string? CodeOf(Outcome<Reply> outcome) =>
        outcome.TryGet(out var reply, out var problem) ? (reply as Reply.Error)?.Code : problem.Code;

    protected static bool IsWrongType(Outcome<Reply> outcome) => CodeOf(outcome) == CommandErrors.WrongType.Code;

    /// <inheritdoc cref="WaitLines.RequestTurn"/>
    protected bool HasTurn(int target) => Clients.RequestTurn(Client, target);

    /// <summary>Runs a command on the leader of a target. The wait for its outcome is never canceled.</summary>
    protected Task<Outcome<Reply>> Run(int target, Invocation invocation, bool onlyReads) =>
        Run(targets[target].Key, invocation, onlyReads);

    protected Task<Outcome<Reply>> Run(BucketKey key, Invocation invocation, bool onlyReads)
    {
        var caller = new AwaitingCaller();
        var pending = new LeaderRequest(caller, onlyReads);
        if (request.Session.NoTouch) gateway.Inspect(key, invocation, pending, request.Cancelled);
        else gateway.Send(key, invocation, pending, request.Cancelled);
        return caller.Task;
    }

    /// <summary>Returns the targets of keys whose names are valid.</summary>
    protected static WaitTarget[] TargetsOf(
        BucketName bucket, IEnumerable<ReadOnlyMemory<byte>> keys, Func<int, string> queue, WaitKind kind) =>
        [.. keys.Select((key, i) => new WaitTarget(new BucketKey(bucket, Key.Create(key)), queue(i), kind))];

    /// <summary>The destination of a move is among the keys, but not among the targets.</summary>
    private LatchKey[] LatchKeys()
    {
        var command = CommandTable.Find(request.Name)!;
        return [.. command.KeysAmong(request.Arguments).Select(key => LatchKey.Of(bucket.Name, key.Span, command.IsWrite))];
    }
}
