using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using KvStore.Simulator.Expectations;

namespace KvStore.EndToEnd.Users;

/// <summary>A program that sends the requests of a <see cref="TextPort"/> with only Akka.NET's <c>ClusterClient</c>.</summary>
internal sealed class RealClusterClient : IDisposable
{
    private static readonly TimeSpan ReplyWithin = TimeSpan.FromSeconds(6);

    /// <summary>By default, the client would take longer to leave a dead node than the node is down.</summary>
    private readonly ActorSystem _system = ActorSystem.Create("program", ConfigurationFactory.ParseString("""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.cluster.client { heartbeat-interval = 500ms, acceptable-heartbeat-pause = 2s }
        akka.cluster.client.establishing-get-contacts-interval = 1s
        """).WithFallback(ClusterClientReceptionist.DefaultConfig()).WithFallback(DistributedPubSub.DefaultConfig()));

    private readonly IActorRef _client;

    public RealClusterClient(IEnumerable<AnnouncedNode> nodes)
    {
        var contacts = nodes.Select(node => ActorPath.Parse($"akka.tcp://kv@{node.Remoting}/system/receptionist"));
        _client = _system.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(_system).WithInitialContacts([.. contacts])));
    }

    public async Task<(string[] Values, string? Error)> Ask(string[] words)
    {
        try
        {
            var request = new ClusterClient.Send("/user/kv/coordinator", words, localAffinity: true);
            var reply = await _client.Ask<object>(request, ReplyWithin);
            return (reply is "OK" ? [] : (string[])reply, null);
        }
        catch (AskTimeoutException)
        {
            return ([], TextPort.NoReply);
        }
        catch (InvalidOperationException problem)
        {
            return ([], problem.Message);
        }
    }

    public void Dispose() => _system.Dispose();
}
