using KvStore.Core;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Restoring;

/// <summary>
/// Follows a cluster with a continuous backup during a scenario's faults, and then restores many moments of it. The journal and
/// the table are created after the first base. A result's operations are the moments that were checked.
/// </summary>
internal sealed class RecoverySimulation
{
    /// <summary>A run that commits less in any book proves nothing.</summary>
    private const int MinCommits = 5;

    private static readonly (string Name, BucketPolicy Policy)[] Buckets =
    [
        (PostingClients.Siblings, BucketPolicy.Siblings), (RedisCluster.Strong, BucketPolicy.Strong),
        (PostingClients.Flushed, BucketPolicy.LastWriterWins),
    ];

    private readonly World _world;
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedBackup _backup;
    private readonly PostingHistory _history;
    private readonly List<DateTimeOffset> _moments = [];
    private bool _hasProjected;

    private RecoverySimulation(World world, int nodes)
    {
        var buckets = BucketCatalogue.New(Quorum.OfMajorities(3, sloppy: true));
        foreach (var (name, policy) in Buckets)
        {
            var quorum = Quorum.OfMajorities(3, sloppy: policy != BucketPolicy.Strong);
            var create = new BucketChange.Create(BucketName.Create(name), policy, quorum) { Placement = KeyPlacement.Tag };
            Invariant.Check(buckets.Apply(create, RingEpoch.First, replicas: 3, out var more) is null);
            buckets = more!;
        }
        _cluster = new SimulatedCluster(world, nodes, "kv-store.storage.memtable-bytes = 256 KiB", buckets)
        {
            ReplicaOptions = new() { IngestedFromKeys = 1 },
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        _world = world;
        _backup = new SimulatedBackup(world, _cluster);
        _history = new PostingHistory(() => Now);
    }

    private DateTimeOffset Now => World.Epoch + _world.Now;

    public static SimulationResult Run(Scenario scenario, SimulationOptions drawn, bool isSound)
    {
        // The application's client needs direct connections.
        using var world = new World(drawn with
        {
            NoDirectConnectionsProbability = 0, MaxClockOffset = drawn.MaxClockOffset / 40, MeanDelay = drawn.MeanDelay / 4,
            TimerJitter = drawn.TimerJitter / 10,
        });
        var run = new RecoverySimulation(world, scenario.Nodes);
        world.Run(() =>
            ClusterSimulation.Bounded(world, run._cluster, TimeSpan.FromMinutes(4), isSound, () => run.Record(scenario)));
        List<string> violations = [.. run._moments.Order().SelectMany(run.Check), .. run.CheckCoverage()];
        if (violations.Count > 0) violations[0] += $"\n{run._backup.Remarks}";
        return new(world.Options, new History(), violations, world.Now, world.Steps, world.TraceHash)
        {
            Operations = run._moments.Count,
        };
    }

    private async Task Record(Scenario scenario)
    {
        await _cluster.StartAll();
        await _cluster.Connected();
        _backup.Start();
        await _backup.Reach(Now);
        var clients = new PostingClients(new RedisCluster(_world, _cluster), _history);
        await clients.WriteAndFlush();
        _moments.Add(_history.Flushes[0].Began - (1.1 * RestoreChecker.Tolerance));
        var began = Now;
        var faults = scenario.Faults(_world, _cluster);
        await Task.WhenAll(faults, clients.Run(faults));
        // One moment in each equal share of the time, so that all differ.
        var share = (Now - began) / (scenario.Cuts - 1);
        for (var i = 0; i < scenario.Cuts - 1; i++) _moments.Add(began + ((i + _world.Random.NextDouble()) * share));
        await _backup.Reach(Now);
    }

    private List<string> Check(DateTimeOffset moment)
    {
        var (violations, books) = RestoreChecker.Check(_backup, _history, moment, PostingPlaces.Default);
        _hasProjected |= books?.Projection is not null;
        return violations;
    }

    private IEnumerable<string> CheckCoverage()
    {
        string[] books =
            [RedisCluster.Default, PostingClients.Siblings, RedisCluster.Strong, RestoredBooks.Table, RestoredBooks.Journal];
        foreach (var book in books)
        {
            if (_history.Acknowledged.Count(posting => posting.Book == book && posting.Legs[0].Account.Length > 0) < MinCommits)
                yield return $"too few commits: in {book}";
        }
        if (!_hasProjected) yield return "too few commits: of the projection";
    }
}
