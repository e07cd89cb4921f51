using System.CommandLine;
using System.Diagnostics;
using System.Security.Cryptography;
using KvStore.Cli.Capacity;
using KvStore.Cli.Exports;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Rows;
using KvStore.Cli.TableFiles;
using KvStore.Core.Accounts;
using KvStore.Core.Placement;

namespace KvStore.Cli.Commands;

/// <summary>kv import: checks a whole file, and then writes its keys, or the items of its DynamoDB tables.</summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _file = new("file")
    {
        Description = "the input file, - for stdin, or the folder of a DynamoDB export",
    };
    private readonly BulkOptions _bulk = new("detected from the file's contents");
    private readonly ReadingOptions _reading = new();
    private readonly TableDefinitionOptions _definition = new();
    private readonly Option<string?> _into = new("--into")
    {
        Description = "the bucket for all keys (default: the one that a row names, or default), or the table for all items",
    };
    private readonly Option<bool> _keep = new("--keep-existing")
    {
        Description = "do not overwrite keys that already have a value, or existing items",
    };
    private readonly Option<bool> _latest = new("--latest-sibling")
    {
        Description = "import only the latest of a key's siblings",
    };
    private readonly Option<bool> _unfinished = new("--allow-unfinished")
    {
        Description = "accept a streamed export whose last row is missing",
    };
    private readonly Option<bool> _skip = new("--skip-refused")
    {
        Description = "report and skip keys of unsupported types or over a limit, and items that cannot be stored",
    };
    private readonly Option<bool> _dry = new("--dry-run") { Description = "check the file, and write nothing" };
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly Option<bool> _skipSpace = CapacityCheck.SkipOption();

    private Symbol[] All =>
    [
        _file, _into, _keep, _skip, _dry, _yes, .. _bulk.All, _latest, _unfinished, _skipSpace, .. _reading.All,
        .. _definition.All,
    ];

    public static Command Create()
    {
        var import = new ImportCommand();
        return HttpVerb.Create(
            "import", "Read keys and values from JSON, CSV or a Redis RDB file, or DynamoDB items. They replace existing ones.",
            import.Run, import.All);
    }

    /// <summary>Prints the notes on a checked file.</summary>
    /// <exception cref="CliException">The file has errors.</exception>
    public static void ReportFindings(ReadDiagnostics diagnostics, string name, bool skipsRefused, string things)
    {
        foreach (var note in diagnostics.Notes) HttpVerb.Remark(note);
        if (diagnostics.Mistakes.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"{name} is refused; nothing was written. Correct this, and import it again:\n"
                + $"  {string.Join("\n  ", diagnostics.Mistakes)}" + (diagnostics.IsFull ? "\nThe rest was not checked." : "")
                + (diagnostics.HasRefusals && !skipsRefused
                    ? $"\nWith --skip-refused, {things} that cannot be stored are left out and the others are imported." : ""));
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var (path, bulk) = (BulkOptions.FileOf(parsed.GetValue(_file)!), _bulk.Read(parsed));
        var (name, reading) = (path == "-" ? "the standard input" : path, _reading.Read(parsed, bulk.Format));
        try
        {
            var (definition, types) = (_definition.Read(parsed), _definition.ReadTypes(parsed));
            await using var file = Directory.Exists(path) ? null : ImportInput.Open(path, context.Cancelled);
            if (file is not null && bulk.Tables.Count == 0 && definition is null && types is null
                && (reading.DescribesColumns || !TableInput.IsTableFile(file)))
                return await ImportKeys(context, file, name, bulk, reading);
            bulk.CheckForTables(isImport: true);
            if (reading.OwnNames.Count > 0 || parsed.GetValue(_latest))
                throw BulkOptions.Wrong("--latest-sibling and options such as --key-column do not apply to DynamoDB tables.");
            var options = new TableImportOptions(bulk.Tables)
            {
                Into = parsed.GetValue(_into),
                Definition = definition,
                Encoding = reading.Encoding,
                Csv = reading.DescribesColumns || reading.Format == RowFormat.Csv ? reading : null,
                Types = types,
                KeepsExisting = parsed.GetValue(_keep),
                AllowsUnfinished = parsed.GetValue(_unfinished),
                SkipsRefused = parsed.GetValue(_skip),
            };
            var verb = new TableImportVerb(context, bulk, options, parsed.GetValue(_dry), Asks(parsed))
            {
                SkipsSpaceCheck = parsed.GetValue(_skipSpace),
            };
            return await verb.Run(file is null ? new TableInput(path) : new TableInput(file), name);
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw new CliException(ExitCode.Failed, $"{name} was not imported. {reason} Nothing was written.");
        }
    }

    private async Task<int> ImportKeys(
        VerbContext context, FileStream file, string name, BulkOptions.Chosen bulk, InputOptions reading)
    {
        var (clock, parsed) = (Stopwatch.StartNew(), context.Parsed);
        var options = new ImportOptions(reading, bulk.Filter)
        {
            Into = parsed.GetValue(_into) is { } into ? BulkOptions.BucketOf(into) : null,
            KeepsExisting = parsed.GetValue(_keep),
            TakesLatestSibling = parsed.GetValue(_latest),
            AllowsUnfinished = parsed.GetValue(_unfinished),
            SkipsRefused = parsed.GetValue(_skip),
        };
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        Import? import = null;
        ImportPlan plan;
        try
        {
            var ring = await client.GetRingAsync();
            RequiredVersion.Check(ring.Level);
            var account = await OwnAccount.ForData(context);
            plan = new ImportPlan(file, options, ImportTarget.Of(ring, client.MaxValueBytes) with { Account = account });
            Check(plan, name, options.SkipsRefused, context.Cancelled);
            if (!parsed.GetValue(_skipSpace)) await new CapacityCheck(context).Run(plan.Loads());
            if (!parsed.GetValue(_dry))
            {
                if (Asks(parsed)) await ConfirmOverwrite(context, plan);
                using var folder = FolderOf(file, options, ring, plan);
                var start = folder.Load<ImportPosition>(bulk.Unfinished, $"an earlier import of {name}")
                    ?? ImportPosition.Beginning();
                if (bulk.Unfinished == ResumeMode.Resume)
                    HttpVerb.Remark($"resuming after {ProgressLine.Count(start.Done, "key")}");
                var cluster = new ClusterWriter(
                    client, new RetryPolicy(bulk.Timeout, context.Cancelled), start.Session, options.KeepsExisting,
                    isAdmin: account.Rights.Role == Role.Admin, context.Cancelled);
                import = new Import(plan, ring, cluster, folder, start);
                await import.Run(bulk.Rate, context.Cancelled);
                CheckNotEmptied(plan, ring, await client.RequireRing(isFresh: true, context.Cancelled));
            }
        }
        catch (Exception problem) when (import is not null && TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw new CliException(
                ExitCode.Unknown,
                $"the import is not finished. {reason} It has written {ProgressLine.Count(import.Place.Keys, "key")}, "
                + "and possibly more. Run the same command with --resume to continue.");
        }
        Report(context, plan, import?.Place, Math.Round(clock.Elapsed.TotalSeconds, 1));
        return ExitCode.Done;
    }

    private bool Asks(ParseResult parsed) => Confirmation.IsNeeded(parsed, _yes) && !parsed.GetValue(_keep);

    private static async Task ConfirmOverwrite(VerbContext context, ImportPlan plan)
    {
        var buckets = await BucketContents.OfAll(context);
        var atRisk = Math.Min(plan.Keys, plan.Buckets.Sum(bucket => buckets.GetValueOrDefault(bucket.Value)?.Keys ?? plan.Keys));
        if (atRisk == 0) return;
        HttpVerb.Remark($"This overwrites up to {ProgressLine.Count(atRisk, "existing key")}. --keep-existing keeps them.");
        await Confirmation.Require(context.Cancelled);
    }

    private static void Check(ImportPlan plan, string name, bool skipsRefused, CancellationToken cancelled)
    {
        ReadDiagnostics diagnostics;
        using (var progress = new ProgressLine())
            diagnostics = plan.Check(progress, key => HttpVerb.Remark($"skipping {key}"), cancelled);
        ReportFindings(diagnostics, name, skipsRefused, "keys");
        if (plan is { Keys: 0, Filtered: > 0 })
            throw new CliException(
                ExitCode.Failed, $"--bucket and --match leave out all keys of {name}; nothing was written. Check these options.");
    }

    private static void CheckNotEmptied(ImportPlan plan, Ring before, Ring after)
    {
        var emptied = plan.Buckets.Where(bucket => !after.Buckets.Admits(bucket, before.Epoch)).ToList();
        if (emptied.Count == 0) return;
        throw new CliException(
            ExitCode.Unknown,
            $"bucket '{emptied[0]}' was emptied or dropped during the import, so it may lack keys. Run the command again.");
    }

    /// <summary>An import into a bucket that has since been emptied gets a different directory for its progress.</summary>
    private static WorkFolder FolderOf(FileStream file, ImportOptions options, Ring ring, ImportPlan plan)
    {
        file.Position = 0;
        var buckets = plan.Buckets.Select(bucket => $"{bucket} {ring.Buckets.Find(bucket)!.CreatedAt}");
        return WorkFolder.OfImport(
            new { content = SHA256.HashData(file), options, cluster = $"{ring.Cluster}", buckets, plan.Refused });
    }

    /// <summary>Prints the result. <c>end</c> is null for a dry run.</summary>
    private static void Report(VerbContext context, ImportPlan plan, ImportPosition? end, double seconds)
    {
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                outcome = end is null ? "checked" : "done",
                keys = end?.Keys ?? plan.Keys,
                values = end?.Rows,
                buckets = plan.Buckets.Count,
                expired = end?.Expired,
                kept = end?.Kept,
                repeated = plan.Repeated,
                filtered = plan.Filtered,
                refused = plan.Refused,
                seconds,
            });
            return;
        }
        var buckets = ProgressLine.Count(plan.Buckets.Count, "bucket");
        Console.WriteLine(end is null
            ? $"checked: {ProgressLine.Count(plan.Keys, "key")} for {buckets}; nothing was written"
            : $"imported: {ProgressLine.Count(end.Keys, "key")} with {ProgressLine.Count(end.Rows, "value")} into "
                + $"{buckets} in {seconds:0.0} s");
        (long? Count, string Why)[] left =
        [
            (end?.Expired, "expired"), (end?.Kept, "there already"), (plan.Repeated, "again in a later row"),
            (plan.Filtered, "by --bucket or --match"), (plan.Refused, "refused"),
        ];
        foreach (var (count, why) in left)
            if (count > 0) Console.WriteLine($"left out: {ProgressLine.Count(count.Value, "key")}, {why}");
    }
}
