using KvStore.Core.Journals;
using KvStore.Core.SortedRows;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>
/// One run of kv journal import, which makes the journal equal to the source.
/// docs/internals/event-journal.md#migration-from-and-to-sql explains it.
/// <para>Invariants: (1) applications cannot open the journal until a run has finished it; (2) an event up to the marker's
/// position is stored and indexed, or is above its id's head; (3) an event is stored before it is indexed.</para>
/// </summary>
/// <param name="source">The rows to import.</param>
/// <param name="journal">The target.</param>
/// <param name="progress">Receives a step and its count. It throws if the run is cancelled.</param>
internal sealed class JournalImport(ISqlSource source, ClusterJournal journal, Action<string, long> progress)
{
    public const int DefaultSlices = 8;

    private const int SnapshotOverhead = 1024;

    private static readonly BatchSize FullBatch = new(Bytes: 2 << 20);

    public bool HasWritten { get; private set; }

    /// <summary>The slices of a new journal; null for the default.</summary>
    public int? Slices { get; init; }

    public bool OmitsAllEvents { get; init; }

    public async Task<ImportReport> Run(bool finishes)
    {
        var existing = await Open();
        using var plan = new JournalComparison();
        await plan.Run(source, existing is null ? null : journal, progress);
        if (existing is null) await journal.CreateBucket();
        else await CopiedEvents.Check(source, journal);
        HasWritten = true;
        await journal.Mark((existing ?? new(Slices ?? DefaultSlices, !OmitsAllEvents)) with { Importing = plan.Start });
        var requests = new ImportRequests(journal, (long)journal.MarkerVersion);
        var before = await requests.FenceAndCount();
        await CopyDeletions(plan, requests);
        var kept = await requests.FenceAndCount();
        await CopyEvents(plan, requests);
        var snapshots = await CopySnapshots(plan, requests);
        var stored = await requests.FenceAndCount();
        await MarkPosition(stored < plan.Events ? 0 : plan.LastOrdering);
        if (stored != plan.Events)
            throw new TransferAbortedException(
                $"The source has {plan.Events:N0} events, and the journal {stored:N0}, so rows were changed outside Akka.NET. "
                + "If the difference remains after another run, drop the bucket.");
        if (finishes)
        {
            if (source.WhyNotFinal() is { } reason) throw new TransferAbortedException(reason);
            await requests.Seal(plan.LastOrdering);
            await journal.Mark(journal.Layout with { Importing = null, ImportedTo = plan.LastOrdering });
        }
        return new ImportReport(plan.Ids, stored, plan.Snapshots, plan.LastOrdering, stored - kept, before - kept, snapshots);
    }

    private async Task<JournalLayout?> Open() => await journal.Open() switch
    {
        { ImportedTo: > 0 } layout => throw new TransferAbortedException(
            $"The import into bucket '{journal.Bucket}' was finished at ordering {layout.ImportedTo}, and the journal may be in "
            + "use. Name another bucket to import again."),
        { Importing: null } => throw new TransferAbortedException(
            $"An application has created the journal in bucket '{journal.Bucket}', and two journals cannot be merged. Name "
            + "another bucket, or stop the application and drop this one."),
        { } layout when (Slices ?? layout.Slices) != layout.Slices || (OmitsAllEvents && layout.IndexesAll) =>
            throw new TransferAbortedException("The first run has fixed --slices and --no-all-events. Leave them out."),
        var layout => layout,
    };

    private Task MarkPosition(long ordering) => journal.Mark(journal.Layout with { Importing = ordering });

    /// <summary>Also stores the highest sequence numbers that no event carries.</summary>
    private async Task CopyDeletions(JournalComparison plan, ImportRequests requests)
    {
        var count = 0L;
        var changed = plan.Entities()
            .Where(one => one.Source.DeletedTo > one.DeletedTo || one.Source.Highest > Math.Max(one.Source.Last, one.Highest));
        foreach (var page in changed.Chunk(SortedRequest.MaxRows))
        {
            await journal.ForEach(
                page.Where(one => one.Highest > one.DeletedTo), one => requests.Delete(one.Id, one.Source.DeletedTo));
            await requests.Store(page.Select(one => new ImportedEntity(
                one.Id, [], one.Source.Highest > one.Source.Last ? one.Source.Highest : one.Source.DeletedTo,
                one.Source.DeletedTo)));
            progress("copying deletions", count += page.Length);
        }
    }

    /// <summary>Batches overlap, so that no slice or index waits for another. Only the position advances in order.</summary>
    private async Task CopyEvents(JournalComparison plan, ImportRequests requests)
    {
        var position = new ProgressRecord<long>(plan.Start, MarkPosition, isDue: (_, _, _) => true);
        using var loader = new Loader<long, long>(WindowSize.OfLargeBatches, position, advance: (_, ordering) => ordering);
        await loader.Run(SendAll);

        async Task SendAll()
        {
            foreach (var batch in source.Events(plan.Start).Batches(row => BatchSize.OfOne(row.Event.CostFor(row.Id)), FullBatch))
            {
                await loader.Send(() => Copy(batch));
                progress($"copying events up to ordering {plan.LastOrdering:N0}", batch[^1].Ordering);

                // Reading blocks its thread, which may have other continuations to run.
                await Task.Yield();
            }
        }

        async Task<long> Copy(List<ImportedEvent> batch)
        {
            await requests.Store(batch.GroupBy(row => row.Id).Select(rows => new ImportedEntity(rows.Key, [.. rows])));
            await requests.Index(batch);
            return batch[^1].Ordering;
        }
    }

    private async Task<long> CopySnapshots(JournalComparison plan, ImportRequests requests)
    {
        var snapshots = source.Snapshots(plan.NewSnapshots);
        var count = 0L;
        foreach (var batch in snapshots.Batches(one => BatchSize.OfOne(one.Value.Length + SnapshotOverhead), FullBatch))
        {
            // The requests for snapshots name no run, so a superseded run stops here.
            await requests.FenceAndCount();
            await journal.ForEach(batch.GroupBy(one => one.Key.Id), async ofId =>
            {
                foreach (var (key, value) in ofId) await requests.Store(key, value);
            });
            progress("copying snapshots", count += batch.Count);
        }
        await journal.ForEach(plan.DeletedSnapshots, requests.Delete);
        return count;
    }
}

/// <summary>What the journal has after a run, and what the run has changed.</summary>
internal sealed record ImportReport(
    long Ids, long Events, long Snapshots, long LastOrdering, long AddedEvents, long DeletedEvents, long AddedSnapshots);
