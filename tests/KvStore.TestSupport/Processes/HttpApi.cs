using System.Net.Http.Json;
using System.Text.Json;

namespace KvStore.TestSupport.Processes;

/// <summary>Sends HTTP requests to a node.</summary>
internal sealed class HttpApi(int port)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Waiting.HangGuard };

    /// <summary>Returns the text at a path outside /v1, or null if the node does not listen or reports an error.</summary>
    public async Task<string?> TryGetText(string path, string? toleratedError = null)
    {
        try
        {
            using var answer = await Http.GetAsync(new Uri($"http://127.0.0.1:{port}/{path}"));
            var text = await answer.Content.ReadAsStringAsync();
            return answer.IsSuccessStatusCode || text == toleratedError ? text : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public Task<JsonElement> Get(string what) => Http.GetFromJsonAsync<JsonElement>(Url(what));

    public async Task<long> Number(string what, string name) => (await Get(what)).GetProperty(name).GetInt64();

    /// <summary>Returns the response body; fails unless the request succeeded.</summary>
    public Task<JsonElement> Post(string what) => Send(HttpMethod.Post, what);

    /// <summary>Returns the response body; fails unless the request succeeded.</summary>
    public Task<JsonElement> Put(string what) => Send(HttpMethod.Put, what);

    private async Task<JsonElement> Send(HttpMethod method, string what)
    {
        using var request = new HttpRequestMessage(method, Url(what));
        using var answer = await Http.SendAsync(request);
        if (!answer.IsSuccessStatusCode) throw new IOException($"{method} {what}: {await answer.Content.ReadAsStringAsync()}");
        return await answer.Content.ReadFromJsonAsync<JsonElement>();
    }

    private Uri Url(string what) => new($"http://127.0.0.1:{port}/v1/{what}");
}
