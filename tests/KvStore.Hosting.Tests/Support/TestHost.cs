using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using KvStore.Client;
using KvStore.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests;

/// <summary>One process of an application, through its restarts.</summary>
public sealed class TestHost(HostGroup group, int port)
{
    /// <summary>Shortens only Akka.NET's own waits. The node has its defaults.</summary>
    private const string Timings = """
        akka.cluster { gossip-interval = 200ms, leader-actions-interval = 200ms, seed-node-timeout = 1s }
        akka.cluster.retry-unsuccessful-join-after = 1s
        akka.cluster.singleton.hand-over-retry-interval = 200ms
        akka.cluster.sharding { retry-interval = 500ms, rebalance-interval = 500ms }
        akka.coordinated-shutdown.phases { cluster-exiting.timeout = 2s, cluster-shutdown.timeout = 200ms }
        akka.remote.retry-gate-closed-for = 500ms
        """;

    private IHost? _host;

    public int Port => port;

    public string Address => $"127.0.0.1:{port}";

    /// <summary>Null for a host without a node.</summary>
    public KvStoreOptions? Options { get; set; } = new()
    {
        DataDirectory = Path.Combine(group.Folder, Path.GetRandomFileName()),
        Client = HangGuard.ClientOptions,
    };

    public IServiceProvider Services => _host!.Services;

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public IKvClient Client => Services.GetRequiredService<IKvClient>();

    public async Task<KvNode> Node() => await Kv.Get(System).Started.WaitAsync(HangGuard.Timeout);

    public async Task<HealthReportEntry> Health(string check) =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(one => one.Name == check)).Entries[check];

    public Task UntilHealth(string check, HealthStatus status) =>
        HangGuard.Until(async () => (await Health(check)).Status == status, $"{check} of {Address} is {status}");

    public Task Start() => Task.Run(async () =>
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(group.Log.For(port)).AddFilter("Microsoft", LogLevel.None)
            .AddFilter("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Error);
        builder.Services.AddKvStoreClient(group.ContactPoints);
        builder.Services.AddAkka("shop", akka =>
        {
            group.Logging(akka);
            akka.AddHocon(Timings, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", port)
                .WithClustering(new ClusterOptions { SeedNodes = [.. group.Seeds.Select(seed => $"akka.tcp://shop@{seed}")] });
            if (Options is not null) akka.WithKvStore(Options);
            group.Application(akka, this);
        });
        _host = builder.Build();
        try
        {
            await _host.StartAsync();
        }
        catch
        {
            Interlocked.Exchange(ref _host, null).Dispose();
            throw;
        }
    });

    public async Task Stop()
    {
        using var host = Interlocked.Exchange(ref _host, null);
        if (host is not null) await Task.Run(() => host.StopAsync());
    }
}
