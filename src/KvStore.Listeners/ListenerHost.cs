using System.Net;
using Akka.Actor;
using KvStore.Core.Health;
using KvStore.DynamoDb.Server;
using KvStore.Http.Api;
using KvStore.Http.Api.Accounts;
using KvStore.Http.Api.Metrics;
using KvStore.Http.Api.OpenApi;
using KvStore.Http.Palettes;
using KvStore.Http.WebUi;
using KvStore.Http.WebUi.History;
using KvStore.Http.WebUi.Playing;
using KvStore.Node;
using KvStore.Node.Actors;
using KvStore.Node.Clients;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using KvStore.Ports.Security;
using KvStore.Ports.Settings;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Failover;
using KvStore.Redis.Server.Slots;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace KvStore.Listeners;

/// <summary>Opens the ports of a running node, in a web application of their own.</summary>
/// <param name="node">The node.</param>
/// <param name="listeners">The listeners' settings.</param>
/// <param name="tls">The node's certificates; null without TLS.</param>
internal sealed class ListenerHost(KvNode node, ListenerSettings listeners, TlsSettings? tls)
{
    /// <summary>
    /// The time that listeners get to finish accepted requests; a client that does not read is then disconnected. It exceeds the
    /// usual request budget, and leaves time to close the data within the 15 s that <c>kv down</c> waits.
    /// </summary>
    internal static readonly TimeSpan DrainsWithin = TimeSpan.FromSeconds(7);

    /// <summary>The event loop; null to use the thread pool.</summary>
    public EventLoop? Loop { get; init; }

    /// <summary>The web UI's playground; null unless kv up has started the cluster.</summary>
    public Playground? Playground { get; init; }

    /// <summary>Adds the log's destination, and whatever else depends on the process.</summary>
    public Action<WebApplicationBuilder> Configure { get; init; } =
        builder => builder.Logging.AddSimpleConsole(options => options.SingleLine = true);

    private ActorSystem ActorSystem => node.Disk.ActorSystem;

    private PortFailures Failures => PortFailures.Get(ActorSystem);

    private Address Address => ((ExtendedActorSystem)ActorSystem).Provider.DefaultAddress;

    private string? PublicRemotingAddress =>
        listeners.RemotingPublic is { Host: { } host } outside ? $"{host}:{outside.Port ?? Address.Port}" : null;

