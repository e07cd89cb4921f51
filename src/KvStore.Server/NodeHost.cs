using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Remote;
using KvStore.Http.Palettes;
using KvStore.Http.WebUi.Playing;
using KvStore.Listeners;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Server.Kubernetes;
using KvStore.Transport;
using KvStore.Transport.Delays;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;

namespace KvStore.Server;

/// <summary>
/// Starts a node (actor system, actors, then listeners), prints its addresses, waits for SIGTERM or SIGINT, and stops it in
/// reverse order. The listeners stop first, so that no request is accepted that would get no reply.
/// </summary>
internal static class NodeHost
{
    /// <summary>The longest time that a founding node needs to initialize, even on a busy machine.</summary>
    private static readonly TimeSpan BeginsWithin = TimeSpan.FromSeconds(5);

    /// <param name="configuration">The actor system's configuration.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="listeners">The listeners' settings.</param>
    /// <param name="tls">The node's certificates; null without TLS.</param>
    /// <param name="startup">Options that apply only to this start.</param>
    /// <param name="play">The folder of a cluster started by kv up; null for any other node.</param>
    /// <param name="loop">The event loop; null to use the thread pool.</param>
    /// <param name="kubernetes">The Kubernetes API; null unless the node runs in a StatefulSet.</param>
    /// <param name="signals">Tells when the process is asked to stop.</param>
    /// <param name="created">Called once the actor system has read its files.</param>
    public static async Task<int> Run(
        NodeConfiguration configuration, NodeSettings settings, ListenerSettings listeners, TlsSettings? tls, NodeStartup startup,
        PlayFolder? play, EventLoop? loop, KubernetesApi? kubernetes, StopRequest signals, Action created)
    {
        var stop = signals.Made;
        if (!IPAddress.IsLoopback(listeners.Http.Endpoint.Address)) play = null;
        if (play is not null && !settings.Storage.InMemory)
            startup = startup with { FileSystem = new SlowDisk(play, settings.Id, TimeProvider.System).NewFileSystem() };
        var setup = ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(configuration.Settings),
            new KvSetup { Settings = settings, Startup = startup }, Kv.LogFilter());
        using var sites = SiteNetwork.FromEnvironment(settings.Cluster.Rack);
        if (sites is not null) setup = setup.And(sites);
        using var system = NewSystem(
            configuration, settings.Cluster.Name, loop is null ? setup : setup.And(new EventLoopSetup(loop)));
        created();
        if (listeners.Console is not null) ConsoleListener.Prepare(system, listeners.ProtectsConsole);
        if (stop.IsCompleted) return StoppedEarly();
        // On another thread, because opening the data and joining the cluster may take a long time.
        var starting = Task.Run(() => Kv.Get(system).Started);
        await Task.WhenAny(starting, stop);
        if (stop.IsCompleted)
        {
            // A founder that stops between writing its data and its ring abstains from then on, so let it write both.
            if (settings.Cluster.Members.Count > 0)
                await ((Task)starting).WaitAsync(BeginsWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
            return StoppedEarly();
        }
        var node = await starting;
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;

        using var playground = play is null ? null : new Playground(node, play, tls is not null, listeners.Http.Password);
        await using var app = await Listen(node, new ListenerHost(node, listeners, tls) { Loop = loop, Playground = playground });
        if (node.WhyStopping is null) Console.WriteLine(StartBanner.Of(node, address, listeners, tls, configuration.Sources));

        // Wait for a stop request, or for the node to stop itself because of a bug.
        var mayStop = kubernetes is null ? stop : new PodTermination(kubernetes, node, signals).Run();
        var stopped = await Task.WhenAny(mayStop, app.WaitForShutdownAsync(), system.WhenTerminated);
        var byItself = stopped == system.WhenTerminated;
        await app.StopAsync();
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        // Stopping after removal from the ring is not a failure.
        if (!byItself || !node.Ring.Contains(node.Settings.Id)) return NodeExitCode.Stopped;
        // The reason is printed again as the last line, where kv and operators look for it.
        throw new NodeStoppedException(await node.Stopped);
    }

    private static async Task<WebApplication> Listen(KvNode node, ListenerHost host)
    {
        try
        {
            return await host.Start();
        }
        catch (Exception) when (node.WhyStopping is { } why)
        {
            // The listeners' actors cannot be created while the actor system terminates.
            throw new NodeStoppedException(why);
        }
    }

    /// <summary>Reports a stop during startup. Data that is still being opened is left for the next start to recover.</summary>
    private static int StoppedEarly()
    {
        Console.WriteLine("The node was stopped during startup. Its data was not harmed.");
        return NodeExitCode.Stopped;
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
}
