using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Tables;

/// <summary>The progress of an import into tables.</summary>
/// <param name="Tables">The fingerprint of the tables' ids. Progress is void once a table has been deleted.</param>
/// <param name="Written">The number of items written.</param>
/// <param name="Kept">The number of items that existed, and were kept.</param>
internal sealed record TableImportPosition(string Tables, long Written, long Kept)
{
    /// <summary>The <see cref="SendLimit"/>.</summary>
    public long Sent { get; init; }

    [JsonIgnore]
    public long Done => Written + Kept;
}

/// <summary>
/// Creates the missing tables of a checked plan, and writes its items.
/// <para>Invariants: (1) the saved progress counts only writes that the cluster has acknowledged; (2) an item that an earlier run
/// may have written replaces no item that a client may have written, and is added to <see cref="Doubts"/> unless it is unchanged;
/// (3) from cluster version 7, clients cannot use a new table until it has all its items.</para>
/// </summary>
internal sealed class TableImportRun(TableImportPlan plan, ITableStore cluster, WorkFolder folder, bool keepsExisting)
{
    /// <summary>Two batches, or 16 single items in doubt.</summary>
    private static readonly WindowSize Window = new(Requests: 16, Weight: 2 * ItemBatch.MaxItems);

    /// <summary>The tables that no client can use yet.</summary>
    private readonly HashSet<string> _creating = [];

    private readonly ProgressRecord<TableImportPosition> _progress = folder.Record(new TableImportPosition("", 0, 0));

    public TableImportPosition Place => _progress.Position;

    /// <summary>Receives the number of items that earlier runs have finished, if there are any.</summary>
    public Action<long> OnResume { get; init; } = _ => { };

    public ImportDoubts Doubts { get; } = new(folder);

    /// <param name="saved">The progress of an earlier run, or null.</param>
    /// <param name="rate">The limit on items per second, or null.</param>
    /// <param name="line">Shows the progress.</param>
    /// <param name="stop">Ends the run once the items that it has sent are written.</param>
    public async Task Run(TableImportPosition? saved, int? rate, IProgressLine line, CancellationToken stop)
    {
        // Only an import with progress may continue to fill a table that is being created.
        if (saved is null) await _progress.Save(Place);
        var tables = await CreateTables(stop);
        if (saved?.Tables != tables) Doubts.Clear();
        await _progress.Save(saved?.Tables == tables ? saved : new TableImportPosition(tables, 0, 0));
        if (Place.Done > 0) OnResume(Place.Done);
        await Write(rate, line, stop);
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
            ids.Add(description.MemberText("TableId"));
            if (TargetTable.IsCreatingIn(description)) _creating.Add(table.Name);
        }
        return WorkFolder.Fingerprint(ids);
    }

    private async Task Write(int? rate, IProgressLine line, CancellationToken stop)
    {
        var limit = new SendLimit(Place.Done, Place.Sent, rate, sent => _progress.Save(Place with { Sent = sent }));
        using var loader = new Loader<TableImportPosition, BatchResult>(Window, _progress, Count, rate)
        {
            Limit = limit,
            Display = (line, (place, _) => $"importing: {place.Done:N0} of {plan.Items:N0} items"),
        };
        await loader.Run(() => SendAll(loader, limit, RateLimit.BatchSize(rate, ItemBatch.MaxItems), stop));
    }

    private static TableImportPosition Count(TableImportPosition place, BatchResult batch) =>
        place with { Written = place.Written + batch.Count - batch.Kept, Kept = place.Kept + batch.Kept };

    private async Task SendAll(
        Loader<TableImportPosition, BatchResult> loader, SendLimit limit, int maxItems, CancellationToken stop)
    {
        foreach (var (table, items) in Batches(maxItems))
        {
            stop.ThrowIfCancellationRequested();
            var next = 0;
            while (next < items.Count && limit.IsNextRepeated && !_creating.Contains(table.Name))
            {
                var item = items[next];
                next++;
                await loader.Send(() => WriteAgain(table, item), weight: 1, units: 1, stop);
            }
            var rest = items[next..];

            // A batch of few items is one of large items, so it takes as much of the window as a full one.
            if (rest.Count > 0) await loader.Send(() => WriteBatch(table, rest), ItemBatch.MaxItems, rest.Count, stop);
        }
    }

    private async Task<BatchResult> WriteBatch(TargetTable table, List<string> items)
    {
        var (kept, _) = await cluster.Write(table, items, keepsExisting, _creating.Contains(table.Name));
        return new BatchResult(items.Count, kept);
    }

    /// <summary>Writes an item that an earlier run may have written. Items record no time, and deletes leave no trace.</summary>
    private async Task<BatchResult> WriteAgain(TargetTable table, string item)
    {
        var (kept, equal) = await cluster.Write(table, [item], keepsExisting: true, isCreating: false);
        if (kept == 0) Doubts.AddWritten(NameOf(table, item));
        if (keepsExisting) return new BatchResult(1, kept);
        if (kept > equal) Doubts.AddKept(NameOf(table, item));
        return new BatchResult(1, kept - equal);
    }

    private IEnumerable<(TargetTable Table, List<string> Items)> Batches(int maxItems) => plan.Entries()
        .Skip((int)Place.Done)
        .Select(entry => (entry.Table, Text: ItemJson.ToText(entry.Item)))
        .Batches(
            entry => BatchSize.OfOne(Encoding.UTF8.GetByteCount(entry.Text)),
            new BatchSize(maxItems, ItemBatch.FullBytes),
            (first, entry) => entry.Table.Name == first.Table.Name)
        .Select(batch => (batch[0].Table, batch.ConvertAll(entry => entry.Text)));

    private readonly record struct BatchResult(int Count, int Kept);
}
