using KvStore.Listeners.Requests;
using KvStore.Node.Memory;

namespace KvStore.Listeners.Keys;

/// <summary>
/// The memory of one attempt across partitions: its copies, its changes and its steps' replies. It waits only briefly, because
/// keys may be reserved meanwhile. One caller at a time.
/// </summary>
internal sealed class CopyMemory(RequestMemory node, TimeProvider time) : ReplyMemory, IDisposable
{
    private const int MaxRefusals = 8;

    public static readonly Problem Exhausted = new(
        "BUSY", "this node has no memory for the command; nothing was changed, try again or work on less at a time");

    private readonly RequestMemory.Share _share = node.Open();

    /// <summary>Charges bytes until the attempt ends. Returns the problem if they do not fit.</summary>
    public async ValueTask<Problem?> Hold(long bytes) =>
        _share.Held + bytes > node.MaxRequestBytes ? Problem.Wrong($"the command {node.NeedsTooMuch("Nothing was changed")}")
        : await Take(bytes) ? null
        : Exhausted;

    public void Dispose() => _share.Dispose();

    protected override bool Continues(int refusals) => refusals < MaxRefusals;

    protected override Task<bool> Take(long bytes) => _share.TakeSoon(bytes, input: 0, time).AsTask();

    /// <summary>A reply is charged again by <see cref="Hold"/>, with its real size.</summary>
    protected override void Return(long taken, long kept) => _share.Change(-taken);
}
