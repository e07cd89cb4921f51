using System.Net;
using System.Text.Json;

namespace KvStore.EndToEnd.Users;

/// <summary>The addresses of a node, as <c>kv up</c> prints them.</summary>
internal sealed record AnnouncedNode(IPEndPoint Redis, Uri Http, IPEndPoint Console, string Remoting)
{
    public HttpApi Api => new(Http.Port);

    /// <summary>Reads the output of <c>kv up --json</c>.</summary>
    public static AnnouncedNode[] AllIn(string output)
    {
        using var json = JsonDocument.Parse(output);
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray().Select(Of)];
    }

    private static AnnouncedNode Of(JsonElement node)
    {
        return new(IPEndPoint.Parse(Text("redis")), new Uri(Text("http")), IPEndPoint.Parse(Text("console")), Text("remoting"));

        string Text(string name) => node.GetProperty(name).GetString()!;
    }
}
