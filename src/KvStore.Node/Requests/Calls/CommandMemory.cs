using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Node.Calls;

/// <summary>
/// Decides what one evaluation of a command is charged for its members, its Lua state, its new values and its reply, and whether
/// it must first be admitted as large at its port. Used by the thread that runs the command.
/// </summary>
/// <param name="ticket">Holds the charge.</param>
/// <param name="replyLimit">The largest reply that the command's port has memory for; 0 if it has reserved none.</param>
/// <param name="inputBytes">The size of the command, for whose copies its port is charged.</param>
/// <param name="clock">The clock of the ticket's deadline.</param>
internal sealed class CommandMemory(LeaderTicket ticket, int replyLimit, int inputBytes, Func<TimeSpan>? clock) : IWorkMemory
{
    /// <summary>
    /// The reply limit that a command needs for more than <see cref="LightBytes"/> of work. Such commands then queue at their
    /// ports, where no timeout runs.
    /// </summary>
    public const int HeavyLimit = 8 << 20;

    private const int LightBytes = 3 << 20;

    /// <summary>The memory of an item of a reply, beside its bytes.</summary>
    private const int ItemBytes = 40;

    /// <summary>The reply limit with which to try again; 0 unless the command has lacked memory.</summary>
    public int Needs { get; private set; }

    /// <summary>The error of a command that this node could not run even alone; otherwise null.</summary>
    public Reply.Error? TooLarge { get; private set; }

    /// <summary>After this time, a large write returns to its port for a new timeout.</summary>
    public TimeSpan WriteBy { get; init; } = TimeSpan.MaxValue;

    /// <inheritdoc cref="ReceivedCommand.WritesToLog"/>
    public bool WritesToLog { get; init; }

    public bool IsLargeWrite { get; private set; }

    private RequestMemory Node => ticket.Gate.Memory;

    private bool CanWaitAtPort => replyLimit > 0;

    /// <summary>Returns the memory for an evaluation at a port, which always releases it.</summary>
    /// <param name="gate">The node's gate.</param>
    /// <param name="replyLimit">The largest reply that the port has memory for.</param>
    /// <param name="clock">The node's monotonic clock, by which the tickets of other commands are overdue.</param>
    public static CommandMemory AtPort(LeaderGate gate, int replyLimit, Func<TimeSpan> clock) =>
        new(new LeaderTicket(gate, deadline: TimeSpan.MaxValue), replyLimit, inputBytes: 0, clock);

    public static long SizeOf(Reply reply) => ItemBytes + reply switch
    {
        Reply.Bytes bytes => bytes.Value.Length,
        Reply.Status status => status.Word.Length,
        Reply.Error error => error.Code.Length + error.Text.Length,
        Reply.List { Items: PackedStrings strings } => (ItemBytes * strings.Count) + strings.ValueBytes,
        Reply.List list => list.Items.Sum(SizeOf),
        Reply.Map map => map.Entries.Sum(static entry => entry.Key.Length + SizeOf(entry.Value)),
        Reply.Marked marked => SizeOf(marked.Plain),
        _ => 0,
    };

    public bool TryHold(long total)
    {
        var isHeavy = total > LightBytes + replyLimit + (2L * inputBytes);
        if (isHeavy && CanWaitAtPort && replyLimit < HeavyLimit) return Refuse(HeavyLimit);
        return TryCharge(total, needs: HeavyLimit);
    }

    /// <summary>Replaces the charge for the work by that for its result. Returns false if that must be discarded.</summary>
    public bool TryKeep(long replyBytes, long writtenBytes, BucketKey key)
    {
        if (Needs > 0) return false;
        var replyFits = CanWaitAtPort ? replyBytes <= replyLimit : Node.AllowsUnreserved(replyBytes);
        if (!replyFits) return Refuse(replyBytes);

        // The batch refuses a larger change.
        var written = Math.Min(writtenBytes, BatchLimits.MaxWrittenBytes) - inputBytes;
        if (writtenBytes >= LargeValues.MinBytes && MustReturnToPort(written, key)) return Refuse(Math.Max(replyBytes, written));

        var paysForValue = written > Node.SmallReplyBytes && ticket.TryBecomeWriter(key);
        if (!paysForValue) written = 0;
        IsLargeWrite = written >= LargeValues.MinBytes;
        var total = replyBytes + (RequestMemory.CopiesOfWrite * written);
        if (total > Node.SmallReplyBytes) return TryCharge(total, needs: replyBytes + written);
        Release();
        return true;
    }

    public void Release() => ticket.ReleaseWork();

    /// <summary>Whether a large write must be discarded while its outcome is still known.</summary>
    private bool MustReturnToPort(long written, BucketKey key)
    {
        // The logs keep a batch after its reply, so no ticket limits how many they hold. Three leaders can pass this check at
        // once, and each node then holds the batches of all three.
        if (WritesToLog && Node.LogBacklog > Node.Limit / 4) return true;
        if (!CanWaitAtPort) return false;

        // It would probably time out while it is replicated.
        if (clock?.Invoke() > WriteBy) return true;

        // Neither gate has counted its bytes, as for a SETRANGE far into a new key. Any number could be in flight.
        return written > Math.Max(replyLimit, LargeValues.MinBytes) && !ticket.Gate.IsInUse(key);
    }

    private bool TryCharge(long total, long needs)
    {
        if (total > Node.MaxRequestBytes) TooLarge = new("ERR", $"the command {Node.NeedsTooMuch("Nothing was changed")}");
        if (TooLarge is not null) return Refuse(needs);
        var fits = ticket.TrySetWork(total, clock?.Invoke() ?? TimeSpan.Zero);
        if (!fits) return Refuse(needs);
        return true;
    }

    private bool Refuse(long needs)
    {
        Needs = (int)needs;
        return false;
    }
}
