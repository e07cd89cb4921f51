using KvStore.Core.Calls;
using KvStore.Core.Leaders;
using KvStore.Core.Transactions;
using KvStore.Node.Leaders;
using KvStore.Node.Overload;

namespace KvStore.Node.Coordination;

/// <summary>
/// Adds up the large states that a batch reads for its commands, and charges them to one ticket. Owned by a
/// <see cref="QuorumBatch"/>.
/// </summary>
internal sealed class LargeReads(LeaderGate gate, TimeSpan deadline)
{
    /// <summary>The room for the clocks of the states, which the limit on values does not count.</summary>
    private const int MarginBytes = 1 << 20;

    private LeaderTicket? _ticket;
    private long _expectedBytes;

    /// <summary>Whether the sizes that replicas have reported exceed what a batch may read.</summary>
    public bool IsOverBudget => _expectedBytes > BatchLimits.MaxRead + MarginBytes;

    /// <summary>The size of the state that did not fit; otherwise 0.</summary>
    public int Missing { get; private set; }

    /// <summary>Returns null for a batch that must not be refused, because it settles an earlier attempt or step.</summary>
    public static LargeReads? Of(CommandBatch batch, LeaderGate gate) =>
        gate.Memory.Reads is not null && batch.Calls.All(MayBeRefused) ? new LargeReads(gate, batch.Deadline) : null;

    /// <summary>Counts a key's reported size, before its state is loaded.</summary>
    public void Expect(int bytes) => _expectedBytes += bytes;

    public bool TryReserve(int bytes, TimeSpan now)
    {
        if (IsOverBudget) return false;
        _ticket ??= new LeaderTicket(gate, deadline);
        var fits = _ticket.TryAddRead(bytes, now);
        if (!fits) Missing = bytes;
        return Missing == 0;
    }

    public void Release() => _ticket?.Release();

    private static bool MayBeRefused(BatchCall call)
    {
        if (call.IsRepeat) return false;
        return call.Function is CommandFunction or PartStep { Commands: CommandFunction };
    }
}
