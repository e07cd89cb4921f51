using System.Net;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Upgrades;
using KvStore.Http.Contracts.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace KvStore.Cli;

/// <summary>Tests where kv upgrade --check looks for the members. It replaces the default proxy, so it runs alone.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class UpgradeSurveySpec : IDisposable
{
    private readonly IWebProxy _proxy = HttpClient.DefaultProxy;

    public void Dispose() => HttpClient.DefaultProxy = _proxy;

    [Fact]
    public async Task A_container_reaches_the_members_that_advertise_ports_of_their_host()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var network = builder.Build();
        network.Run(AnswerAsContainer);
        await network.StartAsync();
        HttpClient.DefaultProxy = new OnlyProxy(new Uri(network.Urls.Single()));
        var cluster = ClusterAccess.Named("n1:8080", isTls: false, ClusterDirectory.At(Path.GetTempPath()));

        var facts = await new UpgradeSurvey(cluster, asksOthers: true).Take(CancellationToken.None);

        Assert.Equal(["n1", "n2"], facts.Members.Where(member => member.Reported is not null).Select(member => member.Id));
    }

    /// <summary>Each node has its host name as its id, and listens on port 8080.</summary>
    private static Task AnswerAsContainer(HttpContext context)
    {
        var host = context.Request.Host;
        var isStatus = context.Request.Path == NodeHttpClient.StatusPath && host.Port == 8080;
        var reply = isStatus
            ? PartialResponse.Complete(typeof(NodeStatus), StatusOf(host.Host))
            : PartialResponse.Complete(FakeCluster.ResponseTo(context.Request), "{}");
        return context.Response.WriteAsJsonAsync(reply);
    }

    private static string StatusOf(string node) => $$"""
        { "node_id": "{{node}}", "level": 7, "members": [
          { "node_id": "n1", "address": "n1:4053", "http": "127.0.0.1:8080", "reachable": true },
          { "node_id": "n2", "address": "n2:4053", "http": "127.0.0.1:8081", "reachable": true } ] }
        """;

    /// <summary>Takes every request, also those for loopback, so that none reaches another program.</summary>
    private sealed class OnlyProxy(Uri address) : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => address;

        public bool IsBypassed(Uri host) => false;
    }
}
