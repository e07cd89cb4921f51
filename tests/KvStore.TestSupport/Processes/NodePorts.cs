using System.Net;

namespace KvStore.TestSupport.Processes;

/// <summary>The ports of a node.</summary>
internal sealed record NodePorts(int Remoting, int Resp, int Http, int Console)
{
    public int DynamoDb => Http - 80;

    public IPEndPoint RespEndpoint => new(IPAddress.Loopback, Resp);

    /// <summary>Returns the ports that kv up would assign to a node.</summary>
    public static NodePorts Of(int offset, int number) =>
        new(4052 + offset + number, 6379 + offset + number, 8079 + offset + number, 9109 + offset + number);
}
