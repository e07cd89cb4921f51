using KvStore.Core.Calls;
using KvStore.Core.Leaders;
using KvStore.Core.SloppyCommit;
using KvStore.Core.Transactions;
using KvStore.Node.Leaders;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Reserves the large states that a batch reads. Without memory, the batch is refused: waiting would use up the time for its
/// write. Owned by a <see cref="QuorumBatch"/>.
/// </summary>
internal sealed class BatchMemory(RequestMemory reads)
{
    /// <summary>The room for the clocks of the states, which the limit on values does not count.</summary>
    private const int MarginBytes = 1 << 20;

    private RequestMemory.Share? _share;
    private long _expectedBytes;

    /// <summary>Whether the sizes that replicas have reported exceed what a batch may read.</summary>
    public bool IsOverBudget => _expectedBytes > BatchLimits.MaxRead + MarginBytes;

    /// <summary>The size of the state that did not fit; otherwise 0.</summary>
    public int Missing { get; private set; }

    /// <summary>Returns null for a batch that must not be refused, because it settles an earlier attempt or step.</summary>
    public static BatchMemory? Of(CommandBatch batch, RequestMemory node) =>
        node.Reads is { } stage && batch.Calls.All(static call => !call.IsRepeat
            && call.Function is CommandFunction or SloppyStep { Role: not ReservationRole.Settles, Part: CommandFunction }
                or PartStep { Commands: CommandFunction })
            ? new BatchMemory(stage)
            : null;

    /// <summary>Counts a key's reported size, before its state is loaded.</summary>
    public void Expect(int bytes) => _expectedBytes += bytes;

    public bool TryReserve(int bytes)
    {
        if (IsOverBudget) return false;
        if (!(_share ??= reads.Open()).TryTake(bytes)) Missing = bytes;
        return Missing == 0;
    }

    public IWireMessage RefusalOf(BatchCall call)
    {
        var command = CommandFunction.CommandOf(call.Function)!;
        if (command.ReplyLimit == 0) return new ClientProtocol.Busy(call.Request);
        var answer = command.Refusal(Missing).Answer;
        if (call.Function is SloppyStep or PartStep) answer = StepResult.Encode(StepOutcome.Rejected, answer);
        return new ClientProtocol.CommandDone(call.Request, RequestResult.Done, CommandFailure.None, answer);
    }

    public void Release() => _share?.Dispose();
}
