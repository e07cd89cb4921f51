using System.Net;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;
using KvStore.Parsers;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Http;

/// <summary>
/// Any input to the HTTP listener is parsed or rejected, uses memory in proportion to its size, and does not disturb other
/// clients.
/// </summary>
public sealed class GeneratedRequestsSpec(HttpNode node) : IClassFixture<HttpNode>
{
    /// <summary>ASP.NET's memory for one request, plus room for a body.</summary>
    private const int Request = 256 * 1024;

    private const int BytesPerByte = 400;

    private static readonly Ring Ring = RingPlanner.Create(
        new ClusterId(1, 2), [RingMember.Of(new NodeId(1, 1), "a:4053", "r1")], 64, 1);

    [Fact]
    public void Any_body_and_any_query_are_parameters_or_refused() => ParserFuzzer.Run(
        [.. new[] { "n=2&policy=lww&ttl=%39%30", """{"n": 2, "sloppy": false, "policy": "l\u0077w", "ttl": null}""" }
            .Select(Encoding.UTF8.GetBytes)],
        bytes => AreParameters("application/json", bytes, "") | AreParameters("application/x-www-form-urlencoded", bytes, "")
            | AreParameters("text/plain", [], $"?{Encoding.Latin1.GetString(bytes)}"),
        BytesPerByte, Request);

    [Fact]
    public void Any_path_and_any_query_name_a_key_or_none() => ParserFuzzer.Run(
        [.. new[] { "/v1/keys/a%2Fb/%FF+c", "/v1/buckets/default/keys/a", "/v1/keys?x=1&key=a%20+b%FF" }
            .Select(Encoding.UTF8.GetBytes)],
        bytes =>
        {
            var target = Encoding.Latin1.GetString(bytes);
            var query = target.IndexOf('?', StringComparison.Ordinal);
            return PathBytes.After(target, 2).TryGet(out var key, out _) && key.Length > 0
                | (query >= 0 && QueryBytes.Find(new QueryString(target[query..]), "key") is not null);
        },
        BytesPerByte);

    [Fact]
    public async Task No_input_from_one_client_keeps_another_from_being_served() => await PortFuzzer.Run(
        new IPEndPoint(IPAddress.Loopback, node.Http.BaseAddress!.Port),
        [
            .. new[]
            {
                "GET /v1/keys/a%2Fb?r=1 HTTP/1.1\r\nHost: 127.0.0.1\r\nIf-None-Match: \"AQAB\"\r\n\r\n",
                "PUT /v1/keys/a HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 5\r\n\r\nvalue",
                "PUT /v1/keys/a HTTP/1.1\r\nHost: 127.0.0.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nvalue\r\n0\r\n\r\n",
                "PUT /v1/buckets/b HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                + "Content-Length: 10\r\n\r\n{\"n\": [1]}",
            }.Select(Encoding.Latin1.GetBytes),
        ],
        async number =>
        {
            Assert.Equal(204, (await node.Put("/v1/keys/undisturbed", $"{number}")).Status);
            var (status, _, value) = await node.Get("/v1/keys/undisturbed");
            Assert.Equal((200, $"{number}"), (status, value));
        });

    private static bool AreParameters(string type, byte[] body, string query)
    {
        var context = new DefaultHttpContext();
        context.SetEndpoint(new Endpoint(requestDelegate: null, new EndpointMetadataCollection(RouteRule.Admin), "change"));
        context.Request.Method = "PUT";
        context.Request.ContentType = type;
        context.Request.Body = new MemoryStream(body);
        context.Request.QueryString = new QueryString(query);
        var isBucket = false;
        BodyParameters.Read(context, reached =>
        {
            var parameters = reached.Request.Query.ToDictionary(pair => pair.Key, pair => pair.Value.ToString());
            isBucket = BucketRequest.Put("b", parameters, Ring).TryGet(out _, out _);
            return Task.CompletedTask;
        }).GetAwaiter().GetResult();
        return isBucket;
    }
}
