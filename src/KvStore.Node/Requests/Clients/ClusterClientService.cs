using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// The service behind <c>/user/kv/coordinator</c> for <c>ClusterClient</c>. As an actor reference it serves the receptionist,
/// whose requests are filtered as remote although their sender is a local actor. Thread-safe.
/// </summary>
internal sealed class ClusterClientService(IActorRef coordinator, ClusterId cluster, ClientAdmission admission, TextRequests text)
    : MinimalActorRef
{
    public override ActorPath Path => coordinator.Path;

    public override IActorRefProvider Provider => ((IInternalActorRef)coordinator).Provider;

    /// <summary>Starts a request. Returns the login of a text request, or null if there is none.</summary>
    public async Task<Login?> Serve(ClientOrigin origin, object message, IActorRef client)
    {
        if (message is IWireMessage received)
        {
            var request = ClientFilter.Open(received, cluster, out var answer);
            if (answer is not null) client.Tell(answer, coordinator);
            else if (request is not null) await admission.Forward(origin, request, client);
            return null;
        }
        var (user, password, words) = TextRequests.Parse(message);
        var (_, result) = await admission.LogIn(origin, user, password);
        if (result.Login is { } login) text.Serve(login, words, client);
        else client.Tell(TextRequests.Failure(result.IsTemporary ? result.Message : DenialText.OfLogin(result.Message)));
        return result.Login;
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is string or string[] or IWireMessage) _ = Serve(admission.RemotingOrigin, message, sender);
    }
}
