using System.Net;
using System.Net.Sockets;
using System.Reflection;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Remote;
using KvStore.Core.Health;
using KvStore.Data.Backups;
using KvStore.Node;
using KvStore.Node.Clocks;
using KvStore.Node.Settings;
using KvStore.Server.Http;
using KvStore.Server.Keys;
using KvStore.Server.Palettes;
using KvStore.Server.Resp;
using KvStore.Server.Resp.Slots;
using KvStore.Server.Security;
using KvStore.Server.Settings;
using KvStore.Server.WebUi;
using KvStore.Server.WebUi.Playing;
using KvStore.Transport;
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

namespace KvStore.Server;

/// <summary>
/// Starts a node (actor system, actors, then listeners), prints its addresses, waits for SIGTERM or SIGINT, and stops it in
/// reverse order. The listeners stop first, so that no request is accepted that would get no reply.
/// </summary>
internal static class NodeHost
{
    /// <summary>
    /// The time that listeners get to finish accepted requests; a client that does not read is then disconnected. It exceeds the
    /// usual request budget, and leaves time to close the data within the 15 s that <c>kv down</c> waits.
    /// </summary>
    private static readonly TimeSpan DrainsWithin = TimeSpan.FromSeconds(7);

    /// <summary>The longest time that a founding node needs to initialize, even on a busy machine.</summary>
    private static readonly TimeSpan BeginsWithin = TimeSpan.FromSeconds(5);

    /// <summary>The name and version of the actor runtime.</summary>
    public static string ActorRuntime { get; } = $"Akka.NET {typeof(ActorSystem).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]}";

    public static string Version { get; } = typeof(NodeHost).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <param name="configuration">The actor system's configuration.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="listeners">The listeners' settings.</param>
    /// <param name="tls">The node's certificates; null without TLS.</param>
    /// <param name="startup">Options that apply only to this start.</param>
    /// <param name="play">The folder of a cluster started by kv up; null for any other node.</param>
    /// <param name="loop">The event loop; null to use the thread pool.</param>
    /// <param name="stop">Completes when the process is asked to stop.</param>
    /// <param name="created">Called once the actor system has read its files.</param>
    public static async Task<int> Run(
        NodeConfiguration configuration, NodeSettings settings, ListenerSettings listeners, TlsSettings? tls, NodeStartup startup,
        PlayFolder? play, EventLoop? loop, Task stop, Action created)
    {
        if (!IPAddress.IsLoopback(listeners.Http.Endpoint.Address)) play = null;
        if (play is not null && !settings.Storage.InMemory)
            startup = startup with { FileSystem = new SlowDisk(play, settings.Id, TimeProvider.System).NewFileSystem() };
        var setup = ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(ConsoleListener.WithPassword(configuration.Settings, listeners)),
            new KvSetup { Settings = settings, Startup = startup }, Kv.LogFilter());
        using var system = NewSystem(
            configuration, settings.Cluster.Name, loop is null ? setup : setup.And(new EventLoopSetup(loop)));
        created();
        if (listeners.Console is not null) ConsoleListener.Prepare(system);
        if (stop.IsCompleted) return StoppedEarly();
        // On another thread, because opening the data and joining the cluster may take a long time.
        var starting = Task.Run(() => Kv.Get(system).Started);
        await Task.WhenAny(starting, stop);
        if (stop.IsCompleted)
        {
            // A founder that stops between writing its data and its ring abstains from then on, so let it write both.
            if (settings.Cluster.Members.Count > 0) await Task.WhenAny(starting, Task.Delay(BeginsWithin));
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
            return StoppedEarly();
        }
        var node = await starting;
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;

        using var playground = play is null ? null : new Playground(node, play, tls is not null, listeners.Http.Password);
        await using var app = BuildListeners(node, address, listeners, tls, loop);
        WebUiEndpoints.Map(app, node, app.Services.GetRequiredService<KeySpaces>(), playground);
        await app.StartAsync();
        Announce(node, address, listeners, app.Urls);
        if (listeners.Console is not null) ConsoleListener.Open(system, node, address);
        Console.WriteLine(StartBanner.Of(node, address, listeners, tls, configuration.Sources));
        system.ActorOf(SecurityWatchActor.Props(listeners, tls), "kv-security");

