using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Hints;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Expectations;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Users;

/// <summary>
/// Clients that write and delete through every port of a simulated cluster, and the check of their replies by
/// <see cref="UserChecker"/>. A simulation creates it when the bucket exists, runs it, records each fault that it injects in
/// <see cref="Faults"/>, and calls <see cref="Check"/> when all have ended.
/// <para>The bucket has the policy <c>siblings</c> or <c>lww</c> and the default quorums, and is neither flushed nor limited. The
/// nodes need <see cref="SimulatedSockets"/>, and the world must not refuse direct connections.</para>
/// </summary>
internal sealed class UserWorkload
{
    private const int Copies = 3;

    /// <summary>Above a node's request timeout, so that a client gets the node's own error if there is one.</summary>
    private static readonly TimeSpan ReplyWithin = TimeSpan.FromSeconds(7);

    private readonly World _world;
    private readonly SimulatedCluster _cluster;
    private readonly BucketName _bucket;
    private readonly SimulationRandom _random;
    private readonly List<SimulatedRedis> _connections = [];

    public UserWorkload(World world, SimulatedCluster cluster, BucketName bucket)
    {
        _world = world;
        _cluster = cluster;
        _bucket = bucket;
        _random = world.Fork($"users of {bucket}");
        var application = new Application(world, cluster, world.AddMachine($"users-{bucket}"));
        Redis = NewRedisPort();
        Http = new HttpPort(bucket.Value, new SimulatedHttp(cluster, Deadline, bucket.Value).Send);
        Text = new TextPort("ClusterClient or console", new SimulatedText(cluster, Deadline, bucket.Value).Ask);
        Dotnet = new DotnetPort(application.Client, bucket, () => application.Process.UtcNow);
        Import = new SimulatedImport(application, bucket);
        Load = new UserLoad(() => world.Now, _random.Next, () => cluster.Count) { Locate = PrimariesOf };
        Faults = new FaultLog(cluster.Count);
    }

    /// <summary>A simulation that sets a clock raises its <see cref="FaultLog.ClockSkew"/>.</summary>
    public FaultLog Faults { get; init; }

    public UserLoad Load { get; }

    /// <summary>The ports, for scripted requests through <see cref="UserLoad.Send"/>.</summary>
    public IUserPort Redis { get; }

    public IUserPort Http { get; }

    public IUserPort Text { get; }

    public IUserPort Dotnet { get; }

    public IUserPort Import { get; }

    /// <summary>The longest pause between two requests of a client.</summary>
    public TimeSpan MaxPause { get; init; } = TimeSpan.FromMilliseconds(300);

    public int Operations => Load.Calls.Count(call => call.IsAcknowledged);

    private IEnumerable<Ring> Rings => Enumerable.Range(0, _cluster.Count).Select(_cluster.Ring).OfType<Ring>();

    /// <summary>Runs the clients until a task has ended.</summary>
    public Task Run(Task until)
    {
        IUserPort[] ports = [Redis, NewRedisPort(), Http, Http, Text, Dotnet];
        var importer = RunClient(Import, until, 5 * MaxPause);
        return Task.WhenAll([importer, .. ports.Select(port => RunClient(port, until, MaxPause))]);
    }

    /// <summary>Waits until the running nodes reach each other, and records that.</summary>
    public async Task Reconnect()
    {
        await _cluster.Connected();
        Faults.Reconnected(_world.Now);
    }

    /// <summary>Waits until all hints are delivered, and records that. Every member must be running and reachable.</summary>
    public async Task Heal()
    {
        await Reconnect();
        var began = _world.Now;
        for (var node = 0; node < _cluster.Count; node++)
            while (await HintsAt(node) > 0) await _world.Delay(TimeSpan.FromMilliseconds(500));
        Faults.Healed(began, _world.Now);
    }

    /// <summary>Returns the number of hints that a node holds; 0 if it is down.</summary>
    public async Task<long> HintsAt(int node)
    {
        if (_cluster.Ring(node) is null) return 0;
        var status = await _cluster.Node(node)!.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        return status.Hints;
    }

    /// <summary>Waits for healing, reads every key with and without its siblings, and returns the violations.</summary>
    public async Task<IReadOnlyList<string>> Check()
    {
        await Heal();
        var reads = Load.FinalReads();
        var failed = await Task.WhenAll(ReadAll(Redis, reads), ReadAll(Http, reads.Where(read => !read.IsOnCounter)));
        _connections.ForEach(connections => connections.Close());

        var drift = _world.Now * (_world.Options.MaxClockDrift / 1e6);
        var drawnSkew = 2 * (_world.Options.MaxClockOffset + drift) + TimeSpan.FromMilliseconds(1);
        if (Faults.ClockSkew < drawnSkew) Faults.ClockSkew = drawnSkew;
        Faults.Nodes = _cluster.Count;
        var isLastWriterWins = Rings.First().Buckets.Find(_bucket)!.Policy == BucketPolicy.LastWriterWins;
        return [.. UserChecker.Check(Load.Calls, Faults, isLastWriterWins), .. failed.SelectMany(problems => problems)];
    }

    private async Task<List<string>> ReadAll(IUserPort port, IEnumerable<UserRequest> reads)
    {
        var failed = new List<string>();
        int[] running = [.. Enumerable.Range(0, _cluster.Count).Where(node => _cluster.Ring(node) is not null)];
        foreach (var read in reads)
        {
            var call = await Load.Send(port, running[_random.Next(running.Length)], read);
            if (!call.IsAcknowledged) failed.Add($"failed read after healing: {call}");
        }
        return failed;
    }

    private async Task RunClient(IUserPort port, Task until, TimeSpan maxPause)
    {
        IUserPort[] readers = [NewRedisPort(), Http, Dotnet];
        while (!until.IsCompleted)
        {
            using (RequestObserver.Begin()) await Load.Step(port, readers[_random.Next(readers.Length)]);
            await _world.Delay(_random.Between(TimeSpan.Zero, maxPause));
        }
    }

    private RedisPort NewRedisPort()
    {
        var connections = new SimulatedRedis(_cluster, Deadline, _bucket.Value);
        _connections.Add(connections);
        return new RedisPort(connections.Ask);
    }

    private Task Deadline() => _world.Delay(ReplyWithin);

    /// <summary>Nodes can have different rings, so a primary in any of them counts. With no ring, every node does.</summary>
    private int[] PrimariesOf(string key)
    {
        var name = new BucketKey(_bucket, Key.Of(key));
        var lists = Rings.Select(ring => ring.PreferenceList(name, Copies)).ToList();
        var primaries = lists.SelectMany(list => list.WriteTargets).ToHashSet();
        var known = Enumerable.Range(0, _cluster.Count).Where(node => primaries.Contains(IdOf(node))).ToArray();
        var areAllKnown = lists.Count > 0 && known.Length == primaries.Count;
        return areAllKnown ? known : [.. Enumerable.Range(0, _cluster.Count)];
    }

    /// <summary>A node that was started without an id has chosen its own.</summary>
    private NodeId IdOf(int node) => _cluster.Node(node)?.Settings.Id ?? _cluster.Id(node);
}
