using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Hosting.Backups;
using KvStore.Http.Palettes;
using KvStore.Http.WebUi.History;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Embedding;
using KvStore.Node.Settings;
using KvStore.Persistence.Storage;
using KvStore.Ports.Settings;
using KvStore.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting;

/// <summary>
/// Runs a node and its ports in a hosted actor system, and reports their health. Invalid settings, a taken HTTP or Redis
/// port and data that cannot be opened fail the host's start. Later failures are logged, and make the health check fail.
/// </summary>
internal sealed class EmbeddedNode(KvStoreOptions options) : IAkkaHealthCheck
{
    /// <summary>The time in which an empty node finds a cluster that is running.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromSeconds(10);

    private static readonly HiddenSettings[] Hidden =
    [
        new(nameof(KvStoreHostingExtensions.WithKvStore), "kv-store", Kv.DefaultConfig(), NodeOptionSettings.Defaults),
        new(nameof(KvStoreHostingExtensions.WithKvStore), ConsoleSettings.Section, ConsoleListener.Defaults),
    ];

    private Task<KvNode>? _ready;

    public AkkaConfigurationBuilder AddTo(AkkaConfigurationBuilder builder)
    {
        if (options.StoreOnly) builder.AddSetup(new StoreOnlySetup());
        HostLogger.AddTo(builder);
        var settings = NodeOptionSettings.Of(options, builder.Current()).ToList();
        builder
            .AddSettings("kv-store", settings)
            .AddHocon(Kv.DefaultConfig(), HoconAddMode.Append)
            .AddHocon(ConsoleListener.Defaults, HoconAddMode.Append)
            .AddSetup(new KvClientSetup(options.Client) { LoggerFactoryOf = LoggerFactoryOf })
            .WithHealthCheck(
                new AkkaHealthCheckRegistration("kvstore-node", this, HealthStatus.Unhealthy, ["akka", "kvstore", "ready"]))
            .StartActors((ActorSystem system, IActorRegistry _) => NamingOptions(system, Start(system)));
        foreach (var section in Hidden) section.MarkEndOfDefaults(builder);
        if (builder.Current().GetBoolean("kv-store.listeners.console.enabled"))
            builder.AddSettings(ConsoleSettings.Section, [("port", options.ConsolePort), ("password", options.Password)]);
        var given = settings.Where(setting => setting.Value is not null)
            .Select(setting => $"kv-store.{setting.Path}").ToHashSet();
        if (options.ConsolePort is not null) given.Add($"{ConsoleSettings.Section}.port");
        return builder.AddSetup(new SettingNames(new NodeOptionNames(given, builder.Current(), Hidden).OptionOf));
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_ready switch
        {
            { IsCompletedSuccessfully: true, Result: var node } =>
                node.Readiness.WhyNotReady() is { } fault
                    ? HealthCheckResult.Unhealthy(fault)
                    : HealthCheckResult.Healthy($"Node {node.Settings.Id} is a member of ring {node.Ring.Epoch}."),
            { Exception.InnerException: { } problem } => HealthCheckResult.Unhealthy(problem.Message, problem),
            _ when MustLetOthersStart(context.ActorSystem) => HealthCheckResult.Degraded(DescribeStart(context.ActorSystem)),
            // Not Degraded, which ASP.NET Core answers with 200: an orchestrator would stop the next node.
            _ => HealthCheckResult.Unhealthy(DescribeStart(context.ActorSystem)),
        });

    private static string DescribeStart(ActorSystem system)
    {
        var step = InProcessNode.Of(system).StartStep?.Invoke() ?? "it is opening its ports";
        return $"The node is starting: {step}. The log has the details.";
    }

    /// <summary>With manual membership, the other founders may be started or discovered only once this one is ready.</summary>
    private static bool MustLetOthersStart(ActorSystem system) =>
        system.Settings.Config.GetString("kv-store.cluster.membership") != "automatic"
        && system.Scheduler.MonotonicClock - InProcessNode.Of(system).FormingSince >= SearchTime;

    private static ILoggerFactory? LoggerFactoryOf(ActorSystem system) =>
        DependencyResolver.For(system).Resolver.GetService<ILoggerFactory>();

    /// <summary>Awaits a step of the start. If it fails, the message names options instead of HOCON paths.</summary>
    private static async Task NamingOptions(ActorSystem system, Task step)
    {
        try
        {
            await step;
        }
        catch (Exception problem) when (HostedStartErrors.Reword(system, problem) is { } reworded)
        {
            throw reworded;
        }
    }

    private static async Task<KvNode> Open(ActorSystem system, ListenerSettings listeners, TlsSettings? tls)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        try
        {
            await NamingOptions(system, Kv.Get(system).Started);
            var node = await Kv.Get(system).Started;
            if (!OpensPorts(listeners))
            {
                // The web UI of another node shows this node's history too.
                system.ActorOf(HistoryActor.Props(node), HistoryActor.Name);
                return node;
            }
            var app = await new ListenerHost(node, listeners, tls) { Configure = builder => Configure(builder, system) }.Start();
            var closing = new Lazy<Task<Done>>(() => Close(app));
            _ = Task.WhenAny(node.Stopped, system.WhenTerminated).ContinueWith(_ => closing.Value, TaskScheduler.Default);
            shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "kv-listeners-stop", () => closing.Value);
            return node;
        }
        catch (Exception problem) when (shutdown.ShutdownReason is null && !system.WhenTerminated.IsCompleted)
        {
            Logging.GetLogger(system, typeof(Kv)).Error(problem, "The KvStore node has failed to start: {0}", problem.Message);
            throw;
        }
    }

    private static bool OpensPorts(ListenerSettings listeners) =>
        listeners is not { OpensHttp: false, OpensResp: false, DynamoDb: null, Console: null };

    private static async Task<Done> Close(WebApplication app)
    {
        await using (app) await app.StopAsync();
        return Done.Instance;
    }

    /// <summary>The application's host receives the log.</summary>
    private static void Configure(WebApplicationBuilder builder, ActorSystem system)
    {
        if (LoggerFactoryOf(system) is { } loggers) builder.Logging.AddProvider(new HostLog(loggers));
    }

    private async Task Start(ActorSystem system)
    {
        List<string> hidden = [.. Hidden.SelectMany(section => section.PathsIn(system.Settings.Config).Select(section.Describe))];
        if (hidden.Count > 0) throw new SettingsException(hidden);
        var reader = new SettingsReader(system.Settings.Config);
        var listeners = ListenerSettings.Read(reader);
        listeners = listeners with
        {
            OpensHttp = options.HttpPort is not null || listeners.Http.Endpoint.Port != 0,
            OpensResp = options.RedisPort is not null || listeners.Resp.Endpoint.Port != 0,
        };
        var tls = TlsSettings.Read(reader, Directory.GetCurrentDirectory());
        reader.ThrowIfAny();
        var backup = options.Backup is { } wanted ? new EmbeddedBackup(system, wanted, options.InMemory) : null;
        ListenerPorts.EnsureFree(listeners);
        if (listeners.Console is not null) ConsoleListener.Prepare(system, listeners.ConsoleNeedsLogin);
        if (Kv.Get(system).Started is { IsFaulted: true } failed) await failed;
        _ready = Open(system, listeners, tls);
        backup?.Start(_ready);
    }

    private sealed class HostLog(ILoggerFactory loggers) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

        public void Dispose()
        {
            // The factory belongs to the application.
        }
    }
}
