using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Releases;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;

namespace KvStore.Simulator.Tests;

/// <summary>Starts simulated nodes with the settings and the data of an earlier release's nodes.</summary>
internal static class StoredNodes
{
    private const int Port = 4053;
    private const int FirstPort = Port + StoredCluster.PortOffset;

    /// <summary>Starts all nodes as kv up does: it converts their data together only if a node cannot convert its own.</summary>
    public static Task<KvNode[]> Start(World world, StoredCluster stored)
    {
        var directories = StoredDirectories.Of(stored);
        if (NeedsAllNodes(directories)) directories.Convert();
        return Task.WhenAll(Load(world, directories).Select(node => node.Start()));
    }

    public static List<Member> Load(World world, StoredDirectories directories)
    {
        var members = new List<Member>();
        foreach (var (directory, settings) in directories.All.Zip(directories.Settings))
        {
            var machine = world.AddMachine($"n{members.Count + 1}");
            machine.ClockOffset += directories.Now - World.Epoch;
            var files = new MemoryFileSystem();
            files.CreateDirectory("/data");
            directories.CopyTo(directory, files, "/data");
            members.Add(new Member(world, machine, files, settings));
        }
        return members;
    }

    /// <summary>Returns a new node without data, which asks the first node to join when it starts.</summary>
    public static Member NewMember(World world)
    {
        var machine = world.AddMachine($"n{world.Machines.Count + 1}");
        machine.ClockOffset = world.Machines[0].ClockOffset;
        return new Member(world, machine, new MemoryFileSystem(), $$"""
            kv-store.node.id = "{{new NodeId(1, (ulong)machine.Index)}}"
            kv-store.cluster.seeds = ["127.0.0.1:{{FirstPort}}"]
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{FirstPort + machine.Index}} }
            """);
    }

    private static bool NeedsAllNodes(StoredDirectories directories)
    {
        using var cluster = (directories with { Files = directories.Files.Clone() }).Open();
        return cluster.Nodes.Any(node => node.WhyNotAlone() is not null);
    }

    /// <summary>A machine with a node's files and settings.</summary>
    internal sealed class Member(World world, SimulatedMachine machine, MemoryFileSystem files, string settings)
    {
        private MemoryFileSystem _files = files;

        public Task<KvNode> Start()
        {
            if (!machine.IsUp) machine.Restart();
            var process = machine.Process;
            var config = ConfigurationFactory.ParseString($$"""
                {{settings}}
                kv-store.node.shards = 2
                kv-store.cluster { partitions = 64, secret = "{{StoredCluster.Secret}}" }
                kv-store.storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 1 MiB, reserve-bytes = 0 b }
                """).WithFallback(ConfigurationFiles.Reference).WithFallback(ConfigurationFactory.Default());
            return KvNode.Start(process.Start("kv", config), NodeSettings.Read(config), new NodeStartup(NodeId.None)
            {
                FileSystem = _files,
                Scheduler = () => new SimulatedEngineScheduler(process),
                Network = _ => new Loopback(world, machine, world.Network.RouteOf(process, Port)),
            });
        }

        public void Kill()
        {
            var disk = NodeDisk.Get(machine.Process.System!);
            machine.Crash(CrashKind.Reset);
            // The dead process's engine keeps the old files.
            _files = _files.Clone();
            disk.Close();
        }
    }

    /// <summary>The stored ring tells nodes apart by their ports, and the simulated network by their hosts.</summary>
    private sealed class Loopback(World world, SimulatedMachine machine, IPeerNetwork network) : IPeerNetwork
    {
        public Address Self => network.Self.WithHost("127.0.0.1").WithPort(FirstPort + machine.Index);

        public void Introduce(ClusterId cluster, NodeId node, bool restrictsNonMembers) =>
            network.Introduce(cluster, node, restrictsNonMembers);

        public void Admit(Address address) => network.Admit(Simulated(address));

        public IActorRef At(Address address, string path) => network.At(Simulated(address), path);

        public bool IsConnected(Address address) => network.IsConnected(Simulated(address));

        public void Disconnect(Address address) => network.Disconnect(Simulated(address));

        public Task DisconnectIfSilent(Address address) => network.DisconnectIfSilent(Simulated(address));

        public void OpenConnection(Address address, string name, IActorRef link) =>
            network.OpenConnection(Simulated(address), name, link);

        public void Answer(string name, IActorRef link) => network.Answer(name, link);

        public void Leave(string name) => network.Leave(name);

        public void TellAfterOthers(IActorRef link, object message) => network.TellAfterOthers(link, message);

        private Address Simulated(Address address) => address.Port is int port and >= FirstPort
            ? address.WithHost(world.Machines[port - FirstPort].Host).WithPort(Port)
            : address;
    }
}
