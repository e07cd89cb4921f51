using System.Diagnostics;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer;

/// <summary>kv export with --table or --all-tables: DynamoDB tables, as JSON lines.</summary>
internal sealed class TableExportVerb(VerbContext context, string path, BulkOptions.Chosen bulk, bool isPlain, bool overwrites)
{
    private const int NamedInWarning = 3;

    private bool _omitsUnfinishedTable;

    private bool IsStream => path == "-";

    /// <summary>Says which tables an export of all keys leaves out. That export continues if they cannot be listed.</summary>
    /// <returns>Whether the cluster may have tables.</returns>
    public static async Task<bool> WarnOfTables(VerbContext context)
    {
        const string Advice = "An export of keys does not include tables. Export them to another file with --all-tables.";
        try
        {
            using var cluster = await TableClient.Open(context, TimeSpan.Zero);
            if (await cluster.List() is not { Count: > 0 } names) return false;
            HttpVerb.Remark(
                $"warning: the cluster has {ProgressLine.Count(names.Count, "DynamoDB table")} "
                + $"({string.Join(", ", names.Take(NamedInWarning))}{(names.Count > NamedInWarning ? ", ..." : "")}). {Advice}");
        }
        catch (Exception problem) when (problem is TransferAbortedException or TransferException or CliException)
        {
            HttpVerb.Remark($"warning: the cluster may have DynamoDB tables. {Advice}");
        }
        return true;
    }

    public async Task<int> Run()
    {
        var clock = Stopwatch.StartNew();
        var extension = Path.GetExtension(path).ToLowerInvariant();
        bulk.CheckForTables();
        if (extension is ".csv" or ".rdb" or ".tsv" or ".xls" or ".xlsx" or ".ods" or ".zip")
            throw BulkOptions.Wrong($"Tables cannot be written in the format of {path}. Name it *.jsonl or *.jsonl.gz.");
        using var cluster = await TableClient.Open(context, bulk.Timeout);
        var isCompressed = extension == ".gz";
        var end = default(ExportPosition);
        var hasBegun = false;
        try
        {
            var tables = await Chosen(cluster);
            var job = WorkFolder.Fingerprint(
                new { cluster.Cluster, tables = tables.Select(table => table.MemberText("TableId")), isPlain, isCompressed });
            var writer = new RowWriter(RowFormat.Jsonl, isPlain, IsStream);
            using IExportOutput output = IsStream
                ? new ExportStream(Console.OpenStandardOutput(), writer)
                : new ExportFile(path, job, writer, bulk.Unfinished, overwrites);
            if (bulk.Unfinished == ResumeMode.Resume)
                HttpVerb.Remark($"resuming after {ProgressLine.Count(output.Start.Keys, "item")}");
            hasBegun = true;
            using var progress = new ProgressLine();
            end = await new TableExport(cluster, tables, output)
            {
                IsPlain = isPlain, IsCompressed = isCompressed, IsMarked = IsStream && !isPlain,
            }.Run(bulk.Rate, progress, context.Cancelled);
        }
        catch (TransferException problem) when (hasBegun)
        {
            throw Unfinished($"{TableClient.ReasonOf(problem).TrimEnd('.')}.", "--restart");
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw Unfinished(reason, "--resume to continue");
        }
        Report(end, Math.Round(clock.Elapsed.TotalSeconds, 1));
        return _omitsUnfinishedTable ? ExitCode.Unknown : ExitCode.Done;
    }

    private CliException Unfinished(string reason, string option) => new(
        ExitCode.Failed,
        $"the export is not finished. {reason} " + (IsStream
            ? "The output is incomplete. Export again."
            : $"{path} was not written. Run the same command with {option}."));

    private async Task<List<JsonElement>> Chosen(TableClient cluster)
    {
        var names = await cluster.List();
        if (bulk.Tables.Except(names).FirstOrDefault() is var missing && (missing is not null || names.Count == 0))
            throw new CliException(
                ExitCode.Failed,
                $"there is no table {(missing is null ? "" : $"'{missing}' ")}that this account may read; nothing was done. "
                + "The web UI and aws dynamodb list-tables show all tables.");
        var tables = new List<JsonElement>();
        foreach (var name in bulk.Tables.Count > 0 ? bulk.Tables : names)
        {
            var table = await cluster.Describe(name);
            var status = table.MemberText("TableStatus");
            if (status is not ("CREATING" or "DELETING"))
            {
                tables.Add(table);
                continue;
            }
            var state = status == "CREATING" ? "is still being imported or restored" : "is being deleted";
            if (bulk.Tables.Count > 0)
                throw new CliException(ExitCode.Failed, $"table {name} {state}; nothing was done. Export without it.");
            HttpVerb.Remark($"warning: table {name} {state}, and is left out.");
            _omitsUnfinishedTable |= status == "CREATING";
        }
        return tables.Count == 0 ? throw new CliException(ExitCode.Failed, "no table is left to export; nothing was done.")
            : isPlain && tables.Count > 1 ? throw BulkOptions.Wrong("--plain does not name tables, so it takes only one --table.")
            : tables;
    }

    private void Report(ExportPosition end, double seconds)
    {
        var what = $"exported: {ProgressLine.Count(end.Keys, "item")} from {ProgressLine.Count(end.Bucket, "table")} "
            + $"in {seconds:0.0} s";
        var bytes = IsStream ? 0 : new FileInfo(path).Length;
        var outcome = Json.OutcomeOf(isComplete: !_omitsUnfinishedTable);
        if (IsStream) HttpVerb.Remark(what);
        else if (!context.WantsJson) Console.WriteLine($"{what}; {path} has {ProgressLine.Count(bytes, "byte")}");
        else Json.Write(new { schema = 1, outcome, file = path, items = end.Keys, tables = end.Bucket, bytes, seconds });
    }
}
