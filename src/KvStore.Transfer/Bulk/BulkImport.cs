using System.Collections.Concurrent;
using System.Security.Cryptography;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Makes a backup that has the keys of a file, from the backup of an empty cluster
/// (docs/internals/export-and-import.md#bulk-import).
/// <para>Invariants: (1) the new backup exists only once it is complete, and no other backup changes; (2) every primary has all
/// imported keys of its partition, because its watermarks cover their dots. It would take a missing key for a reaped one.</para>
/// </summary>
internal sealed class BulkImport : IDisposable
{
    /// <summary>Each thread has the memory for sorting a slice and for building a table.</summary>
    private const int MaxThreads = 4;

    private readonly ImportPlan _plan;
    private readonly PhysicalSurvey _survey;
    private readonly CollectedKeys _collected;

    public BulkImport(ImportPlan plan, PhysicalSurvey survey)
    {
        _plan = plan;
        _survey = survey;
        Place = ImportPosition.Beginning(plan.Now);

        // If this machine's clock is ahead, it would drop live keys. The nodes hide those that have expired since their backup.
        var nodesTime = survey.Cut.Plan.Manifest.Cut?.Time.ToUnixTimeMilliseconds() ?? Place.Began;
        _collected = new CollectedKeys(Ring, Math.Min(nodesTime, Place.Began));
    }

    /// <summary>Whether to stop before the temporary files fill their disk.</summary>
    public bool ChecksSpace { get; init; } = true;

    public ImportPosition Place { get; private set; }

    /// <summary>Whether the backup may exist, even if <see cref="Write"/> fails.</summary>
    public bool HasBegunCommit { get; private set; }

    private Ring Ring => _survey.Saved;

    /// <summary>Reads the nodes' copies in a backup.</summary>
    /// <exception cref="BackupException">Keys cannot be added to it.</exception>
    public static async Task<EmptyCopy[]> ReadCopies(BackupFolder folder, PhysicalSurvey survey, CancellationToken cancelled)
    {
        var ring = survey.Saved;
        if (ring.Level < ClusterVersion.Lowest)
            throw EmptyCopy.Unsuitable($"its cluster version is below {ClusterVersion.Lowest}");

        // A primary without the keys would count as complete, and report them as missing.
        if (survey.Copies.Count < ring.Members.Length) throw EmptyCopy.Unsuitable("it lacks the copy of a node");
        if (ring.IsChanging) throw EmptyCopy.Unsuitable("partitions were moving");
        return await Task.WhenAll(survey.Copies.Select(node => EmptyCopy.Read(folder, node, survey, cancelled)));
    }

    /// <summary>Reads the file, checks it, and keeps its keys in temporary files.</summary>
    public ReadDiagnostics Collect(IProgressLine progress, Action<string> skipped, CancellationToken cancelled)
    {
        var space = ChecksSpace ? new TemporarySpace() : null;
        return _plan.Collect(Place.Began, Take, progress, skipped, cancelled);

        void Take(ImportEntry entry, bool isRefused)
        {
            space?.Use(entry);
            _collected.Add(entry, isRefused);
        }
    }

    /// <summary>Writes the keys of a file without mistakes. Returns the name of the new backup.</summary>
    public async Task<string> Write(
        IReadOnlyList<EmptyCopy> copies, BackupWriter writer, IProgressLine progress, CancellationToken cancelled)
    {
        // This removes no backup, only the files that an interrupted import has left.
        writer.Prune(keep: int.MaxValue);
        var importer = NodeId.Read(RandomNumberGenerator.GetBytes(NodeId.Size));
        var dots = new ImportedDots(Incarnation.Of(importer, start: 1, serial: 1));
        using var own = new OwnRecords();
        var backup = new ImportedBackup(writer, copies, cancelled);
        var tally = await WritePartitions(dots, own, backup, progress, cancelled);
        _plan.LeaveOutRepeated(tally.Repeated);
        Place = Place with { Keys = tally.Keys, Rows = tally.Values, Expired = tally.Expired };
        var filled = copies.Select(copy => backup.Complete(copy, own, dots.Reserved)).OrderBy(copy => copy.Node).ToList();
        var counts =
            from bucket in _plan.Buckets
            let total = tally.TotalOf(bucket)
            select new BucketCount(bucket, total.Keys, total.Bytes);
        var empty = _survey.Cut.Plan.Manifest;
        var now = DateTimeOffset.UtcNow;
        var manifest = empty with
        {
            Name = writer.NextName(now), BegunAt = now, Ring = Ring, Copies = filled,
            Counts = [.. counts.UnionBy(empty.Counts, count => count.Bucket).OrderBy(count => count.Bucket)],
        };
        HasBegunCommit = true;
        writer.Commit(manifest);
        return manifest.Name;
    }

    public void Dispose() => _collected.Dispose();

    private async Task<ImportTally> WritePartitions(
        ImportedDots dots, OwnRecords own, ImportedBackup backup, IProgressLine progress, CancellationToken cancelled)
    {
        var gate = new Lock();
        var tally = new ImportTally();
        var slices = new ConcurrentQueue<int>(Enumerable.Range(0, _collected.Slices));
        var done = 0;

        // One thread more than processors, because each often waits for its tables to be synced.
        var threads = Enumerable.Range(0, Math.Min(Environment.ProcessorCount + 1, MaxThreads));
        await Task.WhenAll(threads.Select(_ =>
            Task.Factory.StartNew(Work, cancelled, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        return tally;

        void Work()
        {
            try
            {
                using var builder = new PartitionBuilder(Ring, _collected, dots, own, Place.Began);
                while (slices.TryDequeue(out var slice))
                {
                    builder.Build(slice, backup.AddPartition);
                    lock (gate) CountSlice();
                }
                lock (gate) tally.Add(builder.Tally);
            }
            finally
            {
                // After a failure, the other threads need not continue.
                slices.Clear();
            }
        }

        void CountSlice()
        {
            done++;
            if (progress.IsDue) progress.Show($"writing tables: {100 * done / _collected.Slices} %");
        }
    }
}
