using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using KvStore.Ports.Runtime;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.WebUi.Playing;

/// <summary>
/// A client for the HTTP ports of the playground's nodes. A simulated network partition does not affect these ports, so one web
/// UI can observe and write on both sides. Thread-safe.
/// <para>Invariant: it connects only to 127.0.0.1, on a port listed in cluster.json.</para>
/// </summary>
internal sealed class PlaygroundEndpoints : IDisposable
{
    private const int MaxAnswerBytes = 1024 * 1024;
    private static readonly TimeSpan Glance = TimeSpan.FromSeconds(3);

    private readonly HttpClient _client;
    private readonly string _scheme;

    /// <param name="authority">The PEM file of the cluster's authority; null without TLS.</param>
    public PlaygroundEndpoints(string? authority)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, MaxConnectionsPerServer = 8 };
        if (File.Exists(authority))
        {
            var trust = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            trust.CustomTrustStore.ImportFromPemFile(authority);
            handler.SslOptions.CertificateChainPolicy = trust;
        }
        _scheme = authority is null ? "http" : "https";
        _client = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = MaxAnswerBytes };
    }

    /// <summary>Returns the node's JSON response, or null if the request fails.</summary>
    public async Task<JsonElement?> Ask(PlayNode node, HttpMethod method, string path, BasicCredentials credentials)
    {
        using var request = new HttpRequestMessage(method, AddressOf(node, path));
        request.Headers.Authorization = credentials.ToHeader();
        using var timeout = new CancellationTokenSource(Glance, ListenerRuntime.Machine.Time);
        try
        {
            using var answer = await _client.SendAsync(request, timeout.Token);
            return answer.IsSuccessStatusCode
                ? JsonSerializer.Deserialize<JsonElement>(await answer.Content.ReadAsByteArrayAsync(timeout.Token))
                : null;
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Proxies a request from the web UI to a node.</summary>
    public async Task<IResult> Pass(PlayNode node, string path, HttpRequest asked, BasicCredentials credentials)
    {
        var context = asked.HttpContext;
        using var request = new HttpRequestMessage(new HttpMethod(asked.Method), AddressOf(node, path + asked.QueryString));
        request.Headers.Authorization = credentials.ToHeader();
        if (HttpMethods.IsPut(asked.Method)) request.Content = new StreamContent(asked.Body);
        try
        {
            using var answer = await _client.SendAsync(request, context.RequestAborted);
            var body = await answer.Content.ReadAsByteArrayAsync(context.RequestAborted);
            var status = (int)answer.StatusCode;
            return body.Length == 0 ? Results.StatusCode(status) : Results.Text(body, "application/octet-stream", status);
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            return WebUiResponses.Unknown(
                $"Node {node.Index} did not respond, or its response exceeded 1 MiB. "
                + "A write may have been made. Look at the copies.");
        }
    }

    public void Dispose() => _client.Dispose();

    private Uri AddressOf(PlayNode node, string path) => new($"{_scheme}://127.0.0.1:{node.HttpPort}/{path}");
}
