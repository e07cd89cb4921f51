using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Combined.Faults;
using KvStore.Simulator.Feeds;

namespace KvStore.Simulator.Combined.Features;

/// <summary>
/// Consumers of change feeds: one of a bucket with its own writers, and often one of the bucket that other features use. Each
/// copy must end equal to its bucket, and one lost list must not make a consumer start again.
/// </summary>
internal sealed class FeedRun
{
    private const string Followed = "followed";

    /// <summary>No clock is wrong by this much.</summary>
    private static readonly FeedEdit Feed = new(FeedSettings.MaxRetention, MaxBytes: null);

    private readonly Testbed _testbed;
    private readonly BucketPolicy _policy;
    private readonly FeedWriters _writers;
    private readonly FeedConsumer _own;
    private readonly List<FeedConsumer> _consumers;

    private FeedRun(Testbed testbed, BucketPolicy policy)
    {
        _testbed = testbed;
        _policy = policy;
        _writers = new FeedWriters(testbed.Redis, Followed);
        _own = new FeedConsumer(testbed.Redis, Followed);
        _consumers = [_own];
    }

    public static Workload Of(Testbed testbed, BucketPolicy policy)
    {
        var run = new FeedRun(testbed, policy);
        return new Workload(run.Start, run.Run, run.Check) { RunAgain = run._writers.Run, AfterAudit = run.AfterAudit };
    }

    private async Task Start()
    {
        var quorum = Quorum.OfMajorities(3, sloppy: _policy != BucketPolicy.Strong);
        await _testbed.Redis.Create(new BucketChange.Create(BucketName.Create(Followed), _policy, quorum) { Feed = Feed });
        await _writers.Fill();
        if (_testbed.World.Random.Chance(0.5)) await FollowSharedBucket(quorum);
        StartApplication();
        await Task.WhenAll(_consumers.Select(static consumer => consumer.CatchUp()));
    }

    private async Task FollowSharedBucket(Quorum quorum)
    {
        var shared = BucketName.Create(PolicyNames.Of(_policy));
        var change = new RingCommands.ChangeBucket(new BucketChange.Alter(shared, quorum, DefaultTtl: null) { Feed = Feed });
        for (; !_testbed.Nodes.Ring(0)!.Buckets.HasFeed(shared); await _testbed.Redis.Think(200))
            await _testbed.Nodes.Node(0)!.RingOwner.Ask(change, Timeout.InfiniteTimeSpan);
        await _testbed.Nodes.Settled();
        _consumers.Add(new FeedConsumer(_testbed.Redis, shared.Value));
    }

    private void StartApplication()
    {
        var application = _testbed.StartApplication();
        foreach (var consumer in _consumers) consumer.MoveTo(application);
    }

    private Task Run(Task until) => Task.WhenAll([_writers.Run(until), .. _consumers.Select(consumer => consumer.Run(until))]);

    private async Task<IEnumerable<string>> Check()
    {
        var violations = await _own.Check(() => _testbed.Now);
        var lost = _testbed.Nodes.Ring(_testbed.Serving[0])!.Removed.Union(_testbed.DamagedNodes).Count();
        var mayStartAgain = lost > 1 || _testbed.Mix.Faults.Contains(FaultKind.FullDisk);
        if (!mayStartAgain && _consumers.Exists(static consumer => consumer.Resets > 1))
            violations.Add($"started again: with {lost} lost nodes");
        return violations;
    }

    /// <summary>By now, the other features have stopped writing, and the expired keys have been removed.</summary>
    private async Task AfterAudit()
    {
        StartApplication();
        List<string> violations = [];
        foreach (var consumer in _consumers) violations.AddRange(await consumer.Check(() => _testbed.Now));
        violations.AddRange(
            from key in _own.Copy.Keys
            where Encoding.UTF8.GetString(key.Span).StartsWith(FeedWriters.ShortLived, StringComparison.Ordinal)
            select $"no event has deleted the expired key {key}");
        if (violations.Count > 0) throw _testbed.World.Failed($"change feed: {string.Join("; ", violations.Take(3))}");
    }
}
