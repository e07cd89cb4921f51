using System.CommandLine;
using System.Diagnostics;
using System.Security.Cryptography;
using KvStore.Backups.Full;
using KvStore.Cli.Capacity;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;
using KvStore.Core.Placement;
using KvStore.Transfer;
using KvStore.Transfer.Following;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;
using KvStore.Transfer.Tables;

namespace KvStore.Cli.Transfer;

/// <summary>kv import: checks a whole file, and then writes its keys, or the items of its DynamoDB tables.</summary>
internal sealed class ImportCommand
{
    public const string Name = "import";

    private readonly Argument<string> _file = new("file")
    {
        Description = "the input file, - for stdin, the folder of a DynamoDB export, or the redis:// URL of a server",
    };
    private readonly ClusterOptions _cluster = new();
    private readonly BulkOptions _bulk = new("detected from the file's contents");
    private readonly ReadingOptions _reading = new();
    private readonly TableDefinitionOptions _definition = new();
    private readonly ServerTransferOptions _server = new(Name);
    private readonly Option<string?> _into = new("--into")
    {
        Description = "the bucket for all keys (default: the one that a row names, or default), or the table for all items",
    };
    private readonly Option<string?> _intoBackup = new("--into-backup")
    {
        Description = "add the keys to this folder or s3:// URL with a backup of an empty cluster, from which a new one starts",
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
        Description = "accept an export without its last row, a scan without its last page, or an append-only file's base",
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
        _file, _into, _intoBackup, _keep, _skip, _dry, _yes, .. _bulk.All, _latest, _unfinished, _skipSpace,
        .. _reading.All, .. _definition.All, .. _server.All,
    ];

    private IEnumerable<Option> OfFiles =>
        new Symbol[] { _intoBackup, _keep, _dry, _latest, _unfinished, _skipSpace }
            .Concat(_reading.All).Concat(_definition.All).OfType<Option>();

    public static Command Create()
    {
        var import = new ImportCommand();
        var command = HttpVerb.Declare(
            Name, "Read keys from JSON, CSV, an RDB file or a Redis server, or DynamoDB items. They replace existing ones.",
            import._cluster, import.All);
        command.SetAction(import.Run);
        return command;
    }

    private Task<int> Run(ParseResult parsed, CancellationToken cancelled) =>
        RedisAddress.IsUrl(parsed.GetValue(_file)!) ? ImportServer(parsed, cancelled) : ImportFile(parsed, cancelled);

    private Task<int> ImportServer(ParseResult parsed, CancellationToken cancelled)
    {
        BulkOptions.RefuseGiven(parsed, OfFiles, "does not apply to a server");
        var options = _server.Read(
            parsed, parsed.GetValue(_file)!, _bulk.Read(parsed), parsed.GetValue(_into), parsed.GetValue(_skip));
        return new ServerImportVerb(_cluster.Open(parsed, cancelled), options with { Asks = Asks(parsed) }).Run();
    }

