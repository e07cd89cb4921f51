using System.Globalization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Node;

// Usage: Embedded PORT PORT PORT
// Runs three actor systems of one application, each with an embedded node. They share a process only for this demonstration.
if (args.Length != 3)
{
    Console.Error.WriteLine("usage: Embedded PORT PORT PORT");
    return 2;
}

var ports = args.Select(port => int.Parse(port, CultureInfo.InvariantCulture)).ToArray();
var folder = Directory.CreateTempSubdirectory("kv-embedded-").FullName;
var systems = Enumerable.Range(0, 3).Select(StartSystem).ToArray();

// The application controls the Akka.NET cluster: it decides which members join and which are downed.
var cluster = Cluster.Get(systems[0]);
foreach (var system in systems) Cluster.Get(system).Join(cluster.SelfAddress);

// A node starts on the first call of Kv.Get. This store is new, so its nodes wait for each other.
var nodes = await Task.WhenAll(systems.Select(system => Kv.Get(system).Started));
Console.WriteLine($"the store has {nodes[0].Ring.Members.Length} nodes");

await using (var client = await KvClient.ConnectAsync(
    systems[0], [$"127.0.0.1:{ports[0]}"], new KvClientOptions { ClusterName = "shop" }))
{
    await client.OverwriteAsync("fruit", "apple");
    Console.WriteLine($"fruit is {(await client.GetAsync("fruit")).Text}");

    // The application downs a member. The other two have its data, and it keeps its place in the ring.
    cluster.Down(Cluster.Get(systems[2]).SelfAddress);
    await systems[2].WhenTerminated;
    using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
    while (cluster.State.Members.Count > 2) await pace.WaitForNextTickAsync();
    Console.WriteLine($"the cluster has {cluster.State.Members.Count} members, the store's ring {nodes[0].Ring.Members.Length}");
    Console.WriteLine($"fruit is {(await client.GetAsync("fruit")).Text}");
}

foreach (var system in systems) await system.Terminate();
Directory.Delete(folder, recursive: true);
return 0;

ActorSystem StartSystem(int number)
{
    var founders = ports.Select((port, i) => $"\"{IdOf(i)}@127.0.0.1:{port}\"");
    var config = ConfigurationFactory.ParseString(
        $$"""
        kv-store {
          node.id = "{{IdOf(number)}}"
          cluster { members = [{{string.Join(", ", founders)}}], partitions = 64, membership = automatic }
          storage.directory = "{{Path.Combine(folder, $"{number}")}}"
        }
        akka {
          loglevel = ERROR
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{ports[number]}} }
          cluster { downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster", gossip-interval = 200ms, leader-actions-interval = 200ms }
        }
        """).WithFallback(Kv.DefaultConfig());
    var store = new KvSetup { Startup = new NodeStartup(IdOf(number)) { Init = true, JoinsByItself = false } };
    return ActorSystem.Create("shop", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), store, Kv.LogFilter()));
}

static NodeId IdOf(int number) => new(1, (ulong)number + 1);
