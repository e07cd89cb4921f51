using System.Net;
using System.Net.Sockets;

namespace KvStore.EndToEnd.Users;

/// <summary>Sends the requests of an HTTP port to node processes. Thread-safe.</summary>
internal sealed class RealHttp(IReadOnlyList<AnnouncedNode> nodes) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Waiting.HangGuard };

    public async Task<HttpResponseMessage> Send(int node, HttpRequestMessage request)
    {
        request.RequestUri = new Uri(nodes[node].Http, request.RequestUri!);

        // HttpClient repeats a request without content when its connection closes, which could apply a write twice.
        if (request.Method != HttpMethod.Get) request.Content ??= new ByteArrayContent([]);
        try
        {
            return await _http.SendAsync(request);
        }
        catch (Exception problem) when (problem is HttpRequestException or SocketException)
        {
            var isNotSent = problem is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            return new HttpResponseMessage(isNotSent ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.GatewayTimeout);
        }
    }

    public void Dispose() => _http.Dispose();
}
