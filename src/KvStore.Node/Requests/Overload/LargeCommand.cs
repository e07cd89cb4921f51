using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// The limit on small commands on large values, which their ports have taken for light ones. A leader starts only a few of
/// them, and returns the others to their ports, where no timeout runs. Thread-safe.
/// </summary>
internal static class LargeCommand
{
    /// <summary>The limit on the values in use, for commands that can wait at their ports.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>Returns the refusal of a first attempt, or null if it may start.</summary>
    /// <param name="memory">The node's memory.</param>
    /// <param name="request">The command.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="use">The use of a large value, which must be ended with the reply; null if there is none.</param>
    public static IWireMessage? Reserve(
        RequestMemory memory, ClientProtocol.RunCommand request, TimeSpan now, out ValuesInUse.Use? use)
    {
        use = null;
        var bytes = memory.LargeValues.SizeOf(request.Key);
        if (bytes <= 2L * request.Invocation.Length) return null;
        var canWait = request.ReplyLimit > 0;
        var isPart = canWait && request.Kind == InvocationKind.TransactionStep
            && TransactionStep.Decode(request.Invocation) is { IsDecidedByLog: true, HasPart: true };
        // Only a reservation gives a command a limit above the first one. The first limit of a part is small.
        var needs = isPart ? bytes : Math.Max(bytes, RequestMemory.MaxFirstReplyBytes + 1);
        if (needs <= request.ReplyLimit || !(isPart || request.Kind == InvocationKind.Command)) return null;
        use = memory.InUse.TryBegin(request.Key, bytes, canWait ? MaxBytes : memory.Limit, now + request.Budget, now);
        if (use is not null) return null;
        if (!canWait) return new ClientProtocol.Busy(request.Request);
        var refusal = new ReplyShortage(needs, isPart ? request.Key.Key.Memory : default).ReplyTo(request.Request);
        return isPart ? refusal with { Answer = StepResult.Encode(StepOutcome.Rejected, refusal.Answer) } : refusal;
    }
}
