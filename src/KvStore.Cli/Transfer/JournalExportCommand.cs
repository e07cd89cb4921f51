using System.CommandLine;
using System.Globalization;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Transfer.Journals;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer;

/// <summary>kv journal export: copies a journal into the tables of Akka.Persistence.Sql.</summary>
internal sealed class JournalExportCommand
{
    private readonly SqlJournalOptions _sql = new();
    private readonly Option<string[]> _offsets = new("--offset")
    {
        Description = "a projection's offset, as TAG=N or as N for all events. Prints its SQL offset. Can be repeated",
    };
    private readonly Option<bool> _replace = new("--replace") { Description = "delete all rows of the database's tables first" };
    private readonly Option<bool> _dates = new("--snapshot-dates")
    {
        Description = "write the times of snapshots to the files as dates, for SQL Server",
    };
    private readonly Option<bool> _withoutManifests = new("--without-adapter-manifests")
    {
        Description = "export events without the manifests of their event adapters, for which the tables have no column",
    };
    private readonly Option<bool> _yes = Confirmation.YesOption();

    public static Command Create()
    {
        var export = new JournalExportCommand();
        return HttpVerb.Create(
            "export", "Copy a journal into the tables of Akka.Persistence.Sql. Stop its application first.", export.Run,
            [.. export._sql.All, export._offsets, export._replace, export._dates, export._withoutManifests, export._yes]);
    }

    private static ProjectionOffset OffsetOf(string text)
    {
        var at = text.LastIndexOf('=');
        return at != 0
            && long.TryParse(text.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
                ? new ProjectionOffset(at < 0 ? null : text[..at], offset)
                : throw BulkOptions.Wrong($"--offset needs TAG=NUMBER or NUMBER, and has '{text}'.");
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var (folder, mapping) = _sql.Read(parsed, forFiles: [_dates], forPostgres: [_replace]);
        var offsets = Array.ConvertAll(parsed.GetValue(_offsets) ?? [], OffsetOf);
        if (offsets.Length > ExportOrder.MaxOffsets) throw BulkOptions.Wrong($"Give at most {ExportOrder.MaxOffsets} offsets.");
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        var journal = _sql.Journal(context, client);
        var replaces = parsed.GetValue(_replace);
        ExportReport report;
        try
        {
            using ISqlTarget target = folder is null
                ? new PostgresTarget(_sql.Database(context, mapping, isReadOnly: false), replaces)
                : new FileTarget(folder, mapping.Create(), parsed.GetValue(_dates));
            HttpVerb.Remark($"{(replaces ? "replacing all rows of" : "writing")} the tables {target.Schema.Names}");
            if (replaces && Confirmation.IsNeeded(parsed, _yes)) await Confirmation.Require(context.Cancelled);
            using var line = new ProgressLine();
            var progress = SqlJournalOptions.ProgressOn(line, context.Cancelled);
            var export = new JournalExport(journal, target, mapping.TagSeparator, progress)
            {
                DropsAdapterManifests = parsed.GetValue(_withoutManifests),
            };
            report = await export.Run(offsets);
        }
        catch (Exception problem) when (SqlJournalOptions.ReasonOf(problem) is { } reason)
        {
            throw new CliException(ExitCode.Failed, $"nothing was exported or changed. {reason}");
        }
        Print(context, report, offsets);
        return ExitCode.Done;
    }

    private static void Print(VerbContext context, ExportReport report, ProjectionOffset[] asked)
    {
        if (report.AdapterManifests > 0)
            HttpVerb.Remark(
                $"The tables have no column for the event adapter's manifest of {report.AdapterManifests:N0} events. "
                + "The SQL plugin passes the serializer's manifest to adapters.");
        var offsets = asked.Zip(report.Offsets, (one, sql) => new { tag = one.Tag, offset = one.Offset, sql_offset = sql });
        if (context.WantsJson)
        {
            Json.Write(new
            {
                schema = 1, outcome = "done", events = report.Events, snapshots = report.Snapshots,
                last_ordering = report.LastOrdering, offsets,
            });
            return;
        }
        Console.WriteLine(
            $"exported: {ProgressLine.Count(report.Events, "event")} and {ProgressLine.Count(report.Snapshots, "snapshot")}");
        foreach (var one in offsets)
            Console.WriteLine($"offset {one.offset} of {one.tag ?? "all events"} is SQL offset {one.sql_offset}");
        Console.WriteLine($"A projection that has processed all its events continues from SQL offset {report.LastOrdering}.");
    }
}
