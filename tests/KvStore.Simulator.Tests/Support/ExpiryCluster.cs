using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.AntiEntropy;
using KvStore.Redis.Commands;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests;

/// <summary>A cluster with one bucket of each policy, named after it. All keys of the tag <c>{t}</c> share a partition.</summary>
internal sealed class ExpiryCluster
{
    private ulong _sessions;

    private ExpiryCluster(World world, SimulatedCluster cluster)
    {
        World = world;
        Cluster = cluster;
    }

    public World World { get; }

    public SimulatedCluster Cluster { get; }

    public IEnumerable<int> Nodes => Enumerable.Range(0, Cluster.Count);

    public static void Run(Func<ExpiryCluster, Task> test, int nodes = 3, string settings = "")
    {
        var buckets = BucketCatalogue.New(Quorum.Create(3, 2, 2, sloppy: false));
        foreach (var (name, policy) in
            new[] { ("siblings", BucketPolicy.Siblings), ("lww", BucketPolicy.LastWriterWins), ("strong", BucketPolicy.Strong) })
        {
            var create = new BucketChange.Create(BucketName.Create(name), policy, Quorum.OfMajorities(3, sloppy: false))
            {
                Placement = KeyPlacement.Tag,
            };
            Assert.Null(buckets.Apply(create, RingEpoch.First, replicas: 3, out var created));
            buckets = created!;
        }
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes, settings, buckets);
        world.Run(async () =>
        {
            var driver = new ExpiryCluster(world, cluster);
            await cluster.StartAll();
            while (driver.Nodes.Any(node => cluster.Ring(node)?.Level != ClusterVersion.Highest)) await driver.Wait(1);
            await test(driver);
        });
    }

    public static BucketKey KeyOf(string bucket, string key) => new(BucketName.Create(bucket), Key.Of(key));

    public Task Wait(double seconds) => World.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>The primaries of a key, its leader first.</summary>
    public int[] PrimariesOf(BucketKey key) =>
        [.. Cluster.Ring(0)!
            .PreferenceList(key, 3)
            .Primaries.Select(id => Nodes.Single(node => Cluster.Node(node)!.Settings.Id == id))];

    /// <summary>Runs commands, several as one transaction, and returns the words of the last reply.</summary>
    public async Task<string> Send(int node, string bucket, params string[] commands)
    {
        string[][] steps = [.. commands.Select(command => command.Split(' '))];
        var (result, answers) = await new CommandSession(World, Cluster, ++_sessions) { Node = node }
            .Send(KeyOf(bucket, steps[0][1]), steps);
        Assert.Equal(RequestResult.Done, result);
        return answers![^1] is Reply.Status status ? status.Word : string.Join(' ', CommandSession.TextsOf(answers[^1]));
    }

    /// <summary>Runs anti-entropy on one partition, which raises the watermarks that reaping needs.</summary>
    public Task Compare(PartitionId partition) => TellAll(new AntiEntropyActor.CompareNow(partition));

    /// <summary>Has every primary of the partition run one reap pass.</summary>
    public Task Reap(PartitionId partition) => TellAll(new AntiEntropyActor.ReapNow(partition));

    private Task TellAll(object message)
    {
        foreach (var node in Nodes) Cluster.Node(node)?.AntiEntropy.Tell(message, ActorRefs.NoSender);
        return Wait(3);
    }
}