        // Wait for a stop request, or for the node to stop itself because of a bug.
        var stopped = await Task.WhenAny(stop, app.WaitForShutdownAsync(), system.WhenTerminated);
        var byItself = stopped == system.WhenTerminated;
        await app.StopAsync();
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        // Stopping after removal from the ring is not a failure.
        return byItself && node.Ring.Contains(node.Settings.Id) ? ExitCode.HadToStop : ExitCode.Stopped;
    }

    /// <summary>Reports a stop during startup. Data that is still being opened is left for the next start to recover.</summary>
    private static int StoppedEarly()
    {
        Console.WriteLine("The node was stopped during startup. Its data was not harmed.");
        return ExitCode.Stopped;
    }

    /// <summary>
    /// Creates the actor system. Akka.NET reports invalid settings with many exception types, and without their source.
    /// </summary>
    private static ActorSystem NewSystem(NodeConfiguration configuration, string name, ActorSystemSetup setup)
    {
        try
        {
            return ActorSystem.Create(name, setup);
        }
        catch (Exception problem) when (StartFailure.Of(problem) is not (RemoteTransportException or SocketException))
        {
            throw new SettingsException(
                [$"Akka.NET does not start with these settings: {StartFailure.Of(problem).Message.TrimEnd('.')}. "
                    + $"Check {string.Join(", ", configuration.Unchecked)}"]);
        }
    }

    private static WebApplication BuildListeners(
        KvNode node, Address address, ListenerSettings listeners, TlsSettings? tls, EventLoop? loop)
    {
        // The other builders watch the working directory for settings, and would wake on every write to a data directory in it.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting();
        // ErrorResponses writes the message
        builder.Services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        builder.Logging.AddSimpleConsole(o => o.SingleLine = true).SetMinimumLevel(LogLevel.Warning)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None); // Program reports a failed start
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = DrainsWithin);
        builder.Services.AddSingleton(node);
        builder.Services.AddSingleton(services => RespLimits.Of(services.GetRequiredService<KeySpaces>().Gateway));
        builder.Services.AddSingleton<ListenerMetrics>();
        // The operator's OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence.
        builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource =>
                resource.AddService("kvstore", serviceVersion: Version, serviceInstanceId: node.Settings.Id.ToString())
                    .AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics.AddMeter("KvStore.*").AddRuntimeInstrumentation().AddPrometheusExporter());
        builder.Services.AddSingleton(
            new RespConnections(listeners.Resp.MaxConnections, listeners.Resp.Password.Length > 0)
            {
                FirstBucket = listeners.Resp.Bucket,
            });
        builder.Services.AddSingleton(services => new KeySpaces(
            new KeyValueGateway(node.Coordinator, node.Settings, loop)
            {
                Clock = NodeClock.Of(node),
                Memory = node.RequestMemory,
            },
            new BucketChanges(node.RingOwner), () => node.Ring, services.GetRequiredService<ListenerMetrics>()));
        builder.Services.AddSingleton(services => new RespListener(
            services.GetRequiredService<KeySpaces>(), services.GetRequiredService<RespConnections>(), listeners.Resp.Password,
            () => Facts(node)));
        builder.Services.AddSingleton(new SlotDirectory(
            node.Settings.Id, listeners.Resp.Bucket, () => node.Ring,
            other => node.IsReachable(other) ? node.DescriptionOf(other)?.RedisCluster : null,
            other => node.SlowReasonOf(other) != SlowReason.None, TimeProvider.System));
        if (!node.Settings.Storage.InMemory)
            builder.Services.AddSingleton(
                _ => new NodeCheckpoints(node.Disk.Data, node.Settings.Storage.Directory, () => node.Ring, TimeProvider.System));
        builder.WebHost.UseKestrelCore();
        // Listener code waits only for the store's replies, so it can run inline on the socket event threads.
        // An idle connection keeps its 4 KiB buffer, which saves one system call per request.
        builder.WebHost.UseSockets(
            sockets => (sockets.UnsafePreferInlineScheduling, sockets.WaitForDataBeforeAllocatingBuffer) = (true, false));
        ListenerBindings.SpareDescriptors(builder.Services, listeners, tls, loop);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            ListenerBindings.Open(kestrel, listeners, tls);
        });
        var app = builder.Build();
        HttpMiddleware.Use(app, listeners.Http);
        app.MapPrometheusScrapingEndpoint("/metrics");
        RestoreEndpoints.Map(app, app.Services.GetRequiredService<KeySpaces>());
        RingEndpoints.Map(app, node);
        BucketEndpoints.Map(app, node);
        CheckpointEndpoints.Map(app, app.Services.GetService<NodeCheckpoints>(), node.Disk.Pace);
        StatusEndpoints.Map(app, node, address);
        ValueEndpoints.Map(app, app.Services.GetRequiredService<KeySpaces>());
        return app;
    }

    /// <summary>
    /// Announces this node's listener addresses, so that any node can give them to clients. Port 0 is resolved here.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="address">The node's remoting address.</param>
    /// <param name="listeners">The listeners' settings.</param>
    /// <param name="bound">The bound addresses, in the order in which the listeners were opened.</param>
    private static void Announce(KvNode node, Address address, ListenerSettings listeners, IEnumerable<string> bound)
    {
        node.Announce(
            At(listeners.Resp.Public, listeners.Resp.Endpoint, 0), At(listeners.Http.Public, listeners.Http.Endpoint, 1),
            listeners.Resp.Cluster is { } cluster ? At(listeners.Resp.ClusterPublic, cluster, 2) : "");

        string At(PublicAddress outside, IPEndPoint listener, int place) =>
            outside.Of(
                listener.Port != 0
                    ? listener
                    : new IPEndPoint(listener.Address, BindingAddress.Parse(bound.ElementAt(place)).Port),
                address.Host);
    }

    private static string Text(long number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    private static IReadOnlyList<(string Name, string Value)> Facts(KvNode node) =>
    [
        ("node_id", node.Settings.Id.ToString()), ("cluster_id", node.Ring.Cluster.ToString()),
        ("ring_epoch", node.Ring.Epoch.ToString()), ("actor_runtime", ActorRuntime),
        ("requests_started", Text(node.Requests.Started)), ("remote_messages", Text(node.Links.Messages)),
        ("remote_items", Text(node.Links.Items)),
        ("cpu_milliseconds", Text((long)Environment.CpuUsage.TotalTime.TotalMilliseconds)),
    ];
}
