using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Nodes;

/// <summary>
/// An HTTP client for one node. Error responses and connection failures throw a <c>CliException</c> with the appropriate exit
/// code and message.
/// <para>Invariant: it requests only the status until that has matched the <see cref="Addressee"/>.</para>
/// </summary>
/// <param name="place">HOST:PORT.</param>
/// <param name="keys">The credentials and the addressee.</param>
/// <param name="isVerified">Whether the caller has just checked the node's status.</param>
internal sealed class NodeHttpClient(string place, ClientCredentials keys, bool isVerified = false) : IDisposable
{
    public const string StatusPath = "/v1/status";

    /// <summary>Longer than a node waits for a majority of the others.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http = keys.NewClient(place, Timeout);
    private readonly string _address = $"{keys.Scheme}://{place}";
    private volatile bool _isVerified = isVerified;

    /// <summary>HOST:PORT.</summary>
    public string Place => place;

    /// <summary>The error message if a node other than the addressee has answered; otherwise null.</summary>
    public string? Stranger { get; private set; }

    public Task<NodeStatus> GetStatus(CancellationToken cancelled) => Get<NodeStatus>(StatusPath, cancelled);

    public Task<RingResponse> GetRing(CancellationToken cancelled) => Get<RingResponse>("/v1/ring", cancelled);

    /// <summary>Sends a GET request and returns the response body.</summary>
    public async Task<T> Get<T>(string path, CancellationToken cancelled)
        where T : ApiResponse
    {
        try
        {
            return await Send<T>(HttpMethod.Get, path, cancelled);
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.Unknown)
        {
            throw new CliException(
                ExitCode.NothingThere, $"{place} did not answer in time; nothing was changed. Try again, or ask another node.");
        }
    }

