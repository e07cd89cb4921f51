using System.Security.Cryptography;
using KvStore.Cli.Exports;
using KvStore.Cli.Output;
using KvStore.Cli.Restoring;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data.Backups;

namespace KvStore.Cli.BulkImports;

/// <summary>
/// Makes a backup that has the keys of a checked file, from the backup of an empty cluster (docs/internals/bulk-import.md).
/// <para>Invariants: (1) the new backup exists only once it is complete, and no other backup changes; (2) every primary has all
/// imported keys of its partition, because its watermarks cover their dots. It would take a missing key for a reaped one.</para>
/// </summary>
internal sealed class BulkImport(ImportPlan plan, PhysicalSurvey survey, IReadOnlyList<EmptyCopy> copies, BackupWriter writer)
{
    /// <summary>Each thread has the memory for sorting a slice and for building a table.</summary>
    private const int MaxThreads = 4;

    public ImportPosition Place { get; private set; } = ImportPosition.Beginning();

    /// <summary>Whether the backup may exist, even if <see cref="Run"/> fails.</summary>
    public bool HasBegunCommit { get; private set; }

    private Ring Ring => survey.Saved;

    /// <summary>Reads the nodes' copies in a backup.</summary>
    /// <exception cref="BackupException">Keys cannot be added to it.</exception>
    public static async Task<EmptyCopy[]> ReadCopies(BackupFolder folder, PhysicalSurvey survey, CancellationToken cancelled)
    {
        var ring = survey.Saved;
        if (ring.Level < ClusterVersion.V6) throw EmptyCopy.Unsuitable($"its cluster version is below {ClusterVersion.V6}");

        // A primary without the keys would count as complete, and report them as missing.
        if (survey.Copies.Count < ring.Members.Length) throw EmptyCopy.Unsuitable("it lacks the copy of a node");
        if (ring.IsChanging) throw EmptyCopy.Unsuitable("partitions were moving");
        return await Task.WhenAll(survey.Copies.Select(node => EmptyCopy.Read(folder, node, survey, cancelled)));
    }

    /// <summary>Returns the name of the new backup.</summary>
    public async Task<string> Run(CancellationToken cancelled)
    {
        using var progress = new ProgressLine();
        var importer = NodeId.Read(RandomNumberGenerator.GetBytes(NodeId.Size));
        using var states = new ImportedStates(Incarnation.Of(importer, start: 1, serial: 1), Place.Began);
        using var records = new ImportedRecords(Ring, Place.Began);
        Collect(states, records, progress, cancelled);

        // This removes no backup, only the files that an interrupted import has left.
        writer.Prune(keep: int.MaxValue);
        var backup = new ImportedBackup(writer, copies, cancelled);
        await WritePartitions(records, backup, progress, cancelled);
        var filled = copies.Select(copy => backup.Complete(copy, records, states.Written)).OrderBy(copy => copy.Node).ToList();
        var counts = plan.Buckets.Select(bucket => CountOf(bucket, records));
        var empty = survey.Cut.Plan.Manifest;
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

    private void Collect(ImportedStates states, ImportedRecords records, ProgressLine progress, CancellationToken cancelled)
    {
        var keys = 0L;
        var values = 0L;
        var expired = 0L;
        foreach (var entry in plan.Entries(Place.Began))
        {
            cancelled.ThrowIfCancellationRequested();
            if (progress.IsDue) progress.Show($"reading: {keys + expired:N0} of {plan.Keys:N0} keys");
            var living = entry.RowsToWrite(Place.Began);
            if (living.Count == 0)
            {
                if (entry.IsLast) expired++;
                continue;
            }
            var bucket = Ring.Buckets.Find(entry.Bucket)!;
            var state = states.Add(bucket, entry with { Rows = living });
            foreach (var row in living) values += row.Values;
            if (!entry.IsLast) continue;
            records.Add(bucket, living[0].Key, state, state.Cells.IsLarge ? states.Pages : []);
            keys++;
        }
        Place = Place with { Keys = keys, Rows = values, Expired = expired };
    }

    private static BucketCount CountOf(BucketName bucket, ImportedRecords records)
    {
        var total = records.TotalOf(bucket);
        return new BucketCount(bucket, total.Keys, total.Bytes);
    }

    private static Task WritePartitions(
        ImportedRecords records, ImportedBackup backup, ProgressLine progress, CancellationToken cancelled)
    {
        var done = 0;
        var gate = new Lock();
        var limits = new ParallelOptions
        {
            MaxDegreeOfParallelism = Math.Min(Environment.ProcessorCount, MaxThreads), CancellationToken = cancelled,
        };
        return Parallel.ForAsync(0, records.Slices, limits, (slice, _) =>
        {
            records.TakeSlice(slice, backup.AddPartition);
            lock (gate)
            {
                done++;
                if (progress.IsDue) progress.Show($"writing tables: {100 * done / records.Slices} %");
            }
            return ValueTask.CompletedTask;
        });
    }
}
