using System.Diagnostics;
using KvStore.Cli.Capacity;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.DynamoDb.Tables;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer;

/// <summary>kv import of DynamoDB items: checks the whole input, creates the missing tables, and writes the items.</summary>
internal sealed class TableImportVerb(
    VerbContext context, BulkOptions.Chosen bulk, TableImportOptions options, bool isDryRun, bool asks)
{
    public bool SkipsSpaceCheck { get; init; }

    /// <param name="input">The files.</param>
    /// <param name="name">Their name in messages.</param>
    public async Task<int> Run(TableInput input, string name)
    {
        var clock = Stopwatch.StartNew();
        using var grace = new GracePeriod(context.Cancelled);
        using var cluster = await TableClient.Open(context with { Cancelled = grace.Ended }, bulk.Timeout);
        var plan = await Check(cluster, input, name);
        TableImportRun? run = null;
        if (!isDryRun)
        {
            if (asks) await ConfirmOverwrite(plan);
            using var folder = WorkFolder.OfImport(new { content = input.Hashes(), options, cluster.Cluster, plan.Refused });
            var saved = folder.Load<TableImportPosition>(bulk.Unfinished, $"an earlier import of {name}");
            if (saved is null && bulk.Unfinished != ResumeMode.Restart) RefuseUnfinishedTables(plan);
            run = new TableImportRun(plan, cluster, folder, options.KeepsExisting)
            {
                OnResume = done => HttpVerb.Remark($"resuming after {ProgressLine.Count(done, "item")}"),
            };
            try
            {
                using var progress = new ProgressLine();
                await run.Run(saved, bulk.Rate, progress, context.Cancelled);
            }
            catch (Exception problem) when (ReasonOf(problem) is { } reason)
            {
                throw new CliException(
                    ExitCode.Unknown,
                    $"the import is not finished. {reason} It has written {ProgressLine.Count(run.Place.Written, "item")}, "
                    + "and possibly more. Run the same command with --resume to continue.");
            }
        }
        Report(plan, run, Math.Round(clock.Elapsed.TotalSeconds, 1));
        return run is null ? ExitCode.Done : ImportOutput.ExitCodeAfter(run.Doubts, "item");
    }

    /// <summary>This import would activate a table that lacks the items of another.</summary>
    private static void RefuseUnfinishedTables(TableImportPlan plan)
    {
        if (plan.Tables.Find(table => table.IsCreating) is not { } unfinished) return;
        throw new CliException(
            ExitCode.Failed,
            $"another import or a restore has not finished table '{unfinished.Name}'; nothing was written. Finish that first, "
            + "or add --restart to write these items and activate the table.");
    }

    private static string? ReasonOf(Exception problem) => problem is TransferException refusal
        ? $"{TableClient.ReasonOf(refusal).TrimEnd('.')}."
        : TransferAbortedException.ReasonOf(problem);

    /// <summary>A table's ItemCount omits the partitions that are slow to reply, so it is no upper bound.</summary>
    private async Task ConfirmOverwrite(TableImportPlan plan)
    {
        var existing = plan.Tables.Where(table => table.Definition is null).Select(table => table.Name).ToList();
        if (existing.Count == 0 || plan.Items == 0) return;
        HttpVerb.Remark(
            $"This overwrites up to {ProgressLine.Count(plan.Items, "existing item")} of {string.Join(", ", existing)}. "
            + "--keep-existing keeps them.");
        await Confirmation.Require(context.Cancelled);
    }

    private async Task<TableImportPlan> Check(TableClient cluster, TableInput input, string name)
    {
        var existing = (await cluster.List()).ToHashSet();
        var plan = new TableImportPlan(
            input, options, (table, definition) => TargetTable.Resolve(cluster, table, existing.Contains(table), definition));
        ReadDiagnostics diagnostics;
        using (var progress = new ProgressLine())
            diagnostics = await plan.Check(progress, item => HttpVerb.Remark($"skipping {item}"), context.Cancelled);
        ImportOutput.PrintFindings(diagnostics, name, options.SkipsRefused, "items");
        // An empty batch checks the account's rights before anything is written.
        foreach (var table in plan.Tables.Where(table => table.Definition is null))
            await cluster.Write(table, [], keepsExisting: false, table.IsCreating);
        var tables = existing.Union(plan.Tables.Select(table => table.Name)).Count();
        if (tables > TableLimits.Tables)
            throw new CliException(
                ExitCode.Failed,
                $"the cluster would have {tables} tables, and the limit is {TableLimits.Tables}; nothing was written. "
                + "Delete some, or select tables with --table.");
        var areAllNew = !plan.Tables.Exists(table => existing.Contains(table.Name));
        var load = new BucketLoad(TableBucket.Name, null, plan.Volume) { IsAllNew = areAllNew };
        if (!SkipsSpaceCheck) await new CapacityCheck(context).Run([load]);
        return plan;
    }

    /// <summary>Prints the result. <c>run</c> is null for a dry run.</summary>
    private void Report(TableImportPlan plan, TableImportRun? run, double seconds)
    {
        var end = run?.Place;
        var created = plan.Tables.Where(table => table.Definition is not null).Select(table => table.Name).ToList();
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                outcome = run is null ? "checked" : Json.OutcomeOf(isComplete: run.Doubts.Kept == 0),
                items = end?.Written ?? plan.Items,
                tables = plan.Tables.Count,
                created,
                kept = end?.Kept,
                in_doubt = run?.Doubts.Written + run?.Doubts.Kept,
                repeated = plan.Repeated,
                filtered = plan.Filtered,
                refused = plan.Refused,
                unindexed = plan.Tables.Sum(table => table.Unindexed),
                seconds,
            });
            return;
        }
        var tables = ProgressLine.Count(plan.Tables.Count, "table");
        Console.WriteLine(end is null
            ? $"checked: {ProgressLine.Count(plan.Items, "item")} for {tables}; nothing was written"
            : $"imported: {ProgressLine.Count(end.Written, "item")} into {tables} in {seconds:0.0} s");
        if (created.Count > 0) Console.WriteLine($"{(end is null ? "to be created" : "created")}: {string.Join(", ", created)}");
        (long? Count, string Why)[] left =
        [
            (end?.Kept, "there already"), (plan.Repeated, "again in a later line"), (plan.Filtered, "by --table"),
            (plan.Refused, "refused"),
        ];
        foreach (var (count, why) in left)
            if (count > 0) Console.WriteLine($"left out: {ProgressLine.Count(count.Value, "item")}, {why}");
    }
}
