using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests which origins the HTTP listener accepts.</summary>
public sealed class SameOriginMiddlewareSpec
{
    [Theory]
    [InlineData("localhost:8080")]
    [InlineData("LOCALHOST")]
    [InlineData("127.0.0.1:8080")]
    [InlineData("127.0.0.53")]
    [InlineData("[::1]:8080")]
    [InlineData("")]
    public async Task A_request_that_names_this_machine_passes(string host) => Assert.Equal(200, (await Ask(host)).Status);

    [Theory]
    [InlineData("rebound.example:8080")]
    [InlineData("localhost.example")]
    [InlineData("127.0.0.1.example:8080")]
    [InlineData("10.0.0.1:8080")]
    public async Task A_request_that_names_another_host_is_refused_with_a_message(string host)
    {
        var (status, body) = await Ask(host, $"http://{host}");
        Assert.Equal(403, status);
        Assert.Contains("has a host name that is not this machine's. Nothing was changed.", body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/health/ready", 200)]
    [InlineData("/health/live", 200)]
    [InlineData("/", 200)]
    [InlineData("", 200)]
    [InlineData("/healthy", 403)]
    [InlineData("/v1/status", 403)]
    public async Task A_load_balancer_may_ask_for_health_in_any_name(string path, int status) =>
        Assert.Equal(status, (await Ask("kv.example.org", path: path)).Status);

    [Theory]
    [InlineData("kv.example.org", 200)]
    [InlineData("KV.example.org:8443", 200)]
    [InlineData("example.org", 403)]
    [InlineData("evil.kv.example.org", 403)]
    public async Task A_proxy_on_this_machine_passes_requests_on_in_the_public_name(string host, int status) =>
        Assert.Equal(status, (await Ask(host, publicName: "kv.example.org")).Status);

    [Theory]
    [InlineData("http://localhost:8080", 200)]
    [InlineData("http://localhost:3000", 403)]
    [InlineData("http://127.0.0.1:8080", 403)]
    [InlineData("null", 403)]
    public async Task A_browser_request_is_accepted_only_from_the_same_origin(string origin, int status) =>
        Assert.Equal(status, (await Ask("localhost:8080", origin)).Status);

    [Theory]
    [InlineData("kv.example.org:8080", null, 200)]
    [InlineData("rebound.example:8080", "http://rebound.example:8080", 403)]
    [InlineData("kv:8080", "http://kv:8080", 200)]
    [InlineData("kv:8080", "http://elsewhere.example:8080", 403)]
    public async Task Outside_loopback_a_program_may_use_any_name_and_other_sites_cannot_write(
        string host, string? origin, int status) => Assert.Equal(status, (await Ask(host, origin, isLoopback: false)).Status);

    [Theory]
    [InlineData("localhost:8080", true)]
    [InlineData("192.0.2.1:8080", true)]
    [InlineData("[2001:db8::1]:8080", true)]
    [InlineData("kv_1:8080", true)]
    [InlineData("kv-0.kv.shop.svc.cluster.local", true)]
    [InlineData("host.docker.internal", true)]
    [InlineData("public.example", true)]
    [InlineData("node.example", true)]
    [InlineData("rebound.example", false)]
    [InlineData("rebound.example.", false)]
    [InlineData("kv.svc.example", false)]
    public void Without_TLS_and_a_login_a_browser_reads_only_under_a_name_that_no_site_can_own(string host, bool passes)
    {
        Assert.Equal(passes, Passes("http", isOpen: true));
        Assert.True(Passes("https", isOpen: true) && Passes("http", isOpen: false));

        bool Passes(string scheme, bool isOpen)
        {
            var request = new DefaultHttpContext().Request;
            request.Scheme = scheme;
            request.Host = new HostString(host);
            request.Headers.AcceptLanguage = "*";
            return new SameOriginMiddleware(false, "public.example") { NodeName = "node.example", IsOpen = () => isOpen }
                .WhyRefused(request, isHealthCheck: false) is null;
        }
    }

    private static async Task<(int Status, string Body)> Ask(
        string host, string? origin = null, bool isLoopback = true, string path = "/v1/keys/fruit", string? publicName = null)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext();
        context.Request.Scheme = "http";
        context.Request.Host = new HostString(host);
        context.Request.Path = path;
        context.Response.Body = body;
        if (origin is not null) context.Request.Headers.Origin = origin;
        await new SameOriginMiddleware(isLoopback, publicName).Check(context, _ => Task.CompletedTask);
        return (context.Response.StatusCode, System.Text.Encoding.UTF8.GetString(body.ToArray()));
    }
}
