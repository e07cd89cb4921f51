using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Demo;

/// <summary>The HTTP requests that the demo sends to one of its nodes. Thread-safe.</summary>
internal sealed class DemoNode(LocalNode node) : IDisposable
{
    private const string ReadRepairsMetric = "kv_read_repairs_total";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly NodeHttpClient _api = new($"127.0.0.1:{node.HttpPort}", ClientCredentials.None);

    /// <summary>For the routes whose responses are not JSON.</summary>
    private readonly HttpClient _http = ClientCredentials.None.NewClient($"127.0.0.1:{node.HttpPort}", Timeout);

    public int Number => node.Index;

    public string Id => node.Id;

    public override string ToString() => $"node {Number}";

    /// <exception cref="CliException">A node of another cluster has taken this node's port.</exception>
    public async Task RequireIdentity(CancellationToken cancelled)
    {
        var status = await _api.GetStatus(cancelled);
        if (status.NodeId != Id)
            throw new CliException(ExitCode.Failed, $"another program has taken port {node.HttpPort} from {this}.");
    }

    /// <summary>Returns the ids of the members that this node reaches, including its own.</summary>
    public async Task<IReadOnlyList<string>> ReachableMembers(CancellationToken cancelled)
    {
        var status = await _api.GetStatus(cancelled);
        return [.. status.Members.Where(member => member.Reachable).Select(member => member.NodeId)];
    }

    /// <summary>Returns N, R and W of the default bucket.</summary>
    public async Task<(int N, int R, int W)> Quorum(CancellationToken cancelled)
    {
        var status = await _api.GetStatus(cancelled);
        var quorum = status.Quorum;
        return (quorum.N, quorum.R, quorum.W);
    }

    public async Task<bool> IsFirstPrimaryOf(string key, CancellationToken cancelled)
    {
        var location = await _api.Get<LocateResponse>($"/v1/locate?key={key}", cancelled);
        return location.Nodes[0].NodeId == Id;
    }

    /// <summary>Returns this node's own copy of a key. Unlike a read, the request repairs nothing.</summary>
    public async Task<DemoCopy> Inspect(string key, CancellationToken cancelled)
    {
        var explanation = await _api.Get<ExplainResponse>($"/v1/explain?key={key}", cancelled);
        return DemoCopy.Of(explanation.Copies.Single(copy => copy.NodeId == Id));
    }

    public async Task<RepairCounts> CountRepairs(CancellationToken cancelled)
    {
        var hints = await _api.Get<HintsResponse>("/v1/hints", cancelled);
        var antiEntropy = await _api.Get<AntiEntropyResponse>("/v1/anti-entropy", cancelled);
        var metrics = await _http.GetStringAsync(new Uri("/metrics", UriKind.Relative), cancelled);
        var readRepairs = metrics.Split('\n').Where(line => line.StartsWith(ReadRepairsMetric, StringComparison.Ordinal))
            .Sum(ValueOfSample);
        return new RepairCounts(hints.Delivered, readRepairs, antiEntropy.KeysReceived);
    }

    /// <summary>Returns the number of hints that this node has yet to deliver to another.</summary>
    public async Task<int> HintsFor(DemoNode target, CancellationToken cancelled)
    {
        var hints = await _api.Get<HintsResponse>("/v1/hints", cancelled);
        return hints.Owners.Where(owner => owner.NodeId == target.Id).Sum(owner => owner.Hints);
    }

    /// <summary>Blocks the links between this node and the others, as the web UI's playground does.</summary>
    public Task Isolate(CancellationToken cancelled) =>
        _api.Send<PlayResponse>(HttpMethod.Post, $"/page/api/playground/split?node={Number}", cancelled);

    public Task Reconnect(CancellationToken cancelled) =>
        _api.Send<PlayResponse>(HttpMethod.Post, "/page/api/playground/heal", cancelled);

    /// <summary>Reads a key. Returns its values in order, and its causal context.</summary>
    public async Task<(IReadOnlyList<string> Values, EntityTagHeaderValue Context)> Get(string key, CancellationToken cancelled)
    {
        using var response = await Send(() => new HttpRequestMessage(HttpMethod.Get, $"/v1/keys/{key}"), cancelled);
        var body = await response.Content.ReadAsStringAsync(cancelled);
        var values = response.StatusCode == HttpStatusCode.MultipleChoices ? SiblingsIn(body) : [body];
        return (values, response.Headers.ETag!);
    }

    /// <param name="key">The key.</param>
    /// <param name="value">The new value.</param>
    /// <param name="w">The number of replicas to wait for; null for the bucket's W.</param>
    /// <param name="context">The causal context of the values to replace; null to replace those that the node has.</param>
    /// <param name="cancelled">Cancels the wait.</param>
    public async Task Put(string key, string value, int? w, EntityTagHeaderValue? context, CancellationToken cancelled)
    {
        var path = w is null ? $"/v1/keys/{key}" : $"/v1/keys/{key}?w={w}";
        using var response = await Send(NewRequest, cancelled);

        HttpRequestMessage NewRequest()
        {
            var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = new StringContent(value) };
            if (context is not null) request.Headers.IfMatch.Add(context);
            return request;
        }
    }

    public void Dispose()
    {
        _api.Dispose();
        _http.Dispose();
    }

    /// <summary>Parses a line of the Prometheus text format: NAME[{LABELS}] VALUE [TIMESTAMP].</summary>
    private static int ValueOfSample(string line)
    {
        var afterLabels = line[(line.LastIndexOf('}') + 1)..];
        return int.Parse(afterLabels.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static string[] SiblingsIn(string body) =>
    [
        .. ApiJson.Read<SiblingsResponse>(body).Siblings
            .Select(sibling => Encoding.UTF8.GetString(sibling.Base64.Span))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Sends a request that is safe to repeat, and retries while the node is busy or times out.</summary>
    private async Task<HttpResponseMessage> Send(Func<HttpRequestMessage> newRequest, CancellationToken cancelled)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            using var request = newRequest();
            var response = await _http.SendAsync(request, cancelled);
            var status = response.StatusCode;
            if (response.IsSuccessStatusCode || status == HttpStatusCode.MultipleChoices) return response;
            var body = await response.Content.ReadAsStringAsync(cancelled);
            response.Dispose();
            var isTransient = status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;
            if (!isTransient || waited.Elapsed > Timeout)
                throw new CliException(ExitCode.Failed, $"{this} answered {request.Method} with status {(int)status}: {body}");
            await Task.Delay(RetryInterval, cancelled);
        }
    }
}
