using KvStore.Commands;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Memory;

namespace KvStore.Node.Calls;

/// <summary>
/// Charges one run of a command to its node: its members, its Lua state, its new values and its reply. One thread runs the
/// command; any may release its memory.
/// </summary>
/// <param name="node">The node's memory.</param>
/// <param name="replyLimit">The largest reply that the command's port has memory for; 0 if it has reserved none.</param>
/// <param name="inputBytes">The size of the command, for whose copies its port is charged.</param>
/// <param name="deadline">The time at which its sender stops waiting.</param>
/// <param name="clock">The clock of the deadline.</param>
internal sealed class CommandMemory(RequestMemory node, int replyLimit, int inputBytes, TimeSpan deadline, Func<TimeSpan>? clock)
    : IWorkMemory
{
    /// <summary>
    /// The reply limit that a command needs for more than <see cref="LightBytes"/> of work. Such commands then queue at their
    /// ports, where no timeout runs.
    /// </summary>
    public const int HeavyLimit = 8 << 20;

    private const int LightBytes = 3 << 20;

    /// <summary>The memory of an item of a reply, beside its bytes.</summary>
    private const int ItemBytes = 40;

    private BucketKey _written;
    private bool _isCharged;

    /// <summary>The reply limit with which to try again; 0 unless the command has lacked memory.</summary>
    public int Needs { get; private set; }

    /// <summary>The error of a command that this node could not run even alone; otherwise null.</summary>
    public Reply.Error? TooLarge { get; private set; }

    /// <summary>After this time, a large write returns to its port for a new timeout.</summary>
    public TimeSpan WriteBy { get; init; } = TimeSpan.MaxValue;

    /// <inheritdoc cref="ReceivedCommand.WritesToLog"/>
    public bool WritesToLog { get; init; }

    public bool IsLargeWrite { get; private set; }

    public static long SizeOf(Reply reply) => ItemBytes + reply switch
    {
        Reply.Bytes bytes => bytes.Value.Length,
        Reply.Status status => status.Word.Length,
        Reply.Error error => error.Code.Length + error.Text.Length,
        Reply.List list => list.Items.Sum(SizeOf),
        Reply.Map map => map.Entries.Sum(static entry => entry.Key.Length + SizeOf(entry.Value)),
        Reply.Marked marked => SizeOf(marked.Plain),
        _ => 0,
    };

    public bool TryHold(long total) =>
        ((replyLimit is 0 or >= HeavyLimit || total <= LightBytes + replyLimit + (2L * inputBytes)) && TryCharge(total))
        || Refuse(HeavyLimit);

    /// <summary>Replaces the charge for the work by that for its result. Returns false if that must be discarded.</summary>
    public bool TryKeep(long replyBytes, long writtenBytes, BucketKey key)
    {
        if (Needs > 0) return false;
        if (replyLimit > 0 ? replyBytes > replyLimit : !node.AllowsUnreserved(replyBytes)) return Refuse(replyBytes);
        // The batch refuses a larger change.
        var written = Math.Min(writtenBytes, BatchLimits.MaxWrittenBytes) - inputBytes;
        if (writtenBytes >= LargeValues.MinBytes
            && ((WritesToLog && node.LogBacklog > node.Limit / 2) || (replyLimit > 0 && clock?.Invoke() > WriteBy)))
            return Refuse(Math.Max(replyBytes, written));
        // Neither its port nor its leader has expected a large write.
        if (replyLimit > 0 && written > Math.Max(replyLimit, LargeValues.MinBytes) && !node.InUse.Contains(key))
            return Refuse(Math.Max(replyBytes, written));
        if (written <= node.SmallReplyBytes || node.Commands?.IsFirstWriter(this, _written = key) != true) written = 0;
        IsLargeWrite = written >= LargeValues.MinBytes;
        var total = replyBytes + (RequestMemory.CopiesOfWrite * written);
        if (total > node.SmallReplyBytes) return TryCharge(total) || Refuse(replyBytes + written);
        Release();
        return true;
    }

    public void Release()
    {
        if (_isCharged) node.Commands?.Release(this, _written);
    }

    private bool TryCharge(long total)
    {
        _isCharged = true;
        if (total > node.MaxRequestBytes) TooLarge = new("ERR", $"the command {node.NeedsTooMuch("Nothing was changed")}");
        return TooLarge is null && node.Commands?.TryCharge(this, total, deadline, clock?.Invoke() ?? TimeSpan.Zero) != false;
    }

    private bool Refuse(long needs)
    {
        Needs = (int)needs;
        return false;
    }
}
