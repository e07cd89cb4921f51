using KvStore.Core.Buckets;
using KvStore.Simulator.Combined.PhysicalRestores;
using KvStore.Simulator.Restoring;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Combined.Features;

/// <summary>
/// Follows the cluster with a continuous backup, and restores two moments: one during the faults that the backup calls
/// restorable, and one after the recovery, which must be restorable. A restore reads the data of all features, and the
/// <see cref="PostingClients"/> check their own. A third moment becomes a <see cref="RestoredCluster"/>.
/// </summary>
internal sealed class BackupRun
{
    public const string Table = "postings";

    private static readonly BucketPolicy[] Policies = [BucketPolicy.LastWriterWins, BucketPolicy.Siblings, BucketPolicy.Strong];

    private readonly Testbed _testbed;
    private readonly SimulatedBackup _backup;
    private readonly PostingHistory _history;
    private readonly PostingClients _clients;
    private readonly List<DateTimeOffset> _moments = [];
    private DateTimeOffset _began, _ended;
    private IssuedNumbers? _issued;

    private BackupRun(Testbed testbed)
    {
        _testbed = testbed;
        _backup = new SimulatedBackup(testbed.World, testbed.Nodes);
        _history = new PostingHistory(() => testbed.Now);
        _clients = new PostingClients(testbed.Redis, _history)
        {
            Places = new PostingPlaces([.. Policies.Select(BucketOf)], Table), MaxPauseMilliseconds = 1000,
        };
    }

    public static Workload Of(Testbed testbed)
    {
        var run = new BackupRun(testbed);
        return new Workload(run.Start, run.Run, run.ChooseMoments) { AfterAudit = run.Issue, CheckAfterRun = run.Restore };
    }

    private static string BucketOf(BucketPolicy policy) => $"postings-{PolicyNames.Of(policy)}";

    private async Task Start()
    {
        foreach (var policy in Policies) await _testbed.CreateBucket(BucketOf(policy), policy);
        _backup.Start();
        await _backup.Reach(_testbed.Now);
    }

    private async Task Run(Task until)
    {
        _began = _testbed.Now;
        await _clients.Run(until);
        _ended = _testbed.Now;
    }

    private async Task<IEnumerable<string>> ChooseMoments()
    {
        var recovered = _testbed.Now;
        await _backup.Reach(recovered);
        _moments.AddRange(DrawRestorable(_testbed.World.Random).Take(1));
        _moments.Add(recovered);
        return [];
    }

    /// <summary>Returns random times during the faults that the backup calls restorable. There may be none.</summary>
    private IEnumerable<DateTimeOffset> DrawRestorable(SimulationRandom random)
    {
        var intervals = _backup.Folder.ReadCatalog().Intervals;
        return Enumerable.Range(0, 20).Select(_ => _began + ((_ended - _began) * random.NextDouble()))
            .Where(time => intervals.Any(one => one.From.Time <= time && time <= one.To.Time));
    }

    private async Task Issue() => _issued = await IssuedNumbers.By(_testbed);

    private IEnumerable<string> Restore() => _moments
        .SelectMany(moment => RestoreChecker.Check(_backup, _history, moment, _clients.Places).Violations)
        .Concat(RestorePhysically())
        .Select((violation, index) => index == 0 ? $"{violation}\n{_backup.Remarks}" : violation);

    private List<string> RestorePhysically()
    {
        // The original has failed a check, and was not audited.
        if (_issued is null) return [];
        var random = _testbed.World.Fork("physical restore");
        var moment = DrawRestorable(random).FirstOrDefault(_moments[^1]);
        return RestoredCluster.Check(new Original(_testbed, _backup.Folder, _history, _clients.Places, _issued), moment, random);
    }
}
