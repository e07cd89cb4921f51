using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Commands;
using KvStore.Cli.Keys;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>kv export: the keys of a running cluster, as JSON lines, CSV or an RDB file, or to a server; or its tables.</summary>
internal sealed class ExportCommand
{
    private readonly Argument<string> _file = new("file")
    {
        Description = "the output file, - for stdout, or the redis:// URL of a server",
        DefaultValueFactory = _ => "-",
    };
    private readonly BulkOptions _bulk = new("csv or rdb for a file with that extension, else jsonl");
    private readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "replace the file if it exists, once the export is complete; or the keys that a server has",
    };
    private readonly Option<bool> _plain = new("--plain")
    {
        Description = "CSV for programs, without apostrophes. Not safe to open in a spreadsheet. For a table: only its items",
    };
    private readonly Option<bool> _latest = new("--latest-sibling")
    {
        Description = "in an RDB file, write only the latest value of a key with siblings",
    };
    private readonly Option<bool> _allTables = new("--all-tables") { Description = "all DynamoDB tables instead of keys" };
    private readonly ServerTransferOptions _server = new("export");
    private readonly FeedStartOption _from = new("now: the server has all keys already, so send only later changes");
    private readonly Option<string?> _into = new("--into")
    {
        Description = "the bucket that stands for the server's database, as it was given to kv import",
    };
    private readonly Option<bool> _skip = new("--skip-refused") { Description = "report and skip keys that the server refuses" };

    private Option[] OfServers => [.. _server.All, _from.Option, _into, _skip];

    public static Command Create()
    {
        var export = new ExportCommand();
        return HttpVerb.Create(
            "export", "Write keys to JSON lines, CSV, an RDB file or a Redis server, or DynamoDB tables to JSON lines.",
            export.Run,
            [
                export._file, .. export._bulk.All, export._allTables, export._overwrite, export._plain, export._latest,
                .. export.OfServers,
            ]);
    }

    private Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var path = BulkOptions.FileOf(parsed.GetValue(_file)!);
        var bulk = _bulk.Read(parsed);
        if (RedisAddress.IsUrl(path)) return ExportToServer(context, path, bulk);
        BulkOptions.RefuseGiven(parsed, OfServers, "needs the redis:// URL of a server in place of the file");
        var isPlain = parsed.GetValue(_plain);
        if (path == "-" && (context.WantsJson || bulk.Unfinished == ResumeMode.Resume))
            throw BulkOptions.Wrong("--json and --resume need a file to export to.");
        if (parsed.GetValue(_latest) && (bulk.Format ?? FormatOf(path)) != RowFormat.Rdb)
            throw BulkOptions.Wrong("--latest-sibling applies only to an RDB file. The other formats hold all siblings.");
        return (bulk.Tables.Count > 0, parsed.GetValue(_allTables)) switch
        {
            (false, false) => ExportKeys(context, path, bulk, isPlain),
            (true, true) => throw BulkOptions.Wrong("--table and --all-tables cannot be used together."),
            _ => new TableExportVerb(context, path, bulk, isPlain, parsed.GetValue(_overwrite)).Run(),
        };
    }

    private Task<int> ExportToServer(VerbContext context, string url, BulkOptions.Chosen bulk)
    {
        var parsed = context.Parsed;
        BulkOptions.RefuseGiven(parsed, [_allTables, _plain, _latest], "does not apply to a server");
        var options = _server.Read(parsed, url, bulk, parsed.GetValue(_into), parsed.GetValue(_skip));
        var from = _from.Read(parsed);
        if (from == FeedStart.Now && options.Mode == ServerTransferMode.Once)
            throw BulkOptions.Wrong("--from now needs --follow.");
        if (options.Mode == ServerTransferMode.Finish)
            BulkOptions.RefuseGiven(parsed, [_overwrite, _from.Option], "cannot be used with --finish");
        return new ServerExportVerb(context, options, from, parsed.GetValue(_overwrite)).Run();
    }

    private async Task<int> ExportKeys(VerbContext context, string path, BulkOptions.Chosen bulk, bool isPlain)
    {
        var clock = Stopwatch.StartNew();
        var parsed = context.Parsed;
        var isStream = path == "-";
        var format = bulk.Format ?? FormatOf(path);
        if (isStream && format == RowFormat.Rdb && !Console.IsOutputRedirected)
            throw BulkOptions.Wrong("An RDB file is binary. Name a file, or redirect the output.");
        using var rdb = format == RowFormat.Rdb ? new RdbRowWriter { RefusesSiblings = !parsed.GetValue(_latest) } : null;
        var writer = (IRowWriter?)rdb ?? new RowWriter(format, isPlain, isStream);
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        ExportPosition end;
        List<BucketDefinition> leftOut = [];
        bool lacksOtherData;
        try
        {
            var ring = await client.GetRingAsync();
            var account = await OwnAccount.ForData(context);
            var buckets = Chosen(ring.Buckets, bulk.Filter, account);
            if (rdb is not null)
            {
                var databases = AsDatabases(buckets, areNamed: bulk.Filter.Buckets.Count > 0);
                leftOut = await WithKeys(context, [.. buckets.Except(databases)]);
                buckets = databases;
            }
            var job = WorkFolder.Fingerprint(
                new
                {
                    cluster = $"{ring.Cluster}",
                    buckets = buckets.Select(bucket => $"{bucket.Name} {bucket.CreatedAt}"),
                    bulk.Filter,
                    format,
                    isPlain,
                });
            // An export that was resumed with other patterns would lack keys.
            if (account.Rights.Keys is { IsAll: false, Patterns: var patterns })
                job = WorkFolder.Fingerprint(new { job, patterns = patterns.AddRange(StoredRules.Of(account.Rights)) });
            var cluster = new ClusterReader(client, new RetryPolicy(bulk.Timeout, context.Cancelled), context.Cancelled);
            var lacksLibraries = await ExportedLibraries.AddOrWarn(rdb, cluster, ring, account, bulk.Filter);
            using IExportOutput output = isStream
                ? new ExportStream(Console.OpenStandardOutput(), writer)
                : new ExportFile(path, job, writer, bulk.Unfinished, parsed.GetValue(_overwrite));
            if (bulk.Unfinished == ResumeMode.Resume)
                HttpVerb.Remark($"resuming after {ProgressLine.Count(output.Start.Keys, "key")}");
            using var progress = new ProgressLine();
            var hasJournals = account.Rights.Keys.IsAll && await WarnOfJournals(cluster, buckets);
            var coversTables = bulk.Filter.Buckets.Count == 0 && ring.Buckets.Find(TableBucket.Name) is not null;
            var hasTables = coversTables && await TableExportVerb.WarnOfTables(context);
            // With --match, the user has asked only for keys.
            lacksOtherData = (hasJournals || hasTables || lacksLibraries) && bulk.Filter.Patterns.Count == 0;
            var empty = buckets.Exists(ring.Buckets.Implicit.Contains) ? await BucketContents.EmptyDatabases(context) : [];
            var export = new Export(cluster, buckets, output, progress)
            {
                PassedOver = empty,
                HasPages = bucket => HasPages(bucket, account),
                OnLeftOut = message => HttpVerb.Remark($"warning: {message}"),
            };
            end = await export.Run(bulk.Filter, bulk.Rate, context.Cancelled);
            end = end with { Bucket = buckets.Count(bucket => !empty.Contains(bucket.Name)) };
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw new CliException(ExitCode.Failed, $"the export is not finished. {reason} " + (isStream
                ? "The output is incomplete. Export again."
                : $"{path} was not written. Run the same command with --resume to continue."));
        }
        if (rdb is { KeysWithSiblings: > 0 })
        {
            var keys = ProgressLine.Count(rdb.KeysWithSiblings, "key");
            HttpVerb.Remark($"warning: only the latest value was written for {keys} with siblings.");
        }
        if (rdb is not null && end.IdempotentStreams > 0)
        {
            HttpVerb.Remark(
                $"warning: the file lacks the IDMP records of {ProgressLine.Count(end.IdempotentStreams, "stream")}, so an XADD "
                + "that is repeated after an import adds a second entry. JSON Lines and CSV keep them.");
            lacksOtherData |= bulk.Filter.Patterns.Count == 0;
        }
        if (writer is RowWriter { HasLongCell: true })
            HttpVerb.Remark(
                $"Some values have more than {SpreadsheetText.MaxCell:N0} characters. "
                + "Excel truncates them: do not import what it saves.");
        var isComplete = leftOut.Count == 0 && end.LeftOut == 0 && !lacksOtherData;
        Report(context, path, end, isComplete, Math.Round(clock.Elapsed.TotalSeconds, 1));
        foreach (var bucket in leftOut)
            HttpVerb.Remark(
                $"bucket {bucket.Name} is no Redis database, and is left out. Export it to a file of its own with "
                + $"--bucket {bucket.Name}, and name the databases with --bucket too.");
        if (lacksOtherData)
            HttpVerb.Remark(
                "the export has all keys, but not the tables, journals, libraries or records that are named above. "
                + "If you need only the keys, add --match '*'.");
        if (end.LeftOut > 0)
            HttpVerb.Remark(
                $"the export lacks {ProgressLine.Count(end.LeftOut, "key")} that kept changing, as the warnings say. "
                + "Stop their writers and export them with --match, or use kv backup.");
        return isComplete ? ExitCode.Done : ExitCode.Unknown;
    }

    /// <summary>A bucket that cannot be counted may have keys.</summary>
    private static async Task<List<BucketDefinition>> WithKeys(VerbContext context, List<BucketDefinition> buckets)
    {
        if (buckets.Count == 0) return buckets;
        var contents = await BucketContents.OfAll(context);
        return buckets.FindAll(bucket => contents.GetValueOrDefault(bucket.Name.Value)?.Keys != 0);
    }

    private static bool HasPages(BucketDefinition bucket, OwnAccount account) =>
        !bucket.IsStrong && account.Refusal(Access.ToWholeBucket(Role.Read, bucket.Name).As("GET")) is null
        && account.Refusal(Access.ToWholeBucket(Role.Read, bucket.Name).As("DUMP")) is null;

    /// <summary>Warns of the journals that an export leaves out, and returns whether there are any.</summary>
    private static async Task<bool> WarnOfJournals(ClusterReader cluster, List<BucketDefinition> buckets)
    {
        var hasJournals = false;
        foreach (var bucket in buckets)
        {
            if (!await cluster.HasJournal(bucket)) continue;
            HttpVerb.Remark(
                $"warning: bucket {bucket.Name} has an event journal, which an export does not include. Use kv backup for it.");
            hasJournals = true;
        }
        return hasJournals;
    }

    /// <summary>An RDB file has databases instead of buckets. Another bucket becomes database 0 if it is named.</summary>
    private static List<BucketDefinition> AsDatabases(List<BucketDefinition> buckets, bool areNamed)
    {
        if (!areNamed) return buckets.FindAll(bucket => FileRow.DatabaseOf(bucket.Name) is not null);
        return buckets.FindAll(bucket => (FileRow.DatabaseOf(bucket.Name) ?? 0) == 0) is [var first, var second, ..]
            ? throw BulkOptions.Wrong(
                $"The buckets {first.Name} and {second.Name} would both become database 0. Export them to separate files.")
            : buckets;
    }

    private static RowFormat FormatOf(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".csv" => RowFormat.Csv,
        ".rdb" => RowFormat.Rdb,
        ".tsv" or ".xls" or ".xlsx" or ".ods" or ".gz" or ".zip" =>
            throw BulkOptions.Wrong($"An export cannot be written in the format of {path}. Name it *.jsonl, *.csv or *.rdb."),
        _ => RowFormat.Jsonl,
    };

    private static List<BucketDefinition> Chosen(BucketCatalogue catalogue, KeySelection filter, OwnAccount account)
    {
        if (filter.Buckets.Contains(TableBucket.Name.Value))
            throw BulkOptions.Wrong("DynamoDB tables are exported with --table or --all-tables.");
        foreach (var name in filter.Buckets)
        {
            if (account.Refusal(Access.InBucket(Role.Read, BucketName.Create(name))) is { } refusal)
                throw new CliException(ExitCode.Failed, refusal);
        }
        if (!account.Rights.Keys.IsAll || (filter.Buckets.Count == 0 && !account.Rights.Buckets.IsAll))
            HttpVerb.Remark($"warning: the export has only the keys that account {account.Name} may read.");
        var buckets = catalogue.Definitions.Concat(catalogue.Implicit)
            .Where(bucket => !bucket.Name.IsReserved && filter.Takes(bucket.Name) && account.MayRead(bucket.Name)).ToList();
        return filter.Buckets.Except(buckets.Select(bucket => bucket.Name.Value)).FirstOrDefault() is { } missing
            ? throw new CliException(
                ExitCode.Failed, $"there is no bucket '{missing}' to export; nothing was done. kv bucket list shows all buckets.")
            : buckets;
    }

    private static void Report(VerbContext context, string path, ExportPosition end, bool isComplete, double seconds)
    {
        var what = $"exported: {ProgressLine.Count(end.Keys, "key")} with {ProgressLine.Count(end.Rows, "value")} "
            + $"from {ProgressLine.Count(end.Bucket, "bucket")} in {seconds:0.0} s";
        if (path == "-")
        {
            HttpVerb.Remark(what);
            return;
        }
        var bytes = new FileInfo(path).Length;
        if (!context.WantsJson) Console.WriteLine($"{what}; {path} has {ProgressLine.Count(bytes, "byte")}");
        else
            Json.Write(new
            {
                schema = 1,
                outcome = Json.OutcomeOf(isComplete),
                file = path,
                keys = end.Keys,
                values = end.Rows,
                buckets = end.Bucket,
                bytes,
                seconds,
            });
    }
}
