using KvStore.Cli.Exports;
using KvStore.Cli.Output;
using KvStore.Tables.Restoring;
using KvStore.Tables.Values;

namespace KvStore.Cli.TableFiles;

/// <summary>The progress of an import into tables.</summary>
/// <param name="Tables">The fingerprint of the tables' ids. Progress is void once a table has been deleted.</param>
/// <param name="Written">The number of items written.</param>
/// <param name="Kept">The number of items that existed, and were kept.</param>
internal sealed record TableImportPosition(string Tables, long Written, long Kept)
{
    /// <summary>The <see cref="SendLimit"/>.</summary>
    public long Sent { get; init; }

    /// <summary>The number of kept items that may be from before the import.</summary>
    public long Unsure { get; init; }
}

/// <summary>
/// Creates the missing tables of a checked plan, and writes its items.
/// <para>Invariants: (1) the saved progress counts only writes that the cluster has acknowledged; (2) an item that an earlier run
/// may have written replaces no item.</para>
/// </summary>
internal sealed class TableImportRun(TableImportPlan plan, TableClient cluster, WorkFolder folder, bool keepsExisting)
{
    /// <summary>Each batch takes this part of the window, whatever its size.</summary>
    private const long BatchWeight = RequestWindow<int>.MaxBytes * ItemBatch.MaxItems / RequestWindow<int>.MaxRequests;

    public TableImportPosition Place { get; private set; } = new("", 0, 0);

    public async Task Run(TableImportPosition? saved, int? rate, CancellationToken cancelled)
    {
        var ids = new List<string>();
        foreach (var table in plan.Tables)
        {
            var description = table.Definition is { } definition
                ? await cluster.Create(table.Name, definition, isDryRun: false)
                : await cluster.Describe(table.Name);
            ids.Add(description.Text("TableId"));
        }
        var tables = WorkFolder.Fingerprint(ids);
        folder.Save(Place = saved?.Tables == tables ? saved : new TableImportPosition(tables, 0, 0));
        if (Place.Written + Place.Kept is > 0 and var done)
            Console.Error.WriteLine($"resuming after {ProgressLine.Count(done, "item")}");
        var limit = new SendLimit(Place.Written + Place.Kept, Place.Sent, SaveSent);
        try
        {
            await Write(limit, rate, cancelled);
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is not null)
        {
            SaveSent(limit.Exact);
            throw;
        }
        folder.Finish();
    }

    private void SaveSent(long sent)
    {
        Place = Place with { Sent = sent };
        folder.Save(Place);
    }

    private async Task Write(SendLimit limit, int? rate, CancellationToken cancelled)
    {
        using var progress = new ProgressLine();
        var pace = new Pace(rate);
        var writes = new RequestWindow<BatchResult>(rate: null, batch =>
        {
            Place = Place with
            {
                Written = Place.Written + batch.Count - batch.Kept,
                Kept = Place.Kept + batch.Kept,
                Unsure = Place.Unsure + batch.Unsure,
            };
            if (folder.IsDue) folder.Save(Place);
            if (progress.IsDue) progress.Show($"importing: {Place.Written + Place.Kept:N0} of {plan.Items:N0} items");
            return Task.CompletedTask;
        });
        foreach (var (table, items) in Batches(Math.Clamp(rate / 10 ?? ItemBatch.MaxItems, 1, ItemBatch.MaxItems)))
        {
            await pace.Wait(items.Count, cancelled);
            await writes.Start(BatchWeight, () => WriteBatch(table, items, limit), cancelled);
        }
        await writes.Finish();
    }

    private async Task<BatchResult> WriteBatch(TargetTable table, List<string> items, SendLimit limit)
    {
        var isRepeated = limit.IsNextRepeated && !keepsExisting;
        limit.BeforeSending(items.Count);
        var (kept, equal) = await cluster.Write(table, items, keepsExisting || isRepeated);

        // An item does not record when it was written, so one that differs may be older or newer than the import.
        return isRepeated ? new BatchResult(items.Count, kept - equal, Unsure: kept - equal) : new(items.Count, kept, Unsure: 0);
    }

    private IEnumerable<(TargetTable Table, List<string> Items)> Batches(int maxItems)
    {
        var (current, batch, length) = (default(TargetTable), new List<string>(), 0);
        foreach (var (table, item) in plan.Entries().Skip((int)(Place.Written + Place.Kept)))
        {
            if (batch.Count > 0 && (table.Name != current!.Name || batch.Count == maxItems || length >= ItemBatch.FullBytes))
            {
                yield return (current, batch);
                (batch, length) = ([], 0);
            }
            batch.Add(ItemJson.ToText(item));
            (current, length) = (table, length + System.Text.Encoding.UTF8.GetByteCount(batch[^1]));
        }
        if (batch.Count > 0) yield return (current!, batch);
    }

    private readonly record struct BatchResult(int Count, int Kept, int Unsure);
}
