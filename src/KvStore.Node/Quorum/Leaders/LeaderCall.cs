using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Leaders;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>A command that is queued at its leader, with the client that awaits the reply.</summary>
internal sealed class LeaderCall(RequestEnvelope envelope, IKeyFunction function, TimeSpan deadline)
    : BatchCall(envelope.Request.Request, function, deadline)
{
    /// <summary>The effects of the prepared part that it commits, until a call has taken them.</summary>
    public StrongBox<CommandEffects?>? CommittedEffects { get; init; }

    /// <summary>Returns the effects to announce if the command has run in its batch; otherwise null.</summary>
    public CommandEffects? TakeEffects() => Result != RequestResult.Done ? null
        : CommittedEffects is { } committed ? Interlocked.Exchange(ref committed.Value, null)
        : (Function as CommandFunction)?.Effects;

    public IActorRef Client => envelope.ReplyTo;

    public override IMetered? Meter => envelope.Ticket?.Turn?.Meter;

    public ClientProtocol.CommandDone Reply() => new(Request, Result, Failure, Answer);

    public void RefuseForMemory(int needs) =>
        envelope.Reply(ReplyShortage.RefusalOf((ClientProtocol.RunCommand)envelope.Request, needs));

    public void Tell(RequestResult result, CommandFailure failure) =>
        envelope.Reply(new ClientProtocol.CommandDone(Request, result, failure, default));
}
