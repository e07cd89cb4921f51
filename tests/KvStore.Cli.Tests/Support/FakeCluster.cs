using System.Collections.Concurrent;
using System.Net;
using KvStore.Http.Contracts.Accounts;
using KvStore.Http.Contracts.Buckets;
using KvStore.Http.Contracts.Journals;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.Cli;

/// <summary>The HTTP ports of three nodes with scripted replies, and a load balancer that rotates with each request.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    public static readonly string[] Ids = [new('a', 32), new('b', 32), new('c', 32)];

    private readonly WebApplication _server;
    private int _balanced = -1;

    private FakeCluster()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            for (var port = 0; port < Ids.Length + 2; port++) kestrel.Listen(IPAddress.Loopback, 0);
        });
        _server = builder.Build();
        _server.Run(Answer);
    }

    /// <summary>The address of each node.</summary>
    public string[] Places { get; private set; } = [];

    /// <summary>The address that each node advertises.</summary>
    public string[] Advertised { get; private set; } = [];

    public string Balancer { get; private set; } = "";

    /// <summary>An address that closes every connection.</summary>
    public string Closed { get; private set; } = "";

    /// <summary>Returns the fields that matter in a node's reply to a request such as "GET /v1/ring", or null.</summary>
    public Func<int, string, object?> Reply { get; set; } = (_, _) => null;

    /// <summary>A required field that the replies to requests other than those for the status lack.</summary>
    public string? OmittedField { get; set; }

    public string Safety { get; set; } = "safe";

    public string RingEpoch { get; set; } = "1.1";

    /// <summary>The members of the ring.</summary>
    public string[] Members { get; set; } = Ids;

    /// <summary>The member that no node reaches, if any.</summary>
    public string? Unreachable { get; set; }

    /// <summary>The requests other than those for the status.</summary>
    public ConcurrentQueue<(int Node, string Request)> Requests { get; } = [];

    public static async Task<FakeCluster> Start()
    {
        var cluster = new FakeCluster();
        await cluster._server.StartAsync();
        var places = cluster._server.Urls.Select(url => new Uri(url).Authority).ToArray();
        cluster.Places = places[..Ids.Length];
        cluster.Advertised = places[..Ids.Length];
        cluster.Balancer = places[^2];
        cluster.Closed = places[^1];
        return cluster;
    }

    /// <summary>Runs a command whose arguments have no spaces, by default through the first node.</summary>
    public Task<(int Code, string Output, string Errors)> Kv(string line, string? place = null) =>
        JsonOutputSpec.Kv([.. line.Split(' '), "--node", place ?? Places[0]]);

    /// <summary>Returns the nodes that have received a request that begins so.</summary>
    public int[] ReceiversOf(string start) =>
    [
        .. Requests.Where(one => one.Request.StartsWith(start, StringComparison.Ordinal))
            .Select(one => one.Node).Distinct().Order(),
    ];

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private Task Answer(HttpContext context)
    {
        var place = $"127.0.0.1:{context.Connection.LocalPort}";
        if (place == Closed)
        {
            context.Abort();
            return Task.CompletedTask;
        }
        var node = place == Balancer ? Interlocked.Increment(ref _balanced) % Ids.Length : Array.IndexOf(Places, place);
        var addressee = context.Request.Headers[AddresseeHeaders.Node].ToString();
        if (addressee.Length > 0 && addressee != Ids[node])
        {
            context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
            return context.Response.WriteAsJsonAsync(new { message = "This is another node." });
        }
        if (context.Request.Path == "/v1/status")
            return context.Response.WriteAsJsonAsync(PartialResponse.Complete(typeof(NodeStatus), StatusOf(node)));
        var request = $"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}";
        Requests.Enqueue((node, request));
        var reply = PartialResponse.Complete(ResponseTo(context.Request), Reply(node, request) ?? "{}").AsObject();
        if (OmittedField is not null) reply.Remove(OmittedField);
        return context.Response.WriteAsJsonAsync(reply);
    }

    public static Type ResponseTo(HttpRequest request) => (request.Method, request.Path.Value!.Split('/')[2..]) switch
    {
        ("GET", ["stats"]) => typeof(StatsResponse),
        ("GET", ["hints"]) => typeof(HintsResponse),
        ("GET", ["anti-entropy"]) => typeof(AntiEntropyResponse),
        ("GET", ["ring"]) => typeof(RingResponse),
        ("GET", ["ring", "transfers"]) => typeof(TransfersResponse),
        ("GET", ["sites"]) => typeof(SitesResponse),
        ("GET", ["buckets"]) => typeof(BucketsResponse),
        ("GET", ["explain"]) => typeof(ExplainResponse),
        ("GET", ["audit"]) => typeof(AuditResponse),
        ("GET", ["whoami"]) => typeof(WhoAmIResponse),
        ("POST", ["repair"]) => typeof(RepairResponse),
        ("POST", ["journals", _, "purge"]) => typeof(PurgeResponse),
        (_, ["compaction"]) => typeof(CompactionResponse),
        _ => typeof(ChangeResponse),
    };

    private object StatusOf(int node) => new
    {
        node_id = Ids[node],
        cluster = new string('1', 32),
        ring_epoch = RingEpoch,
        level = 7,
        ready = true,
        safety = Safety,
        quorum = new { n = 3 },
        quorum_now = new { n = 3 },
        members = Members.Select((id, i) => new
        {
            node_id = id,
            address = $"127.0.0.1:{i + 1}",
            http = Advertised[i],
            reachable = id != Unreachable,
            highest_level = 7,
        }),
    };
}
