using System.Text.Json;
using KvStore.Cli.Output;
using KvStore.Cli.Transfer.Keys;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.Cli.Transfer.Tables;

/// <summary>The progress of an import into tables.</summary>
/// <param name="Tables">The fingerprint of the tables' ids. Progress is void once a table has been deleted.</param>
/// <param name="Written">The number of items written.</param>
/// <param name="Kept">The number of items that existed, and were kept.</param>
internal sealed record TableImportPosition(string Tables, long Written, long Kept)
{
    /// <summary>The <see cref="SendLimit"/>.</summary>
    public long Sent { get; init; }
}

/// <summary>
/// Creates the missing tables of a checked plan, and writes its items.
/// <para>Invariants: (1) the saved progress counts only writes that the cluster has acknowledged; (2) an item that an earlier run
/// may have written replaces no item that a client may have written, and is added to <see cref="Doubts"/> unless it is unchanged;
/// (3) from cluster version 7, clients cannot use a new table until it has all its items.</para>
/// </summary>
internal sealed class TableImportRun(TableImportPlan plan, TableClient cluster, WorkFolder folder, bool keepsExisting)
{
    /// <summary>Each batch takes this part of the window, whatever its size.</summary>
    private const long BatchWeight = RequestWindow<int>.MaxBytes * ItemBatch.MaxItems / RequestWindow<int>.MaxRequests;

    /// <summary>The part that a single item in doubt takes.</summary>
    private const long ItemWeight = RequestWindow<int>.MaxBytes / 16;

    /// <summary>The tables that no client can use yet.</summary>
    private readonly HashSet<string> _creating = [];

    public TableImportPosition Place { get; private set; } = new("", 0, 0);

    public ImportDoubts Doubts { get; } = new(folder);

    /// <param name="saved">The progress of an earlier run, or null.</param>
    /// <param name="rate">The limit on items per second, or null.</param>
    /// <param name="stop">Ends the run once the items that it has sent are written.</param>
    public async Task Run(TableImportPosition? saved, int? rate, CancellationToken stop)
    {
        // Only an import with progress may continue to fill a table that is being created.
        if (saved is null) folder.Save(Place);
        var tables = await CreateTables(stop);
        if (saved?.Tables != tables) Doubts.Clear();
        folder.Save(Place = saved?.Tables == tables ? saved : new TableImportPosition(tables, 0, 0));
        var done = Place.Written + Place.Kept;
        if (done > 0)
            Console.Error.WriteLine($"resuming after {ProgressLine.Count(done, "item")}");
        var limit = new SendLimit(Place.Written + Place.Kept, Place.Sent, rate, SaveSent);
        try
        {
            await Write(limit, rate, stop);
        }
        finally
        {
            SaveSent(limit.Exact);
        }
        foreach (var table in _creating) await cluster.Activate(table);
        folder.Finish();
    }

    private static object NameOf(TargetTable table, string item)
    {
        var attributes = JsonElement.Parse(item);
        var key = table.Schema.Key.Parts.Select(part => part.Attribute.Name).ToDictionary(name => name, attributes.GetProperty);
        return new { table = table.Name, key };
    }

    /// <summary>Returns the fingerprint of the tables' ids.</summary>
    private async Task<string> CreateTables(CancellationToken stop)
    {
        var ids = new List<string>();
        foreach (var table in plan.Tables)
        {
            stop.ThrowIfCancellationRequested();
            var description = table.Definition is { } definition
                ? await cluster.CreateForImport(table.Name, definition)
                : await cluster.Describe(table.Name);
            ids.Add(description.Text("TableId"));
            if (TargetTable.IsCreatingIn(description)) _creating.Add(table.Name);
        }
        return WorkFolder.Fingerprint(ids);
    }

    private void SaveSent(long sent)
    {
        Place = Place with { Sent = sent };
        folder.Save(Place);
    }

    private async Task Write(SendLimit limit, int? rate, CancellationToken stop)
    {
        using var progress = new ProgressLine();
        var writes = new RequestWindow<BatchResult>(rate: null, batch =>
        {
            Place = Place with { Written = Place.Written + batch.Count - batch.Kept, Kept = Place.Kept + batch.Kept };
            if (folder.IsDue) folder.Save(Place);
            if (progress.IsDue) progress.Show($"importing: {Place.Written + Place.Kept:N0} of {plan.Items:N0} items");
            return Task.CompletedTask;
        });
        await writes.FinishAfter(StartAll(writes, limit, rate, stop));
    }

    private async Task StartAll(RequestWindow<BatchResult> writes, SendLimit limit, int? rate, CancellationToken stop)
    {
        using var pace = RateLimit.Of(rate);
        foreach (var (table, items) in Batches(RateLimit.BatchSize(rate, ItemBatch.MaxItems)))
        {
            if (pace is not null) await pace.Wait(items.Count, stop);
            stop.ThrowIfCancellationRequested();
            var next = 0;
            while (next < items.Count && limit.IsNextRepeated && !_creating.Contains(table.Name))
            {
                var item = items[next++];
                await writes.Start(ItemWeight, () => WriteAgain(table, item, limit), stop);
            }
            if (next < items.Count) await writes.Start(BatchWeight, () => WriteBatch(table, items[next..], limit), stop);
        }
    }

    private async Task<BatchResult> WriteBatch(TargetTable table, List<string> items, SendLimit limit)
    {
        limit.BeforeSending(items.Count);
        var (kept, _) = await cluster.Write(table, items, keepsExisting, _creating.Contains(table.Name));
        return new BatchResult(items.Count, kept);
    }

    /// <summary>Writes an item that an earlier run may have written. Items record no time, and deletes leave no trace.</summary>
    private async Task<BatchResult> WriteAgain(TargetTable table, string item, SendLimit limit)
    {
        limit.BeforeSending(1);
        var (kept, equal) = await cluster.Write(table, [item], keepsExisting: true, isCreating: false);
        if (kept == 0) Doubts.AddWritten(NameOf(table, item));
        if (keepsExisting) return new BatchResult(1, kept);
        if (kept > equal) Doubts.AddKept(NameOf(table, item));
        return new BatchResult(1, kept - equal);
    }

    private IEnumerable<(TargetTable Table, List<string> Items)> Batches(int maxItems)
    {
        var current = default(TargetTable);
        var batch = new List<string>();
        var length = 0;
        foreach (var (table, item) in plan.Entries().Skip((int)(Place.Written + Place.Kept)))
        {
            if (batch.Count > 0 && (table.Name != current!.Name || batch.Count == maxItems || length >= ItemBatch.FullBytes))
            {
                yield return (current, batch);
                batch = [];
                length = 0;
            }
            batch.Add(ItemJson.ToText(item));
            current = table;
            length += System.Text.Encoding.UTF8.GetByteCount(batch[^1]);
        }
        if (batch.Count > 0) yield return (current!, batch);
    }

    private readonly record struct BatchResult(int Count, int Kept);
}
