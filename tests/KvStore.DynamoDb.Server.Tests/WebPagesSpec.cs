using System.Net;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;

namespace KvStore.DynamoDb.Server.Tests;

[Collection(nameof(PortNode))]
public sealed class WebPagesSpec(PortNode node)
{
    private const string AllowOrigin = "Access-Control-Allow-Origin", Asked = "authorization,x-amz-target";

    [Theory]
    [InlineData("http://localhost:4200", "http://localhost:4200", true)]
    [InlineData("HTTPS://App.Example:443/", "https://app.example", true)]
    [InlineData("https://a.example, http://localhost:*", "http://localhost:5173", true)]
    [InlineData("http://[::1]:*", "http://[::1]", true)]
    [InlineData("http://localhost:4200", "http://localhost:4201", false)]
    [InlineData("https://app.example:*", "http://app.example", false)]
    [InlineData("http://localhost:*", "http://localhost.example", false)]
    [InlineData("http://localhost:*", "null", false)]
    public void An_origin_matches_by_scheme_host_and_port(string allowed, string origin, bool expected) =>
        Assert.Equal(expected, Read($"allowed-origins = \"{allowed}\"").Contains(origin));

    [Fact]
    public void No_origin_is_allowed_by_default() => Assert.Same(AllowedOrigins.None, Read(""));

    [Theory]
    [InlineData("*")]
    [InlineData("localhost:4200")]
    [InlineData("https://*.example.com")]
    [InlineData("http://localhost:4200/app")]
    public void An_invalid_origin_stops_the_start(string origin) => Assert.Contains(
        "is not an origin",
        Assert.Single(Assert.Throws<SettingsException>(() => Read($"allowed-origins = [\"{origin}\"]")).Mistakes));

    [Fact]
    public async Task An_allowed_page_passes_the_preflight_and_can_read_replies_and_errors()
    {
        using var preflight = await Send(HttpMethod.Options, node.Port.Address, PortNode.AllowedOrigin);
        Assert.Equal(HttpStatusCode.NoContent, preflight.StatusCode);
        Assert.Equal(PortNode.AllowedOrigin, Assert.Single(preflight.Headers.GetValues(AllowOrigin)));
        Assert.Equal(Asked, Assert.Single(preflight.Headers.GetValues("Access-Control-Allow-Headers")));

        var answer = await node.Port.Send("ListTables", "{}", request => request.Headers.Add("Origin", PortNode.AllowedOrigin));
        Assert.Equal(200, answer.Status);
        using var error = await Send(HttpMethod.Post, node.Port.Address, PortNode.AllowedOrigin);
        Assert.Equal((HttpStatusCode.BadRequest, true), (error.StatusCode, error.Headers.Contains(AllowOrigin)));
    }

    [Fact]
    public async Task Other_pages_and_the_HTTP_port_stay_closed()
    {
        using var other = await Send(HttpMethod.Options, node.Port.Address, "http://localhost:1");
        Assert.Equal((HttpStatusCode.Forbidden, false), (other.StatusCode, other.Headers.Contains(AllowOrigin)));
        Assert.Contains("dynamodb.allowed-origins", await other.Content.ReadAsStringAsync());
        using var http = await Send(HttpMethod.Get, new Uri(node.HttpEndpoint.Address, "/v1/tables"), PortNode.AllowedOrigin);
        Assert.Equal(HttpStatusCode.Forbidden, http.StatusCode);
    }

    private static AllowedOrigins Read(string setting) =>
        TestListeners.Parse($"{DynamoDbListenerSettings.Section} {{\nenabled = on\n{setting}\n}}").DynamoDb!.Origins;

    private async Task<HttpResponseMessage> Send(HttpMethod method, Uri address, string origin)
    {
        using var request = new HttpRequestMessage(method, address);
        request.Headers.Add("Origin", origin);
        request.Headers.Add("Access-Control-Request-Headers", Asked);
        return await node.Http.SendAsync(request);
    }
}
