using System.Text;
using System.Text.Json;
using KvStore.Ports.Web;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Sends HTTP requests to an <see cref="AccountsFixture"/> under one account, on one connection at a time.</summary>
internal sealed class HttpCaller : IDisposable
{
    private readonly HttpClient _client;

    /// <param name="node">The node.</param>
    /// <param name="account">The account; null to send no credentials.</param>
    /// <param name="password">Its password, unless it is the fixture's.</param>
    /// <param name="handler">The TLS settings, for a node that uses TLS.</param>
    public HttpCaller(AccountsFixture node, string? account, string? password = null, SocketsHttpHandler? handler = null)
    {
        _client = new HttpClient(handler ?? new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = new Uri($"{(node.UsesTls ? "https" : "http")}://127.0.0.1:{node.HttpPort}"),
        };
        if (account is not null)
            _client.DefaultRequestHeaders.Authorization =
                new BasicCredentials(account, Encoding.UTF8.GetBytes(password ?? AccountsFixture.PasswordOf(account))).ToHeader();
    }

    /// <param name="request">The method and the URL, as in <c>GET /v1/status</c>.</param>
    /// <param name="body">A string as it is, or an object as JSON.</param>
    public async Task<(int Status, string Body)> Send(string request, object? body = null)
    {
        var parts = request.Split(' ', 2);
        using var message = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        if (body is not null) message.Content = new StringContent(body as string ?? JsonSerializer.Serialize(body));
        using var response = await _client.SendAsync(message);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends a request to which the caller adds headers or a body.</summary>
    public async Task<int> StatusWith(string request, Action<HttpRequestMessage> complete)
    {
        var parts = request.Split(' ', 2);
        using var message = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        complete(message);
        using var response = await _client.SendAsync(message);
        return (int)response.StatusCode;
    }

    public async Task<int> Status(string request, object? body = null) => (await Send(request, body)).Status;

    /// <summary>Sends a request that must succeed. A body that is not JSON is returned as an empty object.</summary>
    public async Task<JsonElement> Json(string request, object? body = null)
    {
        var (status, text) = await Send(request, body);
        Assert.True(status is 200 or 204, $"{request}: {status} {text}");
        return JsonSerializer.Deserialize<JsonElement>(text.StartsWith('{') ? text : "{}");
    }

    /// <summary>Returns the audit log's entries that match a query, oldest first, without their times and addresses.</summary>
    public async Task<string[]> Audit(string query) =>
    [
        .. from entry in (await Json($"GET /v1/audit?{query}")).GetProperty("entries").EnumerateArray().Reverse()
           select string.Join(" | ", ((string[])["account", "port", "action", "detail", "outcome"]).Select(entry.GetProperty)),
    ];

    public void Dispose() => _client.Dispose();
}
