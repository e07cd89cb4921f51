using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Core.Accounts;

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

    /// <summary>An item of a table can be nested more deeply than the default allows.</summary>
    private static readonly JsonSerializerOptions Deep = new() { MaxDepth = 128 };

    private readonly HttpClient _http = keys.NewClient(place, Timeout);
    private readonly string _address = $"{keys.Scheme}://{place}";
    private volatile bool _isVerified = isVerified;

    /// <summary>HOST:PORT.</summary>
    public string Place => place;

    /// <summary>The error message if a node other than the addressee has answered; otherwise null.</summary>
    public string? Stranger { get; private set; }

    /// <summary>Sends a GET request and returns the response body.</summary>
    public async Task<JsonElement> Get(string path, CancellationToken cancelled)
    {
        try
        {
            return await Send(HttpMethod.Get, path, cancelled);
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.Unknown)
        {
            throw new CliException(
                ExitCode.NothingThere, $"{place} did not answer in time; nothing was changed. Try again, or ask another node.");
        }
    }

    /// <summary>Sends a GET request. Returns null if the node does not respond within the timeout.</summary>
    public async Task<JsonElement?> TryGet(string path, TimeSpan timeout, CancellationToken cancelled)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        limit.CancelAfter(timeout);
        try
        {
            return await Send(HttpMethod.Get, path, limit.Token);
        }
        catch (Exception problem) when (problem is CliException { ExitCode: not ExitCode.Failed }
            || (problem is OperationCanceledException && !cancelled.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Sends a request without a body and returns the response body.</summary>
    public Task<JsonElement> Send(HttpMethod method, string path, CancellationToken cancelled) =>
        Send(method, path, body: null, cancelled);

    public async Task<JsonElement> Send(HttpMethod method, string path, HttpContent? body, CancellationToken cancelled)
    {
        var isStatus = path == StatusPath;
        var needsCheck = !isStatus && !_isVerified && keys.Addressee != Addressee.Anyone;
        if (needsCheck) await Get(StatusPath, cancelled);
        try
        {
            var answer = await Exchange(method, path, body, cancelled);
            if (!isStatus) return answer;
            if (!keys.Addressee.Matches(answer)) throw RefuseStranger();
            SupportedNodes.Require(answer, place);
            _isVerified = true;
            return answer;
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.NothingThere)
        {
            // The next node to listen at this address may be another one.
            _isVerified = false;
            throw;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<JsonElement> Exchange(HttpMethod method, string path, HttpContent? body, CancellationToken cancelled)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = body };
        try
        {
            using var answer = await _http.SendAsync(request, cancelled);
            return Understand(answer, await answer.Content.ReadAsStringAsync(cancelled));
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

    /// <summary>Returns what a node that has refused a login says to set, after a space. A proxy's refusal has no JSON.</summary>
    private static string AdviceIn(string refusal)
    {
        try
        {
            return JsonNode.Parse(refusal) is JsonObject body && body["advice"] is { } advice ? $" {advice}" : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    private JsonElement Understand(HttpResponseMessage answer, string text)
    {
        if (answer.StatusCode == HttpStatusCode.MisdirectedRequest) throw RefuseStranger();
        if (answer.StatusCode == HttpStatusCode.Unauthorized)
            throw new CliException(
                ExitCode.Failed,
                $"{_address} needs a password, and {(keys.Password is null ? "none" : "a wrong one")} was given; "
                + $"nothing was done. Set KV_PASSWORD, and KV_USER for an account other than default.{AdviceIn(text)}");
        JsonElement body;
        try
        {
            body = JsonSerializer.Deserialize<JsonElement>(text, Deep);
        }
        catch (JsonException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"the server at {_address} is not a node of KvStore, or one of another release "
                + $"(HTTP {(int)answer.StatusCode} to {answer.RequestMessage!.RequestUri!.AbsolutePath}). Nothing was changed. "
                + "Check that this is a node's HTTP port.");
        }
        if (answer.IsSuccessStatusCode) return body;
        var words = body.ValueKind == JsonValueKind.Object && body.TryGetProperty("message", out var message)
            ? message.ToString()
            : text;
        // The node cannot check logins yet, so it has not looked at the request.
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable && body.ValueKind == JsonValueKind.Object
            && body.TryGetProperty("login", out _))
            throw new CliException(ExitCode.NothingThere, $"{_address}: {words}");
        // A short password is a usage error, although only the node knows the least length.
        if (words.Contains(PasswordHash.MinLengthSetting, StringComparison.Ordinal))
            throw new CliException(ExitCode.Usage, words);
        throw new CliException((int)answer.StatusCode == 503 ? ExitCode.Unknown : ExitCode.Failed, words);
    }

    private static bool WasNeverSent(HttpRequestException problem) =>
        problem.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError;

    private static string Reason(HttpRequestException problem) =>
        problem.InnerException is SocketException socket ? socket.SocketErrorCode.ToString() : problem.Message;
}