    /// <summary>Returns the application, which the caller stops before the node.</summary>
    public async Task<WebApplication> Start()
    {
        node.Announcements.Events.FirstBucket = listeners.Resp.Bucket;
        if (listeners.OpensHttp)
            node.Clients.HttpPassword = new HttpPortPassword(
                listeners.Http.Password, IPAddress.IsLoopback(listeners.Http.Endpoint.Address), tls?.AsksClients == true);
        var app = Build();
        try
        {
            // Without an endpoint, Kestrel would choose one.
            if (listeners.OpensResp || listeners.OpensHttp || listeners.DynamoDb is not null) await app.StartAsync();
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
        Announce(new Queue<string>(app.Urls));
        if (listeners.OpensResp) _ = app.Services.GetRequiredService<ClientFailover>().Run(app.Lifetime.ApplicationStopping);
        var certificates = app.Services.GetService<ListenerTls>();
        if (listeners.Console is not null)
            ConsoleListener.Open(
                ActorSystem, node, Address, app.Services.GetRequiredService<KeySpaces>(), certificates, listeners);
        ActorSystem.ActorOf(SecurityWatchActor.Props(listeners, () => certificates?.Settings), "kv-security");
        node.Activity.ReadSlowLog = app.Services.GetRequiredService<RespConnections>().Statistics.SlowLog.Newest;
        var view = app.Services.GetRequiredService<ClusterView>();
        ActorSystem.ActorOf(HistoryActor.Props(node, view.RecordEvents), HistoryActor.Name);
        return app;
    }

    private WebApplication Build()
    {
        // The other builders watch the working directory for settings, and would wake on every write to a data directory in it.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting();
        // ErrorResponses writes the message
        builder.Services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        builder.Logging.SetMinimumLevel(LogLevel.Warning)
            // If this category logs at any level, ASP.NET Core creates an Activity and a log scope for each request.
            .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None); // the caller reports a failed start
        Configure(builder);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = DrainsWithin);
        builder.Services.AddSingleton(node);
        builder.Services.AddSingleton(new ClusterView(node, Playground));
        builder.Services.AddSingleton(services => RespLimits.Of(services.GetRequiredService<KeySpaces>().Gateway));
        builder.Services.AddSingleton<ListenerMetrics>();
        var scraper = new MetricsScraper(ListenerRuntime.Machine.Time);
        builder.Services.AddSingleton(scraper);
        // The operator's OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence.
        builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource =>
                resource.AddService("kvstore", serviceVersion: Release.Version, serviceInstanceId: node.Settings.Id.ToString())
                    .AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics.AddMeter("KvStore.*").AddRuntimeInstrumentation().AddReader(scraper.Reader)
                // Meters are process-wide, and a client's labels name buckets that the scraping account may not see.
                .AddView(instrument => instrument.Meter.Name == "KvStore.Client" ? MetricStreamConfiguration.Drop : null));
        var runtime = ListenerRuntime.Of(Failures);
        builder.Services.AddSingleton(
            new RespConnections(listeners.Resp.MaxConnections, runtime) { FirstBucket = listeners.Resp.Bucket });
        builder.Services.AddSingleton(
            services => KeySpaces.For(node, services.GetRequiredService<ListenerMetrics>(), Loop ?? Failures.Queue, runtime));
        builder.Services.AddSingleton(
            services => new ClientFailover(node, services.GetRequiredService<RespConnections>(), listeners.Resp.SentinelName));
        builder.Services.AddSingleton(services => new RespListener(
            KeySpaces.ForRedis(node, services.GetRequiredService<ListenerMetrics>(), Loop ?? Failures.Queue, runtime),
            services.GetRequiredService<RespConnections>(),
            new RespAccounts(node.Accounts, new AccountChanges(node.RingOwner), listeners.RespLogin()), () => Facts(node))
        {
            Failover = services.GetRequiredService<ClientFailover>(),
            MaySetMaxMemory = listeners.Resp.MaySetMaxMemory,
        });
        builder.Services.AddSingleton(new SlotDirectory(
            node.Settings.Id, listeners.Resp.Bucket, () => node.Ring,
            other => node.IsReachable(other) ? node.DescriptionOf(other)?.RedisCluster : null,
            other => node.SlowReasonOf(other) != SlowReason.None, ListenerRuntime.Machine.Time));
        if (listeners.DynamoDb is { } dynamoDb) DynamoDbListener.AddTo(builder.Services, node, dynamoDb);
        builder.WebHost.UseKestrelCore();
        // Listener code waits only for the store's replies, so it can run inline on the socket event threads.
        // An idle connection keeps its 4 KiB buffer, which saves one system call per request.
        builder.WebHost.UseSockets(
            sockets =>
            {
                sockets.UnsafePreferInlineScheduling = true;
                sockets.WaitForDataBeforeAllocatingBuffer = false;
            });
        // What the server reads ahead of a request that waits for memory is not charged. The default is 1 MiB.
        builder.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = 64 * 1024);
        if (tls is not null)
        {
            var tlsLog = Akka.Event.Logging.GetLogger(ActorSystem, typeof(ListenerTls));
            builder.Services.AddSingleton(_ => new ListenerTls(tls, node.Accounts, node.ListenerAuthorities(tlsLog), tlsLog));
        }
        ListenerBindings.SpareDescriptors(builder.Services, listeners, tls, node.Settings.Storage.OpenTables, Loop);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            ListenerBindings.Open(kestrel, listeners, kestrel.ApplicationServices.GetService<ListenerTls>());
        });
        return MapRoutes(builder.Build());
    }

    private WebApplication MapRoutes(WebApplication app)
    {
        var failures = Failures;
        app.Use(next => context => FailureMiddleware.Guard(failures, context, next));
        if (listeners.DynamoDb is not null) app.Use(DynamoDbListener.Intercept);
        // By default routing comes first, and would match DynamoDB's requests too.
        app.UseRouting();
        var addressee = new AddresseeMiddleware(node.Ring.Cluster, node.Settings.Id);
        app.Use(next => context => addressee.Check(context, next));
        app.Use(next => context => OutcomeMiddleware.Count(node.Requests.Ports, context, next));
        HttpMiddleware.Use(app, listeners, node.Accounts, Address.Host);
        app.Use(next => context => AdmissionMiddleware.Check(node.Admission, context, next));
        MetricsEndpoint.Map(app, app.Services.GetRequiredService<MetricsScraper>());
        AccountEndpoints.Map(app, node);
        RestoreEndpoints.Map(app, app.Services.GetRequiredService<KeySpaces>(), node.OpenTableRestore());
        TableEndpoints.Map(
            app, node, node.OpenTables(waitsForIndexes: false), node.OpenTableImport(),
            DynamoDbListener.ProtectionOf(node, listeners.DynamoDb));
        JournalEndpoints.Map(app, app.Services.GetRequiredService<KeySpaces>());
        RingEndpoints.Map(app, node);
        BucketEndpoints.Map(app, node);
        var memory = app.Services.GetRequiredService<KeySpaces>().Gateway.Memory;
        new ChangeEndpoints(node.Feeds, memory, app.Lifetime.ApplicationStopping).Map(app);
        CheckpointEndpoints.Map(app, node.OpenCheckpoints(new GuardedTime(failures)), node.Disk.Pace);
        StatusEndpoints.Map(app, node, Address, PublicRemotingAddress);
        ValueEndpoints.Map(app, app.Services.GetRequiredService<KeySpaces>());
        OpenApiEndpoint.Map(app);
        WebUiEndpoints.Map(app, node, app.Services.GetRequiredService<KeySpaces>(), Playground);
        return app;
    }

    /// <summary>
    /// Announces this node's listener addresses, so that any node can give them to clients. Port 0 is resolved here.
    /// </summary>
    /// <param name="bound">The bound addresses, in the order in which the listeners were opened.</param>
    private void Announce(Queue<string> bound)
    {
        var resp = listeners.OpensResp ? At(listeners.Resp.Public, listeners.Resp.Endpoint) : "";
        var http = listeners.OpensHttp ? At(listeners.Http.Public, listeners.Http.Endpoint) : "";
        if (listeners.DynamoDb is not null) bound.Dequeue();
        node.Announce(
            resp, http,
            listeners is { OpensResp: true, Resp.Cluster: { } cluster } ? At(listeners.Resp.ClusterPublic, cluster) : "");

        string At(PublicAddress outside, IPEndPoint listener) =>
            outside.Of(new IPEndPoint(listener.Address, BindingAddress.Parse(bound.Dequeue()).Port), Address.Host);
    }

    private static string Text(long number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    private static IReadOnlyList<(string Name, string Value)> Facts(KvNode node) =>
    [
        ("node_id", node.Settings.Id.ToString()), ("cluster_id", node.Ring.Cluster.ToString()),
        ("ring_epoch", node.Ring.Epoch.ToString()), ("actor_runtime", Release.ActorRuntime),
        ("requests_started", Text(node.Requests.Started)), ("remote_messages", Text(node.Links.Messages)),
        ("remote_items", Text(node.Links.Items)),
        ("cpu_milliseconds", Text((long)Environment.CpuUsage.TotalTime.TotalMilliseconds)),
    ];
}

/// <summary>
/// Replaces the default lifetime, which closes the ports on SIGTERM. The process decides when they close: an embedding
/// application has its own order of shutdown, and a node in Kubernetes may have to serve for a long time after that signal.
/// </summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
