using System.Net;
using System.Text.Json;
using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Http.Api;
using KvStore.Node;
using KvStore.Node.Health;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests what a single-node cluster reports about its health. Metrics are global, so it has its own id.</summary>
public sealed class StatusEndpointsSpec() : ActorSpec(TestNodes.ConfigOf($"""
    kv-store.node.id = "{Id}"
    kv-store.cluster.members = ["{Id}@127.0.0.1:4053"]
    """))
{
    private const string Id = "5105105105105105105105105105105a";

    [Fact]
    public async Task A_node_with_a_full_disk_stays_ready_and_is_reported_as_slow_until_it_recovers()
    {
        var node = await TestNodes.Start(Sys);
        await using var app = await Listen(node);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        Sys.EventStream.Subscribe(TestActor, typeof(AvailabilityChanged));

        await SetDisk(isFull: true);
        Assert.Equal("ok", await Get("/health/ready"));
        Assert.Contains("\"ready\":true,\"fault\":null", await Get("/v1/status"), StringComparison.Ordinal);
        Assert.Equal(("disk_full", "its disk is full"), await Slowness());
        Assert.Matches($"kv_members_slow.*member=\"{Id}\".*reason=\"disk_full\".*}} 1", await Get("/metrics"));

        await SetDisk(isFull: false);
        Assert.Equal((null, null), await Slowness());
        Assert.DoesNotContain($"member=\"{Id}\"", await Get("/metrics"), StringComparison.Ordinal);

        Task<string> Get(string path) => http.GetStringAsync(new Uri(path, UriKind.Relative));

        async Task SetDisk(bool isFull)
        {
            node.Disk.IsFull = isFull;
            await FishForMessageAsync<AvailabilityChanged>(
                _ => node.SlowReasonOf(node.Settings.Id) == (isFull ? SlowReason.DiskFull : SlowReason.None),
                TimeSpan.FromMinutes(1));
        }

        async Task<(string?, string?)> Slowness()
        {
            var member = JsonSerializer.Deserialize<JsonElement>(await Get("/v1/status")).GetProperty("members")[0];
            return (member.GetProperty("slow").GetString(), member.GetProperty("slow_because").GetString());
        }
    }

    private static async Task<WebApplication> Listen(KvNode node)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting().AddSingleton(new RespConnections(max: 1));
        builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("KvStore.Node")
            .AddPrometheusExporter(exporter => exporter.ScrapeResponseCacheDurationMilliseconds = 0));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.MapPrometheusScrapingEndpoint("/metrics");
        StatusEndpoints.Map(app, node, Address.Parse("akka.tcp://kv@127.0.0.1:4053"));
        await app.StartAsync();
        return app;
    }
}
