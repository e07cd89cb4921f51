using System.Net;
using System.Text;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>A peer that speaks the Redis protocol, and so gets its load from the same code as the nodes.</summary>
internal abstract class RespPeer(PeerServers servers, RequestsPlan plan) : Peer(servers, plan)
{
    protected const string PrimaryReads = "asks only the primary. After a failover, it can miss acknowledged writes";

    /// <summary>Returns the text of a reply, or of an error.</summary>
    protected static string Call(IPEndPoint endpoint, params string[] command)
    {
        using var connection = new RespConnection(endpoint);
        var answer = connection.Call(command);
        return answer.Error ?? Encoding.ASCII.GetString(answer.Value.Span);
    }

    protected void UntilReplyHas(int server, string text, params string[] command) => Servers.Until(
        server, endpoint => Call(endpoint, command).Contains(text, StringComparison.Ordinal), $"replies {text} to {command[0]}");

    protected override bool HasBothReplicas() =>
        Call(Servers.Primary, "INFO", "replication").Contains("connected_slaves:2", StringComparison.Ordinal);

    /// <summary>Starts servers that take the options of Redis, and waits until a write reaches both replicas.</summary>
    protected void StartLikeRedis(string[] settings)
    {
        Servers.Start((endpoint, folder) =>
            ["--bind", $"{endpoint.Address}", "--port", $"{endpoint.Port}", "--dir", folder, .. settings]);
        UntilReplyHas(0, "PONG", "PING");
        for (var replica = 1; replica < PeerServers.Count; replica++)
            UntilReplyHas(replica, "OK", "SLAVEOF", $"{Servers.Primary.Address}", $"{Servers.Primary.Port}");
        Servers.Until(0, _ => HasBothReplicas(), "has two replicas");
        Servers.Until(0, ReachesBothReplicas, "writes to both replicas");
    }

    private static bool ReachesBothReplicas(IPEndPoint primary)
    {
        using var connection = new RespConnection(primary);
        connection.Require("SET", "ready", "yes");
        return connection.Call("WAIT", "2", "1000").Value.Span.SequenceEqual("2"u8);
    }
}
