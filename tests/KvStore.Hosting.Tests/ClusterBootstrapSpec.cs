using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Discovery.Config.Hosting;
using Akka.Hosting;
using Akka.Http.Dsl;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Ceen.Httpd;
using KvStore.Persistence.Projections;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests an application without seed nodes, whose cluster Akka.Management forms.</summary>
[Trait("Run", "Release")]
public sealed class ClusterBootstrapSpec
{
    [Fact]
    public async Task The_store_forms_with_Akka_Management_and_a_projection_moves_when_its_host_stops()
    {
        await using var group = new HostGroup(3) { Seeds = [] };
        var ports = group.Hosts.ToDictionary(host => host, _ => Reserve());
        var handlers = new ConcurrentQueue<TestHost>();
        group.Application = (akka, host) => Bootstrap(akka, ports[host].Port, ports.Values.Select(one => one.Port))
            .StartActors((ActorSystem system, IActorRegistry _) => Serve(system, ports[host].Port, ports[host].Socket))
            .WithKvStorePersistence()
            .WithKvStoreProjection("text", async (envelope, keys) =>
            {
                handlers.Enqueue(host);
                if (envelope.Event is "poison") throw new FormatException();
                keys.Put("all", await keys.GetAsync<string>("all") + envelope.Event);
            });
        await group.Start();
        Assert.Single((await Task.WhenAll(group.Hosts.Select(host => host.Node()))).DistinctBy(node => node.Ring.Cluster));

        Assert.Equal("a", await Append(group[0], "a"));
        var first = Assert.Single(handlers.Distinct());
        var other = group.Hosts.First(host => host != first);
        await first.Stop();
        Assert.Equal("ab", await Append(other, "b"));
        await KvProjection.Get(other.System, "text").RebuildAsync();
        Assert.Equal("abc", await Append(other, "c"));

        await other.UntilHealth("kvstore-projection-text", HealthStatus.Healthy);
        await other.AskDiary("poison");
        await other.UntilHealth("kvstore-projection-text", HealthStatus.Degraded);
    }

    private static AkkaConfigurationBuilder Bootstrap(AkkaConfigurationBuilder akka, int port, IEnumerable<int> all) => akka
        .WithAkkaManagement("127.0.0.1", port, bindHostname: "127.0.0.1", bindPort: port, autoStart: false)
        .WithClusterBootstrap(options =>
        {
            options.ContactPointDiscovery.ServiceName = "shop";
            options.ContactPointDiscovery.RequiredContactPointsNr = 3;
            options.ContactPointDiscovery.StableMargin = TimeSpan.FromSeconds(1);
            options.ContactPoint.FilterOnFallbackPort = false;
        }, autoStart: false)
        .WithConfigDiscovery(options =>
            options.Services.Add(new Service { Name = "shop", Endpoints = [.. all.Select(one => $"127.0.0.1:{one}")] }));

    /// <summary>Ceen does not set SO_REUSEADDR, so it cannot bind a port that <see cref="FreePorts"/> holds.</summary>
    private static (int Port, Socket Socket) Reserve()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return (((IPEndPoint)socket.LocalEndPoint!).Port, socket);
    }

    /// <summary>
    /// Embeds Akka.Management's routes in a server. Its own start needs exactly Ceen.Httpd 0.9.9, which not every feed has.
    /// </summary>
    private static Task Serve(ActorSystem system, int port, Socket reservation)
    {
        var stopping = new CancellationTokenSource();
        _ = system.WhenTerminated.ContinueWith(_ => stopping.Cancel(), TaskScheduler.Default);
        var config = new ServerConfig { Router = new AkkaRouter(system, AkkaManagement.Get(system).Routes()) };
        reservation.Dispose();
        var server = HttpServer.ListenAsync(new IPEndPoint(IPAddress.Loopback, port), false, config, stopping.Token);
        return server.IsFaulted ? server : ClusterBootstrap.Get(system).Start();
    }

    private static async Task<string?> Append(TestHost host, string entry)
    {
        await host.AskDiary(entry);
        var projection = KvProjection.Get(host.System, "text");
        await HangGuard.Until(async () => (await projection.GetStatusAsync()).Lag == 0, $"the projection has handled {entry}");
        return await projection.GetAsync<string>("all");
    }
}
