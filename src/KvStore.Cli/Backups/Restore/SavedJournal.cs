using KvStore.Backups.Full;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// The event journal of one bucket in a backup. It is restored as a whole, before the bucket's keys.
/// <para>Invariants: (1) it is never mixed with another journal; (2) until its last row is written, its marker says that it is
/// being restored, and applications refuse to open it.</para>
/// </summary>
/// <param name="source">Its bucket in the backup.</param>
/// <param name="bucket">Its bucket in the cluster.</param>
internal sealed class SavedJournal(BucketName source, BucketName bucket)
{
    private const int MaxReservations = 5;

    private static readonly BatchSize FullBatch = new(Count: 2048, Bytes: 1 << 20);

    private readonly JournalRepair _repair = new();

    /// <summary>The start and the origin of the restore that this run resumes, as its marker has them.</summary>
    private (long Since, string Backup)? _resumed;

    /// <summary>Whether the user has asked to replace an unused journal. The check and the emptying are not atomic.</summary>
    private bool _replaces;

    /// <summary>Null if the backup has rows but no marker.</summary>
    public JournalLayout? Layout { get; set; }

    public long Rows { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Whether the plan is to write it.</summary>
    public bool IsWritten { get; private set; }

    /// <summary>The plan, as a phrase whose subject is the bucket.</summary>
    public string Action { get; private set; } = "";

    /// <summary>A warning if the plan is to write a journal that applications cannot open; otherwise null.</summary>
    public string? Unfinished => IsWritten ? UnfinishedData.OfJournal(bucket, Layout) : null;

    /// <summary>Returns the layout if a key is a journal's marker.</summary>
    public static JournalLayout? LayoutIn(RestoredKey key) =>
        key is { Version: > 0, Values: [var value] } && key.Key == JournalLayout.MarkerKey
            ? JournalLayout.Parse(value.Bytes.Span) switch
            {
                // An import that is resumed after the restore must send its index rows again.
                { Importing: > 0 } layout => layout with { Importing = 0 },
                var other => other,
            }
            : null;

    public void Survey(Key partitionKey, Row row)
    {
        Rows++;
        Bytes += row.Value.Length;
        _repair.Survey(partitionKey, row);
    }

    /// <exception cref="CliException">The journal cannot be restored into this cluster.</exception>
    public async Task Plan(TargetCluster target, BackupManifest backup, RestoreRequest request, CancellationToken cancelled)
    {
        if (Layout is not { Restoring: null })
        {
            var defect = Layout is null ? $"lacks its key {JournalLayout.MarkerKey}" : "was copied during a restore";
            if (!request.AcceptsRisk)
                throw Refusal(
                    $"the backup's journal in bucket '{bucket}' {defect}",
                    "Choose another backup, or add --accept-risk to restore the rest.");
            Action = $"does not get the backup's event journal, which {defect}";
            return;
        }
        var found = await target.JournalIn(bucket, cancelled);
        var restoring = RestoreIn(found);
        var origins = KnownOriginsIn(backup);
        if (restoring is { } begun && origins.Contains(begun.Backup)) _resumed = begun;
        var isRestored = origins.Any(origin => found.RestoredFrom == IdOf(backup, origin));
        _replaces = found.IsUnused && request.Replaces;
        IsWritten = found.Marker.IsEmpty || _replaces || _resumed is not null;
        if (IsWritten)
            Action = $"also gets an event journal of {Rows} rows"
                + (_replaces
                    ? ", in place of an unused one. Anything persisted meanwhile is erased. Restart the application afterwards"
                    : "");
        else if (restoring is null && !request.Replaces && (Rows == 0 || isRestored))
            Action = "has an event journal, which is kept: "
                + (Rows == 0 ? "the backup's is empty" : "it was restored from this backup already");
        else if (found.IsUnused)
            throw Refusal(
                $"an application has opened the journal in bucket '{bucket}', and may persist an event at any time",
                $"Stop its persistent actors, and restore this bucket first with --bucket {bucket} --replace.");
        else
            throw Refusal(
                $"bucket '{bucket}' has data and another journal, and two journals cannot be merged",
                "Stop the application, and empty or drop the bucket first. --match '*' restores only the keys.");
    }

    public async Task Write(
        TargetCluster target, BackupManifest backup, IEnumerable<(Key PartitionKey, Row Row)> rows, CancellationToken cancelled)
    {
        if (!IsWritten || Layout is not { } layout) return;
        var restoring = _resumed ?? (Since: target.Time.ToUnixTimeMilliseconds(), Backup: OriginIn(backup));
        await Reserve(target, layout with { Restoring = restoring }, cancelled);
        var kept = rows.Where(one => _repair.Keep(one.PartitionKey, one.Row, layout))
            .Select(one => (one.PartitionKey, new SortedRow(one.Row.Key, one.Row.Value.ToArray())));
        var indexes = _repair.IndexRows(layout, restoring.Since, IdOf(backup, OriginIn(backup)));
        var batches = Batches(kept.Concat(indexes).Append((JournalKeys.Slice(0), OriginRow(backup))));
        await Load(target, batches, cancelled);
        await Mark(target, layout, replaces: true, cancelled);
    }

    private async Task Load(TargetCluster target, IEnumerable<WriteRows> batches, CancellationToken cancelled)
    {
        var progress = ProgressRecord.InMemory(0L);
        using var line = new ProgressLine();
        using var loader = new Loader<long, int>(WindowSize.OfLargeBatches, progress, (written, rows) => written + rows)
        {
            Display = (line, (written, _) => $"restoring the journal in bucket {bucket}: {written} of {Rows} rows"),
        };
        await loader.Run(async () =>
        {
            foreach (var batch in batches) await loader.Send(() => WriteBatch(batch), cancelled: cancelled);
        });

        async Task<int> WriteBatch(WriteRows batch)
        {
            await target.Write(batch, cancelled);
            return batch.Changes.Count;
        }
    }

    private static CliException Refusal(string why, string advice) =>
        new(ExitCode.Failed, $"{why}; nothing was changed. {advice}");

    private static (long Since, string Backup)? RestoreIn(ExistingJournal found) =>
        JournalLayout.Parse(found.Marker.Span)?.Restoring;

    /// <summary>Names a renamed journal's bucket too, because a backup can have several journals.</summary>
    private string OriginIn(BackupManifest backup) => source == bucket ? backup.Name : $"{backup.Name}/{source}";

    /// <summary>Release 0.4.0 named only the backup. If that has a bucket of this name, it stands for that one.</summary>
    private string[] KnownOriginsIn(BackupManifest backup) =>
        backup.Ring.Buckets.Find(bucket) is { IsStrong: true } ? [OriginIn(backup)] : [OriginIn(backup), backup.Name];

    /// <summary>A projection compares it with its own journal, because equal offsets mean nothing in another one.</summary>
    private SortedRow OriginRow(BackupManifest backup)
    {
        var epoch = backup.Ring.Buckets.Find(source)?.CreatedAt ?? RingEpoch.None;
        return new SortedRow(JournalKeys.RestoredFrom, JournalKeys.EncodeOrigin($"{backup.Ring.Cluster}", $"{epoch}"));
    }

    private static string IdOf(BackupManifest backup, string origin) => $"{backup.Ring.Cluster}/{origin}";

    /// <summary>
    /// Writes the marker of the restore. Only emptying the bucket closes an unused journal in the applications that have opened
    /// it, and they may then create it again before the marker is written.
    /// </summary>
    private async Task Reserve(TargetCluster target, JournalLayout marker, CancellationToken cancelled)
    {
        for (var attempts = 0; ; attempts++)
        {
            var found = await target.JournalIn(bucket, cancelled);
            if (RestoreIn(found) == marker.Restoring) return;
            if (attempts == MaxReservations || !(found.Marker.IsEmpty || (found.IsUnused && _replaces)))
                throw new CliException(
                    ExitCode.Failed, $"an application has begun to use the journal in bucket '{bucket}'. Stop it first.");
            if (found.IsUnused) await target.Change(new BucketChange.Empty(bucket), cancelled);
            await Mark(target, marker, replaces: false, cancelled);
        }
    }

    private Task<OutcomeCounts> Mark(TargetCluster target, JournalLayout layout, bool replaces, CancellationToken cancelled) =>
        target.Write(
            bucket,
            new RestoreBatch([new RestoredKey(JournalLayout.MarkerKey, [new RestoredValue(layout.Encode())], 1)], replaces),
            cancelled);

    private IEnumerable<WriteRows> Batches(IEnumerable<(Key PartitionKey, SortedRow Row)> rows) => rows
        .Batches(
            one => BatchSize.OfOne(one.Row.SortKey.Length + one.Row.Value!.Length),
            FullBatch,
            (first, one) => one.PartitionKey == first.PartitionKey)
        .Select(batch => new WriteRows(new BucketKey(bucket, batch[0].PartitionKey), [], batch.ConvertAll(one => one.Row)));
}
