using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Cli.Restoring;

/// <summary>
/// The event journal of one bucket in a backup. It is restored as a whole, before the bucket's keys.
/// <para>Invariants: (1) it is never mixed with another journal; (2) until its last row is written, its marker says that it is
/// being restored, and applications refuse to open it.</para>
/// </summary>
internal sealed class SavedJournal(BucketName bucket)
{
    private const int BatchRows = 2048, BatchBytes = 1 << 20, InFlight = 4;

    private readonly JournalRepair _repair = new();

    /// <summary>The start of the restore, which a resumed run takes from the marker.</summary>
    private long _since = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Null if the backup has rows but no marker.</summary>
    public JournalLayout? Layout { get; set; }

    public long Rows { get; private set; }

    /// <summary>Whether the cluster has a journal in this bucket, which is kept.</summary>
    public bool IsKept { get; private set; }

    /// <summary>Returns the layout if a key is a journal's marker.</summary>
    public static JournalLayout? LayoutIn(RestoredKey key) =>
        key is { Version: > 0, Values: [var value] } && key.Key == JournalLayout.MarkerKey
            ? JournalLayout.Parse(value.Bytes.Span)
            : null;

    public void Survey(Key partitionKey, Row row)
    {
        Rows++;
        _repair.Survey(partitionKey, row);
    }

    /// <exception cref="CliException">The journal cannot be restored into this cluster.</exception>
    public async Task Plan(TargetCluster target, string backup, RestoreRequest request, CancellationToken cancelled)
    {
        if (Layout is null && !request.AcceptsRisk)
            throw Refusal(
                $"the backup has a journal in bucket '{bucket}', but not its key {JournalLayout.MarkerKey}",
                "Choose another backup, or add --accept-risk to restore the rest.");
        var marker = await target.JournalMarkerOf(bucket, cancelled);
        var restoring = JournalLayout.Parse(marker)?.Restoring;
        if (restoring?.Backup == backup) _since = restoring.Value.Since;
        else if (restoring is not null || (marker.Length > 0 && request.Replaces))
            throw Refusal(
                $"bucket '{bucket}' has another journal, and two journals cannot be merged",
                "Stop the application, and empty or drop the bucket first.");
        else IsKept = marker.Length > 0;
    }

    public async Task Write(
        TargetCluster target, string backup, IEnumerable<(Key PartitionKey, Row Row)> rows, Action<long> progress,
        CancellationToken cancelled)
    {
        if (IsKept || Layout is not { } layout) return;
        await Mark(target, layout with { Restoring = (_since, backup) }, cancelled);
        var kept = rows.Where(one => _repair.Keep(one.PartitionKey, one.Row, layout))
            .Select(one => (one.PartitionKey, new SortedRow(one.Row.Key, one.Row.Value.ToArray())));
        var (sent, written) = (new Queue<Task>(), 0L);
        foreach (var batch in Batches(kept.Concat(_repair.IndexRows(layout, _since))))
        {
            if (sent.Count == InFlight) await sent.Dequeue();
            sent.Enqueue(target.Write(batch, cancelled));
            progress(written += batch.Changes.Count);
        }
        await Task.WhenAll(sent);
        await Mark(target, layout, cancelled);
    }

    private static CliException Refusal(string why, string advice) =>
        new(ExitCode.Failed, $"{why}; nothing was changed. {advice}");

    private Task<OutcomeCounts> Mark(TargetCluster target, JournalLayout layout, CancellationToken cancelled) => target.Write(
        bucket,
        new RestoreBatch([new RestoredKey(JournalLayout.MarkerKey, [new RestoredValue(layout.Encode())], 1)], Replaces: true),
        cancelled);

    private IEnumerable<WriteRows> Batches(IEnumerable<(Key PartitionKey, SortedRow Row)> rows)
    {
        var (key, batch, bytes) = (default(Key), new List<SortedRow>(), 0L);
        foreach (var (partitionKey, row) in rows)
        {
            if (batch.Count > 0 && (partitionKey != key || batch.Count == BatchRows || bytes >= BatchBytes))
            {
                yield return new WriteRows(new BucketKey(bucket, key), [], batch);
                (batch, bytes) = ([], 0);
            }
            batch.Add(row);
            (key, bytes) = (partitionKey, bytes + row.SortKey.Length + row.Value!.Length);
        }
        if (batch.Count > 0) yield return new WriteRows(new BucketKey(bucket, key), [], batch);
    }
}