    private async Task<int> ImportFile(ParseResult parsed, CancellationToken cancelled)
    {
        BulkOptions.RefuseGiven(parsed, _server.All, "needs the redis:// URL of a server in place of the file");

        // A bulk import needs no cluster, and the one that it is for has usually been stopped.
        var context = parsed.GetValue(_intoBackup) is null ? _cluster.Open(parsed, cancelled) : null;
        var path = BulkOptions.FileOf(parsed.GetValue(_file)!);
        var bulk = _bulk.Read(parsed);
        var name = path == "-" ? "the standard input" : path;
        var reading = _reading.Read(parsed, bulk.Format);
        try
        {
            var definition = _definition.Read(parsed);
            var types = _definition.ReadTypes(parsed);
            // A read from a pipe cannot be canceled.
            await using var file = Directory.Exists(path)
                ? null
                : await Task.Run(() => ImportInput.Open(path, cancelled), cancelled).WaitAsync(cancelled);
            var namesTables = bulk.Tables.Count > 0 || definition is not null || types is not null;
            var hasKeys = file is not null && !namesTables && (reading.DescribesColumns || !TableInput.IsTableFile(file));
            await using var unpacked = hasKeys ? ImportInput.Unpack(file!, cancelled) : null;
            if (context is null)
            {
                if (!hasKeys) throw BulkOptions.Wrong("--into-backup takes keys. Import DynamoDB tables into a running cluster.");
                return await BulkImportOf(parsed, bulk, reading, cancelled).Run(unpacked ?? file!, name);
            }
            if (hasKeys) return await ImportKeys(context, unpacked ?? file!, name, bulk, OptionsOf(parsed, bulk, reading));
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

    private ImportOptions OptionsOf(ParseResult parsed, BulkOptions.Chosen bulk, InputOptions reading) =>
        new(reading, bulk.Filter)
        {
            Into = parsed.GetValue(_into) is { } into ? BulkOptions.BucketOf(into) : null,
            KeepsExisting = parsed.GetValue(_keep),
            TakesLatestSibling = parsed.GetValue(_latest),
            AllowsUnfinished = parsed.GetValue(_unfinished),
            SkipsRefused = parsed.GetValue(_skip),
        };

    private BulkImportVerb BulkImportOf(
        ParseResult parsed, BulkOptions.Chosen bulk, InputOptions reading, CancellationToken cancelled)
    {
        var options = OptionsOf(parsed, bulk, reading);
        var destination = parsed.GetValue(_intoBackup);
        if (!BackupFolder.IsDestination(destination)) throw BulkOptions.Wrong("--into-backup needs a folder or an s3:// URL.");
        if (options.KeepsExisting || bulk.Unfinished != ResumeMode.Refuse || bulk.Rate is not null)
            throw BulkOptions.Wrong("--keep-existing, --resume, --restart and --rate do not apply to --into-backup.");
        return new BulkImportVerb(destination!, options, cancelled)
        {
            WantsJson = _cluster.WantsJson(parsed),
            IsDryRun = parsed.GetValue(_dry),
            SkipsSpaceCheck = parsed.GetValue(_skipSpace),
        };
    }

    private async Task<int> ImportKeys(
        VerbContext context, FileStream file, string name, BulkOptions.Chosen bulk, ImportOptions options)
    {
        var clock = Stopwatch.StartNew();
        var parsed = context.Parsed;
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        Import? import = null;
        ImportPlan plan;
        try
        {
            var ring = await client.GetRingAsync();
            var account = await OwnAccount.ForData(context);
            var target = ImportTarget.Of(ring, client.MaxValueBytes) with
            {
                AccountName = account.Name,
                Rights = account.Rights,
                Clock = () => client.WallMilliseconds,
            };
            plan = new ImportPlan(file, options, target);
            ImportOutput.Check(plan, name, options.SkipsRefused, context.Cancelled);
            if (!parsed.GetValue(_skipSpace)) await new CapacityCheck(context).Run(plan.Loads());
            if (!parsed.GetValue(_dry))
            {
                if (Asks(parsed)) await ConfirmOverwrite(context, plan);
                using var folder = FolderOf(file, options, ring, plan);
                var start = folder.Load<ImportPosition>(bulk.Unfinished, $"an earlier import of {name}")
                    ?? ImportPosition.Beginning(plan.Now);
                if (bulk.Unfinished == ResumeMode.Resume)
                    HttpVerb.Remark($"resuming after {ProgressLine.Count(start.Done, "key")}");
                using var grace = new GracePeriod(context.Cancelled);
                var cluster = new ClusterWriter(
                    client, new RetryPolicy(bulk.Timeout, grace.Ended), start.Session, options.KeepsExisting,
                    isAdmin: account.Rights.Role == Role.Admin, grace.Ended) { Buckets = ring.Buckets };
                import = new Import(plan, ring, cluster, folder, start);
                using (var progress = new ProgressLine()) await import.Run(bulk.Rate, progress, context.Cancelled);

                // Without the progress, a resume after a failure here would write all keys again.
                var latest = await client.RequireRing(isFresh: true, grace.Ended);
                folder.Finish();
                CheckNotEmptied(plan, ring, latest);
            }
        }
        catch (Exception problem) when (import is not null && TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw new CliException(
                ExitCode.Unknown,
                $"the import is not finished. {reason} It has written {ProgressLine.Count(import.Place.Keys, "key")}, "
                + "and possibly more. Run the same command with --resume to continue.");
        }
        ImportOutput.Print(context.WantsJson, plan, import?.Place, clock.Elapsed, doubts: import?.Doubts);
        return import is null ? ExitCode.Done : ImportOutput.ExitCodeAfter(import.Doubts, "key");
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
}
