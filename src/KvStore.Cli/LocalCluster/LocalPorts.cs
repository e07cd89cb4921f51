using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace KvStore.Cli.LocalCluster;

/// <summary>Checks the ports of local nodes before any of them is started.</summary>
internal static class LocalPorts
{
    public const string StopTheOther = "Stop that program: a cluster's ports cannot change.";

    public const string StopOrMove = "Stop that program, or choose other ports, for example with --port-offset 100.";

    /// <summary>Moves the Redis port, which kv itself does not use.</summary>
    private const string RedisVariable = "KV_STORE__LISTENERS__RESP__PORT";

    /// <summary>A process that has just ended holds its ports until its last thread has.</summary>
    private static readonly TimeSpan ReleasedWithin = TimeSpan.FromSeconds(2);

    /// <summary>A node can run without its console and its DynamoDB port, so those are not required.</summary>
    /// <param name="nodes">The nodes that are about to start.</param>
    /// <param name="remedy">The last sentence of the error message.</param>
    /// <exception cref="CliException">A port is taken.</exception>
    public static void RequireFree(IEnumerable<LocalNode> nodes, string remedy)
    {
        var taken = nodes.SelectMany(RequiredBy).Where(port => !IsFree(port)).ToList();
        var waited = Stopwatch.StartNew();
        while (taken.Count > 0 && waited.Elapsed < ReleasedWithin)
        {
            Thread.Sleep(50);
            taken.RemoveAll(IsFree);
        }
        if (taken.Count == 0) return;
        throw new CliException(
            ExitCode.Failed,
            $"another cluster or program uses {(taken.Count == 1 ? "port" : "ports")} {string.Join(", ", taken.Order())} "
            + $"of 127.0.0.1; nothing was started. {remedy}");
    }

    public static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static int[] RequiredBy(LocalNode node) => Environment.GetEnvironmentVariable(RedisVariable) is null
        ? [node.RemotingPort, node.RespPort, node.HttpPort]
        : [node.RemotingPort, node.HttpPort];
}
