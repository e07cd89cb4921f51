using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// The service behind <c>/user/kv/coordinator</c> for <c>ClusterClient</c>. At its address it serves the receptionist,
/// whose requests are filtered as remote although their sender is a local actor. Thread-safe.
/// </summary>
internal sealed class ClusterClientService(IActorRef coordinator, ClusterId cluster, ClientLogins admission, TextRequests text)
{
    public IActorRef Address => field ??= new RouterAddress(coordinator, ServeReceptionist);

    /// <summary>Starts a request. Returns the login of a text request, or null if there is none.</summary>
    public async Task<Login?> Serve(ClientOrigin origin, object message, IClientChannel client)
    {
        if (message is IWireMessage received)
        {
            var request = ClientFilter.Open(received, cluster, out var answer);
            if (answer is not null) client.Deliver(answer);
            else if (request is not null) await admission.Forward(origin, request, client);
            return null;
        }
        var (user, password, words) = TextRequests.Parse(message);
        var (_, result) = await admission.LogIn(origin, user, password);
        if (result.Login is { } login) _ = text.Serve(login, words, client);
        else client.Deliver(TextRequests.Failure(result.IsTemporary ? result.Message : DenialText.OfLogin(result.Message)));
        return result.Login;
    }

    private IActorRef? ServeReceptionist(ref object message, IActorRef? sender)
    {
        if (message is string or string[] or IWireMessage)
            _ = Serve(admission.RemotingOrigin, message, new ActorChannel(sender ?? ActorRefs.Nobody, coordinator));
        return null;
    }
}
