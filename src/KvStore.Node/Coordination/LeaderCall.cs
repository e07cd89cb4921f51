using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Leaders;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>A command that is queued at its leader, with the client that awaits the reply.</summary>
internal sealed class LeaderCall(ClientProtocol.RunCommand request, IKeyFunction function, TimeSpan deadline, IActorRef client)
    : BatchCall(request.Request, function, deadline)
{
    public void Tell() => client.Tell(new ClientProtocol.CommandDone(Request, Result, Failure, Answer));

    public void Tell(RequestResult result, CommandFailure failure) =>
        client.Tell(new ClientProtocol.CommandDone(Request, result, failure, default));
}
