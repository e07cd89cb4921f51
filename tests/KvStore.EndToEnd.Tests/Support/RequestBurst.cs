using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.EndToEnd;

/// <summary>One request, which many clients send at once. The node closes the connection after its reply.</summary>
/// <param name="Name">Identifies it in a failure.</param>
/// <param name="PortOf">Returns a node's port for it.</param>
/// <param name="Bytes">The request.</param>
internal sealed record RequestBurst(string Name, Func<RealCluster, int, int> PortOf, byte[] Bytes)
{
    /// <summary>At the start of a request, each client replaces this by its number.</summary>
    public const string Own = "??";

    public static RequestBurst Redis(params string[][] commands) => new(
        $"{commands[^1][0]} with {commands[^1].Length} words", (cluster, node) => cluster.RespPort(node),
        commands.Append(["QUIT"]).Select(RespConnection.Encode).Aggregate((byte[] all, byte[] next) => [.. all, .. next]));

    public static RequestBurst Http(string line, string body = "", string headers = "") => new(
        line, (cluster, node) => cluster.HttpPort(node), Encoding.ASCII.GetBytes(
            $"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}"));

    public static RequestBurst DynamoDb(string operation, string body) => Http(
        "POST /", body.Replace('\'', '"'),
        $"X-Amz-Target: DynamoDB_20120810.{operation}\r\nX-Amz-Date: 20260101T000000Z\r\n"
        + "Authorization: AWS4-HMAC-SHA256 Credential=local, SignedHeaders=host, Signature=0\r\n") with
    {
        Name = $"{operation} of {body.Length} bytes",
        PortOf = (cluster, node) => new Uri(cluster.DynamoDbEndpoint(node)).Port,
    };

    /// <summary>
    /// Returns the first line of each reply that says more than OK. Most clients use the first node. Each has a thread, because
    /// the node disconnects one that stalls while it waits for the thread pool.
    /// </summary>
    public Task<string[]> Send(RealCluster cluster, int clients) =>
        Task.WhenAll(Enumerable.Range(0, clients).Select(number => Task.Factory.StartNew(
            () => Exchange(PortOf(cluster, Math.Max(1, (number % 8) - 4)), number),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))).WaitAsync(TimeSpan.FromMinutes(30));

    private string Exchange(int port, int number)
    {
        using var client = new TcpClient();
        client.Connect(IPAddress.Loopback, port);
        var stream = client.GetStream();
        var start = new byte[200];
        try
        {
            var head = Encoding.Latin1.GetString(Bytes, 0, Math.Min(Bytes.Length, 1000));
            stream.Write(Encoding.Latin1.GetBytes(head.Replace(Own, $"{number:D2}", StringComparison.Ordinal)));
            stream.Write(Bytes.AsSpan(head.Length));
            var length = stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
            stream.CopyTo(Stream.Null);
            var lines = Encoding.ASCII.GetString(start, 0, length).Split("\r\n");
            return lines.FirstOrDefault(line => line is not ("+OK" or "+QUEUED" or ""), lines[0]);
        }
        catch (IOException)
        {
            // A node may refuse an HTTP request before it has read the body.
            return "closed";
        }
    }
}
