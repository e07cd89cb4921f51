using System.Text;
using KvStore.Listeners.Tests.Accounts;

namespace KvStore.Listeners.Tests.Http;

/// <summary>A request with input that its route would ignore does nothing.</summary>
public sealed class IgnoredInputSpec(AccountsFixture node) : IClassFixture<AccountsFixture>, IDisposable
{
    private readonly HttpCaller _admin = new(node, "admin");

    public void Dispose() => _admin.Dispose();

    [Fact]
    public async Task A_bucket_is_not_dropped_by_a_request_that_names_a_key()
    {
        await _admin.Json("PUT /v1/buckets/shop");
        await _admin.Json("PUT /v1/buckets/shop/keys/anna", "1");

        Assert.Equal(400, await _admin.Status("DELETE /v1/buckets/shop?key=anna"));

        Assert.Equal((200, "1"), await _admin.Send("GET /v1/buckets/shop/keys/anna"));
    }

    [Theory]
    [InlineData("POST /v1/ring/commit?dry_run=true", "It has acceptRisk.")]
    [InlineData("POST /v1/repair?scrb=true", "It has scrub, acceptRisk.")]
    [InlineData("POST /v1/compaction?wait=true", "It has none.")]
    [InlineData("POST /v1/journals/journal/purge?id=a&dry_run=true", "It has id.")]
    [InlineData("DELETE /v1/accounts/reader?password=1", "It has none.")]
    [InlineData("PUT /v1/tables/orders?dryRun=true", "It has dry_run, creating.")]
    [InlineData("POST /v1/tables/orders/items?keepExisting=true", "It has keep_existing,")]
    [InlineData("GET /v1/explain?key=a&buckt=db3", "It has hex, bucket, key.")]
    public async Task The_refusal_lists_the_parameters_of_the_route(string request, string list)
    {
        var (status, body) = await _admin.Send(request);

        Assert.Equal(400, status);
        Assert.Contains(list, body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repeated_parameter_is_refused() => Assert.Equal(400, await _admin.Status("DELETE /v1/keys?key=a&key=b"));

    [Fact]
    public async Task A_bucket_is_not_dropped_by_a_request_with_a_condition_or_a_null_key()
    {
        await _admin.Json("PUT /v1/buckets/kept");

        Assert.Equal(400, await _admin.StatusWith("DELETE /v1/buckets/kept", one => one.Headers.Add("If-Match", "\"a\"")));
        Assert.Equal(400, await _admin.StatusWith("DELETE /v1/buckets/kept", WithBody("""{"key":null}""", "application/json")));

        await _admin.Json("PUT /v1/buckets/kept/keys/anna", "1");
    }

    [Theory]
    [InlineData("?key=%FF", "w=1")]
    [InlineData("", "key=%FF")]
    [InlineData("", "key=\u00FF")]
    public async Task A_form_does_not_change_the_bytes_of_a_key(string query, string form)
    {
        await _admin.Json("PUT /v1/keys?hex=ff", "1");

        var status = await _admin.StatusWith($"DELETE /v1/keys{query}", WithBody(form, "application/x-www-form-urlencoded"));

        Assert.Equal(204, status);
        Assert.Equal(404, await _admin.Status("GET /v1/keys?hex=ff"));
    }

    [Theory]
    [InlineData("POST /v1/tables/orders/items", """{"keep_existing":true,"items":[]}""")]
    [InlineData("POST /v1/lists/jobs", """{"push":"first","items":[{"value":"a"}]}""")]
    public async Task An_option_in_a_body_of_items_is_refused(string request, string items)
    {
        var (status, body) = await _admin.Send(request, items);

        Assert.Equal(400, status);
        Assert.Contains("into the URL", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_without_parameters_ignores_those_of_a_monitor() =>
        Assert.Equal(200, await _admin.Status("GET /v1/status?_=1700000000"));

    private static Action<HttpRequestMessage> WithBody(string body, string type) => message =>
        message.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body)) { Headers = { ContentType = new(type) } };
}
