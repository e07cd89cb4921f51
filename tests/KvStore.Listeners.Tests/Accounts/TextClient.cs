using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>A program with Akka.NET's <c>ClusterClient</c>, and by default with Akka.NET's own transport.</summary>
internal sealed class TextClient : IAsyncDisposable
{
    public const string Coordinator = "/user/kv/coordinator";

    /// <param name="node">The node to contact.</param>
    /// <param name="settings">Further settings under <c>akka.remote.dot-netty.tcp</c>.</param>
    public TextClient(AccountsFixture node, string settings = "")
    {
        System = ActorSystem.Create("kv", ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            akka.remote.dot-netty.tcp { {{settings}} }
            """).WithFallback(ClusterClientReceptionist.DefaultConfig()).WithFallback(DistributedPubSub.DefaultConfig()));
        Node = $"{(node.UsesTls ? "akka.ssl.tcp" : "akka.tcp")}://kv@127.0.0.1:{node.RemotingPort}";
        Client = System.ActorOf(ClusterClient.Props(
            ClusterClientSettings.Create(System).WithInitialContacts([ActorPath.Parse($"{Node}/system/receptionist")])));
    }

    public ActorSystem System { get; }

    public string Node { get; }

    public IActorRef Client { get; }

    /// <summary>Returns the reply, the values of a get separated by commas, or the message of a failure.</summary>
    public Task<string> Ask(object request) => AskClient(new ClusterClient.Send(Coordinator, request, localAffinity: true));

    public Task<string> AskWords(params string[] words) => Ask(words);

    public async Task<string> AskClient(object message)
    {
        try
        {
            var reply = await Client.Ask<object>(message, WireConnection.Timeout);
            return reply as string ?? string.Join(',', (string[])reply);
        }
        catch (InvalidOperationException problem)
        {
            return problem.Message;
        }
    }

    public async ValueTask DisposeAsync() => await System.Terminate();
}
