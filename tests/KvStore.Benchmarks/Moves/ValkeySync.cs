using System.Diagnostics;
using System.Text;
using KvStore.Benchmarks.Capacity;
using KvStore.Benchmarks.Requests.Peers;
using KvStore.TestSupport.InProcess;

namespace KvStore.Benchmarks.Moves;

/// <summary>Measures the full sync of a new Valkey replica, with the settings of <see cref="ValkeyPeer"/>.</summary>
internal static class ValkeySync
{
    /// <summary>Returns the seconds from REPLICAOF until the running replica has loaded every session.</summary>
    public static double Measure(string program, int sessions)
    {
        using var primary = Start(program);
        SessionWriter.Write([primary.Endpoint], sessions, index => index);
        Await(primary, "persistence", "aof_rewrite_in_progress:0");
        using var replica = Start(program);
        using var connection = new RespConnection(replica.Endpoint);
        var clock = Stopwatch.StartNew();
        connection.Require("REPLICAOF", $"{primary.Endpoint.Address}", $"{primary.Port}");
        Await(replica, "replication", "master_link_status:up");
        var seconds = clock.Elapsed.TotalSeconds;
        Await(replica, "keyspace", $"keys={sessions},");
        return seconds;
    }

    private static RedisServer Start(string program) =>
        RedisServer.Start(program, FreePorts.Next(), ValkeyPeer.Settings).GetAwaiter().GetResult();

    private static void Await(RedisServer server, string section, string text) => server.Until(
        connection => Encoding.ASCII.GetString(connection.Call("INFO", section).Value.Span)
            .Contains(text, StringComparison.Ordinal),
        $"Valkey reports {text}").GetAwaiter().GetResult();
}
