namespace KvStore.Listeners.Tests.Http;

/// <summary>A single-node cluster with its HTTP listener on a free port, so that requests pass through a real parser.</summary>
public sealed class HttpNode : NodeFixture
{
    /// <summary>Sends a request. Headers are written as <c>Name: value</c>.</summary>
    public async Task<HttpResponseMessage> Send(string method, string url, HttpContent? body = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Content = body };
        foreach (var header in headers)
        {
            var colon = header.IndexOf(':', StringComparison.Ordinal);
            Assert.True(request.Headers.TryAddWithoutValidation(header[..colon], header[(colon + 2)..]));
        }
        return await Http.SendAsync(request);
    }

    /// <summary>Puts a string, and returns the status and the ETag.</summary>
    public async Task<(int Status, string? Tag)> Put(string url, string value, params string[] headers)
    {
        using var body = new StringContent(value);
        using var answer = await Send("PUT", url, body, headers);
        return ((int)answer.StatusCode, answer.Headers.ETag?.Tag);
    }

    /// <summary>The status, the ETag and the body.</summary>
    public async Task<(int Status, string? Tag, string Body)> Get(string url, params string[] headers)
    {
        using var answer = await Send("GET", url, null, headers);
        return ((int)answer.StatusCode, answer.Headers.ETag?.Tag, await answer.Content.ReadAsStringAsync());
    }
}
