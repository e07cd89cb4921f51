using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Capacity;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Journals;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Journals;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer;

/// <summary>kv journal import: copies the tables of Akka.Persistence.Sql into a new journal.</summary>
internal sealed class JournalImportCommand
{
    private readonly SqlJournalOptions _sql = new();
    private readonly Option<bool> _finish = new("--finish")
    {
        Description = "open the journal to applications afterwards. Stop the one that uses SQL first",
    };
    private readonly Option<int?> _slices = new("--slices")
    {
        Description = $"the slices of the new journal (default: {JournalImport.DefaultSlices})",
    };
    private readonly Option<bool> _noAll = new("--no-all-events") { Description = "create no index of all events" };
    private readonly Option<bool> _base64 = new("--base64") { Description = "the files have bytes in Base64, not hexadecimal" };
    private readonly Option<string?> _encoding = new("--encoding") { Description = "the files' encoding (default: UTF-8)" };
    private readonly Option<string?> _cells = new("--cells")
    {
        Description = "how the files write special characters: quoted, escaped or plain (default: detected)",
    };
    private readonly Option<bool> _similar = new("--allow-similar-names")
    {
        Description = "ids and tags that differ only in case, accents or trailing spaces are different ones",
    };
    private readonly Option<bool> _skipSpace = CapacityCheck.SkipOption();

    private Option[] FileOptions => [_base64, _encoding, _cells, _similar];

    public static Command Create()
    {
        var import = new JournalImportCommand();
        return HttpVerb.Create(
            "import", "Copy a journal from the tables of Akka.Persistence.Sql. Repeat it to resume, or to catch up.", import.Run,
            [.. import._sql.All, import._finish, import._slices, import._noAll, .. import.FileOptions, import._skipSpace]);
    }

    private async Task<int> Run(VerbContext context)
    {
        var clock = Stopwatch.StartNew();
        var parsed = context.Parsed;
        var (folder, mapping) = _sql.Read(parsed, forFiles: FileOptions, forPostgres: []);
        if (parsed.GetValue(_slices) is { } slices && !JournalLayout.IsSliceCount(slices))
            throw BulkOptions.Wrong($"--slices must be a power of two up to {JournalLayout.Shards}.");
        if (parsed.GetValue(_encoding) is { } encoding && TextEncodings.Named(encoding) is null)
            throw BulkOptions.Wrong($"There is no encoding '{encoding}'.");
        if (folder is not null && !Directory.Exists(folder)) throw BulkOptions.Wrong($"{folder} is not a folder.");
        var cells = CellsOf(parsed.GetValue(_cells));
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        JournalImport? import = null;
        ImportReport report;
        try
        {
            using var line = new ProgressLine();
            var journal = _sql.Journal(context, client);
            var progress = SqlJournalOptions.ProgressOn(line, context.Cancelled);
            using ISqlSource source = folder is null
                ? new PostgresSource(_sql.Database(context, mapping, isReadOnly: true))
                : new FileSource(folder, mapping, parsed.GetValue(_encoding))
                {
                    Cells = cells,
                    AllowsSimilarNames = parsed.GetValue(_similar),
                };
            HttpVerb.Remark($"reading the tables {source.Schema.Names}");
            if (source is FileSource files)
            {
                files.Load(parsed.GetValue(_base64), progress);
                Check(context, files);
            }
            if (!parsed.GetValue(_skipSpace))
            {
                var bucket = (await client.GetRingAsync()).Buckets.Find(journal.Bucket);
                await new CapacityCheck(context).Run([new BucketLoad(journal.Bucket, bucket, source.Measure())]);
            }
            import = new JournalImport(source, journal, progress)
            {
                Slices = parsed.GetValue(_slices),
                OmitsAllEvents = parsed.GetValue(_noAll),
            };
            report = await import.Run(parsed.GetValue(_finish));
        }
        catch (Exception problem) when (SqlJournalOptions.ReasonOf(problem) is { } reason)
        {
            throw import is { HasWritten: true }
                ? new CliException(
                    ExitCode.Unknown, $"the import has stopped. {reason} What it has copied is kept. Run it again to continue.")
                : new CliException(ExitCode.Failed, $"nothing was imported. {reason}");
        }
        Print(context, report, parsed.GetValue(_finish), Math.Round(clock.Elapsed.TotalSeconds, 1));
        return ExitCode.Done;
    }

    private static CellSyntax? CellsOf(string? name) => name switch
    {
        null => null,
        "quoted" => CellSyntax.Quoted,
        "escaped" => CellSyntax.Escaped,
        "plain" => CellSyntax.Plain,
        _ => throw BulkOptions.Wrong("--cells must be quoted, escaped or plain."),
    };

    /// <summary>Unlike a database, files show in advance whether they can finish the import.</summary>
    private void Check(VerbContext context, FileSource files)
    {
        foreach (var note in files.Notes) HttpVerb.Remark(note);
        if (context.Parsed.GetValue(_finish) && files.WhyNotFinal() is { } reason) throw new TransferAbortedException(reason);
    }

    private static void Print(VerbContext context, ImportReport report, bool finished, double seconds)
    {
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1, outcome = "done", finished, ids = report.Ids, events = report.Events, snapshots = report.Snapshots,
                last_ordering = report.LastOrdering, added_events = report.AddedEvents, deleted_events = report.DeletedEvents,
                added_snapshots = report.AddedSnapshots, seconds,
            });
            return;
        }
        Console.WriteLine(
            $"imported: {Counts(report.AddedEvents, report.AddedSnapshots)} in {seconds:0.0} s"
            + (report.DeletedEvents > 0 ? $"; deleted {ProgressLine.Count(report.DeletedEvents, "event")}" : ""));
        Console.WriteLine($"the journal has {Counts(report.Events, report.Snapshots)}, up to ordering {report.LastOrdering}");
        Console.WriteLine(finished
            ? "Applications can use it now. Projections continue from their SQL offsets."
            : "Applications cannot use it yet. Stop the one that uses SQL, and run this again with --finish.");

        static string Counts(long events, long snapshots) =>
            $"{ProgressLine.Count(events, "event")} and {ProgressLine.Count(snapshots, "snapshot")}";
    }
}
