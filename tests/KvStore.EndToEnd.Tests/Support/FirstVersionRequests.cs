using System.Net;

namespace KvStore.EndToEnd;

/// <summary>
/// The requests other than reads and writes that cluster version 1 supports. Every node must reply identically at every step of
/// an upgrade.
/// </summary>
internal static class FirstVersionRequests
{
    private static readonly HttpClient Http = new();

    private static readonly (string Command, string Answer)[] Commands =
    [
        ("MSET a 1 b 2", "+OK"), ("INCRBY a 4", ":5"), ("APPEND b x", ":2"), ("SETNX a 9", ":0"), ("MGET a b", "[$5, $2x]"),
        ("EXISTS a b c", ":2"), ("KEYS a", "[$a]"), ("GETDEL b", "$2x"), ("DEL a b", ":1"), ("GET a", "$"),
    ];

    /// <summary>Sends each command to a different node than the previous one.</summary>
    public static async Task AtRedisPorts(IReadOnlyList<RealNode> nodes, int first, string bucket)
    {
        foreach (var (index, (command, answer)) in Commands.Index())
        {
            using var connection = await RespClient.Connect(nodes[(first + index) % nodes.Count].Ports.Resp);
            await connection.Ask("KV.USE", bucket);
            Assert.Equal((bucket, command, answer), (bucket, command, $"{await connection.Ask(command.Split(' '))}"));
        }
    }

    /// <summary>An ETag from one node is valid at another node, once.</summary>
    public static async Task WithETag(RealNode reader, RealNode writer, string bucket)
    {
        Assert.Equal(HttpStatusCode.NoContent, await Put(null));
        using var read = await Http.GetAsync(UrlAt(reader));
        Assert.Equal(HttpStatusCode.NoContent, await Put(read.Headers.ETag!.Tag));
        Assert.Equal(HttpStatusCode.PreconditionFailed, await Put(read.Headers.ETag.Tag));

        Uri UrlAt(RealNode node) => new($"http://127.0.0.1:{node.Ports.Http}/v1/buckets/{bucket}/keys/page-{writer.Pid}");

        async Task<HttpStatusCode> Put(string? tag)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, UrlAt(writer)) { Content = new StringContent("text") };
            if (tag is not null) request.Headers.Add("If-Match", tag);
            using var answer = await Http.SendAsync(request);
            return answer.StatusCode;
        }
    }
}
