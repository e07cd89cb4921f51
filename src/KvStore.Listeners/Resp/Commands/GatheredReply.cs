using KvStore.Listeners.Keys;
using KvStore.Node.Memory;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// Charges the parts of a read's reply as they arrive. If they do not fit, the read discards them and returns
/// <see cref="NoMemory"/>, and its pipeline repeats it with the overdraft. Thread-safe.
/// </summary>
/// <param name="memory">The node's memory.</param>
/// <param name="isRepeat">Whether the pipeline has reserved the memory.</param>
internal sealed class GatheredReply(RequestMemory memory, bool isRepeat) : IDisposable
{
    public static readonly Problem NoMemory =
        new("BUSY", "this node has no memory for the reply; nothing was changed, try again");

    /// <summary>The node's memory has one lock, so it is charged in steps of this size.</summary>
    private const int Step = 64 * 1024;

    private readonly RequestMemory.Share _share = memory.Open();
    private long _bytes;

    public bool TryAdd(long bytes)
    {
        var total = Interlocked.Add(ref _bytes, bytes);
        var steps = (total / Step) - ((total - bytes) / Step);
        return isRepeat || steps == 0 || _share.TryTake(steps * Step);
    }

    public void Dispose() => _share.Dispose();
}
