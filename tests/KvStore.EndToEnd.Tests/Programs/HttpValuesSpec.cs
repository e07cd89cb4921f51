using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// Values of a real cluster, written and read by curl at one node and another, as docs/clients/http.md shows it.
/// </summary>
[Trait("Part", "programs")]
public sealed class HttpValuesSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task A_value_that_curl_writes_at_one_node_is_read_at_another_and_by_Redis_clients()
    {
        Assert.Equal("204", await Status(1, "cart", "-X", "PUT", "--data-binary", "milk"));
        Assert.Equal("milk", await Curl(2, "cart?r=3&strict"));
        Assert.Equal("milk", await Cluster.Redis(3, "GET", "cart"));

        var seen = await Curl(2, "cart", "-o", "/dev/null", "-w", "%header{etag}");
        Assert.Equal("204", await Status(1, "cart", "-X", "PUT", "--data-binary", "milk,eggs", "-H", $"If-Match: {seen}"));
        Assert.Equal("412", await Status(3, "cart", "-X", "PUT", "--data-binary", "milk,tea", "-H", $"If-Match: {seen}"));
        Assert.Equal("204", await Status(3, "cart?overwrite=false", "-X", "PUT", "--data-binary", "milk,tea"));
        var siblings = JsonSerializer.Deserialize<JsonElement>(await Curl(2, "cart?r=3")).GetProperty("siblings");
        var values = siblings.EnumerateArray().Select(one => one.GetProperty("base64").GetString());
        Assert.Equal(["bWlsayx0ZWE=", "bWlsayxlZ2dz"], values.Order(StringComparer.Ordinal));

        Assert.Equal("204", await Status(2, "cart", "-X", "DELETE"));
        Assert.Equal("404", await Status(3, "cart?r=3"));
    }

    private Task<string> Status(int node, string key, params string[] arguments) =>
        Curl(node, key, ["-o", "/dev/null", "-w", "%{http_code}", .. arguments]);

    private async Task<string> Curl(int node, string key, params string[] arguments) => (await Programs.Run(
        "curl", ["-s", .. arguments, $"http://127.0.0.1:{Cluster.HttpPort(node)}/v1/keys/{key}"])).Output;
}