    /// <summary>Sends a GET request. Returns null if the node does not respond within the timeout.</summary>
    public async Task<T?> TryGet<T>(string path, TimeSpan timeout, CancellationToken cancelled)
        where T : ApiResponse
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        limit.CancelAfter(timeout);
        try
        {
            return await Send<T>(HttpMethod.Get, path, limit.Token);
        }
        catch (Exception problem) when (problem is CliException { ExitCode: not ExitCode.Failed }
            || (problem is OperationCanceledException && !cancelled.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Sends a request without a body and returns the response body.</summary>
    public Task<T> Send<T>(HttpMethod method, string path, CancellationToken cancelled)
        where T : ApiResponse =>
        Send<T>(method, path, body: null, cancelled);

    public async Task<T> Send<T>(HttpMethod method, string path, HttpContent? body, CancellationToken cancelled)
        where T : ApiResponse
    {
        var isStatus = path == StatusPath;
        var needsCheck = !isStatus && !_isVerified && keys.Addressee != Addressee.Anyone;
        if (needsCheck) await GetStatus(cancelled);
        try
        {
            var answer = await Exchange(method, path, body, cancelled);
            if (isStatus) Verify(answer);
            return Read<T>(answer, method, path);
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.NothingThere)
        {
            // The next node to listen at this address may be another one.
            _isVerified = false;
            throw;
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>It precedes the strict reading, so that a stranger or an old node is reported as such.</summary>
    private void Verify(string status)
    {
        RequireJson(status, HttpStatusCode.OK, StatusPath);
        var origin = StatusOrigin.In(status);
        if (!keys.Addressee.Matches(origin)) throw RefuseStranger();
        SupportedNodes.Require(origin, place);
        _isVerified = true;
    }

    private T Read<T>(string answer, HttpMethod method, string path)
        where T : ApiResponse
    {
        try
        {
            return ApiJson.Read<T>(answer);
        }
        catch (JsonException problem)
        {
            RequireJson(answer, HttpStatusCode.OK, path);
            var isRead = method == HttpMethod.Get;
            var effect = isRead ? "The request changed nothing." : "The node has accepted the request, so check its effect.";
            throw new CliException(
                isRead ? ExitCode.Failed : ExitCode.Unknown,
                $"the response of {place} to {method} {WithoutQuery(path)} cannot be read ({problem.Message.TrimEnd('.')}). "
                + $"{effect} Use the kv of the node's release.")
            {
                IsPermanent = true,
            };
        }
    }

    /// <summary>Returns the body of a successful response.</summary>
    private async Task<string> Exchange(HttpMethod method, string path, HttpContent? body, CancellationToken cancelled)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = body };
        try
        {
            using var answer = await _http.SendAsync(request, cancelled);
            return Understand(answer, path, await answer.Content.ReadAsStringAsync(cancelled));
        }
        catch (HttpRequestException problem) when (problem.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new CliException(
                ExitCode.NothingThere,
                $"no TLS connection to {_address} ({(problem.InnerException ?? problem).Message}); nothing was done. "
                + "Check that KV_CA is the cluster's authority, that the node's certificate has this host name, "
                + "and that KV_CERT and KV_KEY are set if the port needs a certificate. "
                + "Behind a published port or a proxy, a node that is down or starting causes this error too.");
        }
        catch (HttpRequestException problem) when (WasNeverSent(problem))
        {
            throw new CliException(
                ExitCode.NothingThere,
                $"nothing answers at {_address} ({Reason(problem)}); nothing was done. "
                + "Check that the node runs, and that this is its HTTP port.");
        }
        catch (HttpRequestException problem) when (problem.HttpRequestError == HttpRequestError.InvalidResponse)
        {
            throw new CliException(
                ExitCode.NothingThere,
                $"the server at {place} does not speak HTTP; nothing was done. Check that this is the HTTP port of the node.");
        }
        catch (Exception problem) when (problem is HttpRequestException
            || (problem is OperationCanceledException && !cancelled.IsCancellationRequested))
        {
            throw new CliException(
                ExitCode.Unknown,
                $"the connection to {_address} broke ({problem.Message}). The request may or may not have been applied. "
                + $"Check before you try again: {Installation.Kv} ring.");
        }
    }

    private CliException RefuseStranger()
    {
        Stranger = keys.Addressee.DescribeStranger(place);
        return new CliException(ExitCode.NothingThere, Stranger);
    }

    private string Understand(HttpResponseMessage answer, string path, string text)
    {
        if (answer.IsSuccessStatusCode) return text;
        var error = AnyError.In(text);
        if (answer.StatusCode == HttpStatusCode.MisdirectedRequest) throw RefuseStranger();
        if (answer.StatusCode == HttpStatusCode.Unauthorized)
            throw new CliException(
                ExitCode.Failed,
                $"{_address} needs a password, and {(keys.Password is null ? "none" : "a wrong one")} was given; "
                + "nothing was done. Set KV_PASSWORD, and KV_USER for an account other than default."
                + (error.Advice is null ? "" : $" {error.Advice}"));
        RequireJson(text, answer.StatusCode, path);
        var words = error.Message ?? text;
        // The node cannot check logins yet, so it has not looked at the request.
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable && error.Login is not null)
            throw new CliException(ExitCode.NothingThere, $"{_address}: {words}");
        // A short password is a usage error, although only the node knows the least length.
        if (words.Contains(PasswordHash.MinLengthSetting, StringComparison.Ordinal))
            throw new CliException(ExitCode.Usage, words);
        throw new CliException((int)answer.StatusCode == 503 ? ExitCode.Unknown : ExitCode.Failed, words);
    }

    private void RequireJson(string text, HttpStatusCode status, string path)
    {
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = ApiJson.MaxDepth }).Dispose();
        }
        catch (JsonException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"the server at {_address} is not a node of KvStore, or one of another release "
                + $"(HTTP {(int)status} to {WithoutQuery(path)}). Nothing was changed. "
                + "Check that this is a node's HTTP port.");
        }
    }

    private static string WithoutQuery(string path) => path.Split('?')[0];

    private static bool WasNeverSent(HttpRequestException problem) =>
        problem.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError;

    private static string Reason(HttpRequestException problem) =>
        problem.InnerException is SocketException socket ? socket.SocketErrorCode.ToString() : problem.Message;
}
