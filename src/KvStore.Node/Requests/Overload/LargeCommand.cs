using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// The reply address of a small command on a large value, which its port has taken for a light one. A leader starts only a few of
/// them, and returns the others to their ports, where no timeout runs. Thread-safe.
/// </summary>
internal sealed class LargeCommand(ValuesInUse values, ValuesInUse.Use use, IActorRef client) : MinimalActorRef
{
    /// <summary>The limit on the values in use, for commands that can wait at their ports.</summary>
    public const int MaxBytes = 4 << 20;

    public override ActorPath Path => client.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)client).Provider;

    /// <summary>Returns the reply address with which a first attempt starts, or null after it has refused it.</summary>
    public static IActorRef? Admit(RequestMemory memory, ClientProtocol.RunCommand request, IActorRef client, TimeSpan now)
    {
        var bytes = memory.LargeValues.SizeOf(request.Key);
        if (bytes <= 2L * request.Invocation.Length) return client;
        var canWait = request.ReplyLimit > 0;
        var isPart = canWait && request.Kind == InvocationKind.TransactionStep
            && TransactionStep.Decode(request.Invocation) is { IsDecidedByLog: true, HasPart: true };
        // Only a reservation gives a command a limit above the first one. The first limit of a part is small.
        var needs = isPart ? bytes : Math.Max(bytes, RequestMemory.MaxFirstReplyBytes + 1);
        if (needs <= request.ReplyLimit || !(isPart || request.Kind == InvocationKind.Command)) return client;
        if (memory.InUse.TryBegin(request.Key, bytes, canWait ? MaxBytes : memory.Limit, now + request.Budget, now) is { } begun)
            return new LargeCommand(memory.InUse, begun, client);
        var refusal = new ReplyShortage(needs, isPart ? request.Key.Key.Memory : default).ReplyTo(request.Request);
        if (isPart) refusal = refusal with { Answer = StepResult.Encode(StepOutcome.Rejected, refusal.Answer) };
        if (canWait) client.Tell(refusal, ActorRefs.NoSender);
        else client.Tell(new ClientProtocol.Busy(request.Request), ActorRefs.NoSender);
        return null;
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        values.End(use);
        client.Tell(message, sender);
    }
}
