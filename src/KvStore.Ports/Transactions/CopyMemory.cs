using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;

namespace KvStore.Ports.Transactions;

/// <summary>
/// The memory of one attempt across partitions: its copies, its changes and its steps' replies. One caller at a time.
/// <para>Invariant: it waits only before the attempt begins, when no key is reserved.</para>
/// </summary>
internal sealed class CopyMemory(KeyValueGateway gateway) : ReplyMemory, IDisposable
{
    private const int MaxRefusals = 8;

    /// <summary>While other attempts hold this much, a large one must wait for its turn.</summary>
    private const int MaxUnpacedBytes = 4 << 20;

    public static readonly Problem Exhausted = new(
        "BUSY", "this node has no memory for the command; nothing was changed, try again or work on less at a time");

    private readonly RequestMemory.Share _share = (gateway.Memory.Copies ?? gateway.Memory).Open();
    private PortTicket? _ticket;
    private long _used;

    /// <summary>The bytes for which the next attempt must wait; 0 unless this one has lacked memory.</summary>
    public long Needs { get; private set; }

    /// <summary>Whether the attempt has committed.</summary>
    public bool IsServed { get; set; }

    /// <summary>Waits for the memory that an earlier attempt has lacked, and for a turn among the large requests.</summary>
    public async Task WaitFor(long bytes)
    {
        await _share.Take(bytes, input: 0, CancellationToken.None);
        _ticket = gateway.NewTicket();
        await _ticket.TakeBytes(bytes / RequestMemory.CopiesOfReply);
    }

    /// <summary>Charges bytes until the attempt ends. Returns the problem if they do not fit.</summary>
    public Problem? Hold(long bytes) => _used + bytes > gateway.Memory.MaxRequestBytes
        ? Problem.Wrong($"the command {gateway.Memory.NeedsTooMuch("Nothing was changed")}")
        : TryUse(bytes) ? null : Exhausted;

    /// <summary>Sends the attempt back to the queue, because a later stage is full.</summary>
    public void OnRefused() => Needs = Math.Max(_used, MaxUnpacedBytes);

    public void Dispose()
    {
        _share.Dispose();
        _ticket?.EndAttempt(IsServed);
    }

    protected override bool Continues(int refusals)
    {
        if (refusals >= MaxRefusals) OnRefused();
        return refusals < MaxRefusals;
    }

    protected override Task<bool> Take(long bytes) => Task.FromResult(TryUse(bytes));

    /// <summary>A reply is charged again by <see cref="Hold"/>, with its real size.</summary>
    protected override void Return(long taken, long kept) => _used -= taken;

    private bool TryUse(long bytes)
    {
        var total = _used + bytes;
        var isUnadmitted = _ticket is not { HasBytes: true } && total > LargeValues.MinBytes;
        var needsTurn = isUnadmitted && _share.Node.Held - _share.Held > MaxUnpacedBytes;
        var fits = total <= _share.Held || (!needsTurn && _share.TryTake(total - _share.Held));
        if (fits) _used = total;
        else Needs = Math.Max(total, 2 * _share.Held);
        return fits;
    }
}
