using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests values over HTTP, on a single-node cluster.</summary>
public sealed class ValueEndpointsSpec(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task An_open_port_without_accounts_ignores_the_credentials_that_a_proxy_forwards() =>
        Assert.Equal(204, (await node.Put("/v1/keys/proxied", "v", "Authorization: Basic YW5uYTpzZWNyZXQ=")).Status);

    [Fact]
    public async Task A_value_is_read_as_it_was_written_and_is_gone_when_it_is_deleted()
    {
        Assert.Equal(404, (await node.Get("/v1/keys/cart")).Status);
        Assert.Equal(204, (await node.Put("/v1/keys/cart", "milk")).Status);
        using (var answer = await node.Send("GET", "/v1/buckets/default/keys/cart"))
        {
            Assert.Equal((200, "milk"), ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync()));
            Assert.Equal("application/octet-stream", answer.Content.Headers.ContentType!.ToString());
            Assert.Equal("nosniff", answer.Headers.GetValues("X-Content-Type-Options").Single());
        }
        using (var answer = await node.Send("HEAD", "/v1/keys/cart"))
            Assert.Equal(
                (200, 4L, ""),
                ((int)answer.StatusCode, answer.Content.Headers.ContentLength, await answer.Content.ReadAsStringAsync()));
        using (var answer = await node.Send("DELETE", "/v1/keys/cart")) Assert.Equal(204, (int)answer.StatusCode);
        Assert.Equal(404, (await node.Get("/v1/keys/cart")).Status);
    }

    [Theory]
    [InlineData("application/octet-stream", "")]
    [InlineData("application/octet-stream", "00FF0D0A80")]
    [InlineData("application/x-www-form-urlencoded", "6E3D32")]
    [InlineData("application/json", "7B")]
    public async Task A_body_is_the_value_whatever_type_it_has(string type, string hex)
    {
        using var body = new ByteArrayContent(Convert.FromHexString(hex))
        {
            Headers = { ContentType = new MediaTypeHeaderValue(type) },
        };
        using (var answer = await node.Send("PUT", "/v1/keys/typed", body)) Assert.Equal(204, (int)answer.StatusCode);
        Assert.Equal(hex, Convert.ToHexString(await node.Http.GetByteArrayAsync(new Uri("/v1/keys/typed", UriKind.Relative))));
    }

    [Fact]
    public async Task A_body_with_a_content_encoding_is_refused_because_no_response_would_declare_it()
    {
        using var body = new ByteArrayContent([0x1F, 0x8B]) { Headers = { ContentEncoding = { "gzip" } } };
        using (var answer = await node.Send("PUT", "/v1/keys/coded", body)) Assert.Equal(400, (int)answer.StatusCode);
        Assert.Equal(404, (await node.Get("/v1/keys/coded")).Status);
    }

    [Theory]
    [InlineData("/v1/keys/a/b", "?key=a/b")]
    [InlineData("/v1/keys/a%2Fb", "?hex=612f62")]
    [InlineData("/v1/keys//a/", "?key=/a/")]
    [InlineData("/v1/keys/%FF%fe", "?hex=fffe")]
    [InlineData("/v1/keys/a+b%20c%25", "?key=a%2Bb+c%25")]
    [InlineData("/v1/keys/%C3%A9", "?key=é")]
    [InlineData("/v1/buckets/default/keys/x", "?key=x")]
    public async Task Every_encoding_of_a_key_names_the_same_key(string path, string query)
    {
        Assert.Equal(204, (await node.Put(path, "here")).Status);
        Assert.Equal((200, "here"), await Shown($"/v1/keys{query}"));
        Assert.Equal((200, "here"), await Shown($"/v1/buckets/default/keys{query}"));
        Assert.Equal((200, "here"), await Shown(path));
    }

    [Fact]
    public async Task A_write_with_a_current_ETag_replaces_the_value_and_one_with_a_stale_ETag_changes_nothing()
    {
        var first = (await node.Put("/v1/keys/shared", "milk")).Tag;
        Assert.Equal(first, (await node.Get("/v1/keys/shared")).Tag);
        Assert.Equal(204, (await node.Put("/v1/keys/shared", "milk,eggs", $"If-Match: {first}")).Status);
        Assert.Equal(412, (await node.Put("/v1/keys/shared", "milk,tea", $"If-Match: {first}")).Status);
        Assert.Equal((200, "milk,eggs"), await Shown("/v1/keys/shared"));

        Assert.Equal(204, (await node.Put("/v1/keys/shared?overwrite=false", "milk,tea")).Status);
        Assert.Equal(412, (await node.Put("/v1/keys/shared", "late", $"If-Match: {first}")).Status);
        using (var answer = await node.Send("DELETE", "/v1/keys/shared", null, $"If-Match: {first}"))
            Assert.Equal(412, (int)answer.StatusCode);
        var (status, tag, body) = await node.Get("/v1/keys/shared");
        Assert.Equal((300, "milk,eggs milk,tea"), (status, string.Join(' ', Siblings(body))));
        Assert.Equal(304, (await node.Get("/v1/keys/shared", $"If-None-Match: {tag}")).Status);
        using (var answer = await node.Send("GET", "/v1/keys/shared", null, "Accept: multipart/mixed"))
        {
            Assert.Equal((300, "multipart/mixed"), ((int)answer.StatusCode, answer.Content.Headers.ContentType!.MediaType));
            Assert.Contains(
                "Content-Length: 9\r\n\r\nmilk,eggs\r\n--", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        Assert.Equal(204, (await node.Put("/v1/keys/shared", "all", $"If-Match: {tag}")).Status);
        Assert.Equal((200, "all"), await Shown("/v1/keys/shared"));
    }

    [Fact]
    public async Task A_write_without_an_ETag_replaces_the_value_unless_it_asks_to_be_a_sibling()
    {
        await node.Put("/v1/keys/again", "a");
        await node.Put("/v1/keys/again", "b");
        Assert.Equal((200, "b"), await Shown("/v1/keys/again"));
        await node.Put("/v1/keys/again?overwrite=false", "c");
        Assert.Equal(["b", "c"], Siblings((await node.Get("/v1/keys/again")).Body));
    }

    [Theory]
    [InlineData("lww")]
    [InlineData("strong")]
    public async Task A_bucket_without_siblings_refuses_a_write_that_asks_to_be_one(string policy)
    {
        Assert.Equal(200, (await node.Put($"/v1/buckets/only-{policy}?policy={policy}&n=1", "")).Status);
        var key = $"/v1/buckets/only-{policy}/keys/k";
        Assert.Equal(204, (await node.Put($"{key}?overwrite=false", "first", "If-None-Match: *")).Status);

        var (status, message) = await Refusal($"{key}?overwrite=false");

        Assert.Equal(400, status);
        Assert.Contains("If-None-Match", message, StringComparison.Ordinal);
        Assert.Equal((200, "first"), await Shown(key));
    }

    [Fact]
    public async Task In_a_strong_bucket_a_write_is_done_only_where_its_condition_holds()
    {
        Assert.Equal(200, (await node.Put("/v1/buckets/locks?policy=strong&n=1", "")).Status);
        const string key = "/v1/buckets/locks/keys/leader";
        Assert.Equal("\"0\"", (await node.Get(key)).Tag);
        var (status, tag) = await node.Put(key, "ann", "If-None-Match: *");
        Assert.Equal(204, status);
        Assert.Equal(412, (await node.Put(key, "bob", "If-None-Match: *")).Status);
        Assert.Equal(204, (await node.Put(key, "ann again", $"If-Match: {tag}")).Status);
        Assert.Equal(412, (await node.Put(key, "bob", $"If-Match: {tag}")).Status);
        Assert.Equal((200, "ann again"), await Shown(key));
        using (var answer = await node.Send("DELETE", key, null, $"If-Match: {tag}")) Assert.Equal(412, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("/v1/keys/refused?colour=red", "", "'colour' is not a parameter of PUT here. Those are key, hex,")]
    [InlineData("/v1/keys/refused?w=x", "", "W is a number from 0 to 16.")]
    [InlineData("/v1/keys/refused?n=2", "", "N is 2, but only 1 replicas keep the key.")]
    [InlineData("/v1/keys/refused?sloppy&strict", "", "The parameters sloppy and strict cannot be used together.")]
    [InlineData("/v1/keys/refused?ttl=0", "", "The ttl must be in whole seconds, 1 or more, ")]
    [InlineData("/v1/keys/refused?timeout=0", "", "The timeout must be 1 to ")]
    [InlineData("/v1/keys/refused?hex=00", "", "The key is in the path and in a parameter.")]
    [InlineData("/v1/keys", "", "The request has no key.")]
    [InlineData("/v1/buckets/none/keys/refused", "", "There is no bucket 'none'.")]
    [InlineData("/v1/keys/refused?w=1", "If-None-Match: *", "A write with a condition uses the bucket's quorum.")]
    [InlineData("/v1/keys/refused", "If-Match: *", "If-Match of a write must be the ETag ")]
    [InlineData("/v1/keys/refused", "If-Match: W/\"AQ\"", "If-Match of a write must be the ETag ")]
    public async Task An_invalid_request_is_refused_with_a_message_and_changes_nothing(string url, string header, string words)
    {
        var (status, message) = await Refusal(url, header.Length == 0 ? [] : [header]);
        Assert.Equal(400, status);
        Assert.StartsWith(words, message, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(404, (await node.Get("/v1/keys/refused")).Status);
    }

    [Theory]
    [InlineData("/v1/keys/a/%2e%2e/b")]
    [InlineData("/v1/keys/%2E")]
    public async Task A_dot_segment_in_a_path_is_not_a_key(string url)
    {
        // A client that leaves the path as it was given.
        var asked = new Uri($"{node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority)}{url}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var answer = await node.Http.GetAsync(asked);
        Assert.Contains((int)answer.StatusCode, (int[])[400, 404]);
    }

    [Fact]
    public async Task A_client_that_deletes_the_key_of_two_dots_keeps_the_bucket()
    {
        Assert.Equal(200, (await node.Put("/v1/buckets/kept?n=1", "")).Status);
        using (var answer = await node.Send("DELETE", "/v1/buckets/kept/keys/..")) Assert.Equal(400, (int)answer.StatusCode);
        Assert.Contains("\"name\":\"kept\"", (await node.Get("/v1/buckets")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_value_that_is_too_large_is_refused_with_the_limit(bool inChunks)
    {
        using var body = new ByteArrayContent(new byte[4 * 1024 * 1024 + 1]);
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/keys/large") { Content = body };
        request.Headers.TransferEncodingChunked = inChunks;
        using var answer = await node.Http.SendAsync(request);
        Assert.Equal(413, (int)answer.StatusCode);
        Assert.Contains("the limit is 4194304 (kv-store.limits.value-bytes); nothing was changed.",
            await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_largest_value_fits_in_chunks_too()
    {
        using var body = new ByteArrayContent(new byte[4 * 1024 * 1024]);
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/keys/largest") { Content = body };
        request.Headers.TransferEncodingChunked = true;
        using (var answer = await node.Http.SendAsync(request)) Assert.Equal(204, (int)answer.StatusCode);
        Assert.Equal(4 * 1024 * 1024,
            (await node.Http.GetByteArrayAsync(new Uri("/v1/keys/largest", UriKind.Relative))).Length);
    }

    private async Task<(int Status, string Body)> Shown(string url) =>
        await node.Get(url) is var (status, _, body) ? (status, body) : default;

    /// <summary>Returns the error response to a PUT.</summary>
    private async Task<(int Status, string Message)> Refusal(string url, params string[] headers)
    {
        using var body = new StringContent("v");
        using var answer = await node.Send("PUT", url, body, headers);
        using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return ((int)answer.StatusCode, json.RootElement.GetProperty("message").GetString()!);
    }

    private static List<string> Siblings(string body)
    {
        using var json = JsonDocument.Parse(body);
        return [.. json.RootElement.GetProperty("siblings").EnumerateArray()
            .Select(sibling => Encoding.UTF8.GetString(sibling.GetProperty("base64").GetBytesFromBase64()))
            .Order(StringComparer.Ordinal)];
    }
}
