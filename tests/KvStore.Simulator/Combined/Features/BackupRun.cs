using KvStore.Core.Buckets;
using KvStore.Simulator.Restoring;

namespace KvStore.Simulator.Combined.Features;

/// <summary>
/// Follows the cluster with a continuous backup, and restores two moments: one during the faults that the backup calls
/// restorable, and one after the recovery, which must be restorable. A restore reads the data of all features, and the
/// <see cref="PostingClients"/> check their own.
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
        return new Workload(run.Start, run.Run, run.ChooseMoments) { CheckAfterRun = run.Restore };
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
        var intervals = _backup.Folder.ReadCatalog().Intervals;
        var candidates = Enumerable.Range(0, 20).Select(_ => _began + ((_ended - _began) * _testbed.World.Random.NextDouble()));
        _moments.AddRange(candidates.Where(time => intervals.Any(one => one.From.Time <= time && time <= one.To.Time)).Take(1));
        _moments.Add(recovered);
        return [];
    }

    private IEnumerable<string> Restore() => _moments
        .SelectMany(moment => RestoreChecker.Check(_backup, _history, moment, _clients.Places).Violations)
        .Select((violation, index) => index == 0 ? $"{violation}\n{_backup.Remarks}" : violation);
}
