using System.CommandLine;
using System.Text;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Transfer;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Http.Contracts.Journals;

namespace KvStore.Cli.Journals;

/// <summary>kv journal: shows and purges the contents of event journals, through the HTTP API.</summary>
internal sealed class JournalCommands
{
    private const int PageRows = 1000;

    private static readonly TimeSpan RetriesFor = TimeSpan.FromSeconds(30);

    private readonly Option<string> _bucket = BucketOption();
    private readonly Argument<string> _id = new("id") { Description = "the persistence id" };
    private readonly Argument<string> _tag = new("tag") { Description = "the tag" };
    private readonly Option<string?> _prefix = new("--prefix") { Description = "only ids that begin with this text" };
    private readonly Option<long?> _after = new("--after") { Description = "begin after this offset or sequence number" };
    private readonly Option<int?> _last = new("--last") { Description = "begin with this many of the newest events" };
    private readonly Option<long?> _count = new("--count") { Description = "stop after this many rows" };
    private readonly Option<bool> _follow = new("--follow") { Description = "print new events until interrupted" };
    private readonly Option<bool> _yes = Confirmation.YesOption();

    public static Command Create() => new JournalCommands().Build();

    public static Option<string> BucketOption() =>
        new("--bucket") { Description = "the journal's bucket", DefaultValueFactory = _ => "journal" };

    private static string Named(VerbContext context, Argument<string> argument) =>
        context.Parsed.GetRequiredValue(argument) is var name
        && Encoding.UTF8.GetByteCount(name) is > 0 and <= JournalKeys.MaxNameBytes
            ? $"{argument.Name}={Uri.EscapeDataString(name)}"
            : throw BulkOptions.Wrong($"The {argument.Name} must have 1 to {JournalKeys.MaxNameBytes} bytes.");

    private static async Task<JournalPage<TRow>> Read<TRow>(FailoverClient nodes, string path, CancellationToken cancelled)
    {
        try
        {
            return await nodes.Insist(node => node.Send<JournalPage<TRow>>(HttpMethod.Get, path, cancelled), cancelled);
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.Unknown)
        {
            throw new CliException(ExitCode.Failed, $"the list is incomplete. {problem.Message}");
        }
    }

    private Command Build()
    {
        Symbol[] range = [_after, _last, _count, _follow, _bucket];
        return new Command("journal", "Show, purge, import and export the events of Akka.Persistence.")
        {
            HttpVerb.Create(
                "list", "List the event journals.", context => Print(context, "/v1/journals?", JournalColumns.Journals)),
            HttpVerb.Create(
                "ids", "List the persistence ids.",
                context => Print(
                    context, $"{PathOf(context)}/ids?prefix={Uri.EscapeDataString(context.Parsed.GetValue(_prefix) ?? "")}",
                    JournalColumns.Ids),
                _prefix, _count, _bucket),
            HttpVerb.Create(
                "tags", "List the tags with their last offsets.",
                context => Print(context, $"{PathOf(context)}/tags?", JournalColumns.Tags), _count, _bucket),
            HttpVerb.Create(
                "events", "Print the events of a persistence id.",
                context => Print(context, $"{PathOf(context)}/events?{Named(context, _id)}", JournalColumns.Events),
                [_id, .. range]),
            HttpVerb.Create(
                "tag", "Print the events that have a tag.",
                context => Print(context, $"{PathOf(context)}/events?{Named(context, _tag)}", JournalColumns.IndexedEvents),
                [_tag, .. range]),
            HttpVerb.Create(
                "all", "Print the events of all persistence ids.",
                context => Print(context, $"{PathOf(context)}/events?", JournalColumns.IndexedEvents), range),
            HttpVerb.Create(
                "snapshots", "Print the snapshots of a persistence id.",
                context => Print(context, $"{PathOf(context)}/snapshots?{Named(context, _id)}", JournalColumns.Snapshots),
                _id, _after, _count, _bucket),
            HttpVerb.Create("purge", "Erase a persistence id with its events, snapshots and tags.", Purge, _id, _yes, _bucket),
            JournalImportCommand.Create(),
            JournalExportCommand.Create(),
        };
    }

    private string PathOf(VerbContext context) =>
        BucketName.TryCreate(context.Parsed.GetRequiredValue(_bucket), out var bucket, out var wrong)
            ? $"/v1/journals/{bucket}"
            : throw BulkOptions.Wrong(wrong);

    /// <summary>Unless it follows, a list of events ends with the page that reaches what was its end at the start.</summary>
    private async Task<int> Print<TRow>(VerbContext context, string path, OutputColumn<TRow>[] columns)
    {
        var parsed = context.Parsed;
        var cancelled = context.Cancelled;
        var after = parsed.GetValue(_after);
        var last = parsed.GetValue(_last);
        var left = parsed.GetValue(_count) ?? long.MaxValue;
        if (left < 1 || after < 0 || last < 0 || (after is not null && last is not null))
            throw BulkOptions.Wrong("--count must be at least 1. --after and --last exclude each other, and are at least 0.");
        var follows = parsed.GetValue(_follow);
        var start = $"after={after}&last={last}";
        var end = default(long?);
        var printer = new JournalPrinter<TRow>(columns, context.WantsJson);
        using var nodes = await FailoverClient.Open(context.Cluster, RetriesFor, cancelled);
        try
        {
            for (var isLast = false; !isLast && !(follows && OutputReader.IsGone);)
            {
                var page = await Read<TRow>(nodes, $"{path}&{start}&limit={Math.Min(left, PageRows)}&wait={follows}", cancelled);
                var rows = page.Items;
                if (end is null && page.End is { } highest && highest < (after ?? 1))
                    HttpVerb.Remark($"These events end at {highest} so far. Check the name, --bucket and --after.");
                left -= rows.Count;
                end ??= page.End;
                var isAtEnd = page.Next is null || page.Position >= end;
                isLast = left <= 0 || (isAtEnd && !follows);
                printer.Write(rows, isLast);
                if (!follows) OutputReader.Require();
                start = follows ? $"after={page.Position}" : $"after={page.Next}";
            }
        }
        catch (OperationCanceledException) when (follows && cancelled.IsCancellationRequested)
        {
            // An interrupt is the usual way to stop following.
        }
        return ExitCode.Done;
    }

    private async Task<int> Purge(VerbContext context)
    {
        var path = $"{PathOf(context)}/purge?{Named(context, _id)}";
        var cancelled = context.Cancelled;
        var id = TerminalEscaping.Cell(Encoding.UTF8.GetBytes(context.Parsed.GetRequiredValue(_id)));
        using var nodes = await FailoverClient.Open(context.Cluster, RetriesFor, cancelled);
        if (Confirmation.IsNeeded(context.Parsed, _yes))
        {
            HttpVerb.Remark($"This erases all events and snapshots of {id} in bucket '{context.Parsed.GetValue(_bucket)}'.");
            await Confirmation.Require(cancelled);
        }
        var (found, trimmed) = await PurgeAll(nodes, path, cancelled);
        var outcome = trimmed ? "done" : "unknown";
        if (context.WantsJson) Json.Write(new { schema = 1, outcome, found, logs_trimmed = trimmed });
        if (!trimmed)
        {
            HttpVerb.Remark(
                $"the events and snapshots of {id} are erased, but the logs keep the id for a node that is behind. "
                + "Purge it again a minute after all nodes are up.");
            return ExitCode.Unknown;
        }
        if (!context.WantsJson) Console.WriteLine(found ? $"purged {id}" : $"nothing is stored for {id}");
        if (found) HttpVerb.Remark($"It stays in the files until {Installation.Kv} compact, and in existing backups.");
        return ExitCode.Done;
    }

    private static async Task<(bool Found, bool Trimmed)> PurgeAll(FailoverClient nodes, string path, CancellationToken cancelled)
    {
        var found = false;
        var sent = 0;
        try
        {
            while (true)
            {
                var answer = await nodes.Insist(Send, cancelled);
                found |= answer.Found;
                if (answer.Complete) return (found, answer.LogsTrimmed);
            }
        }
        catch (Exception problem) when (problem is OperationCanceledException || (problem is CliException && sent > 1))
        {
            throw new CliException(
                ExitCode.Unknown, $"the purge may be unfinished, so run it again. Its last request: {problem.Message}");
        }

        Task<PurgeResponse> Send(NodeHttpClient node)
        {
            sent++;
            return node.Send<PurgeResponse>(HttpMethod.Post, path, cancelled);
        }
    }
}
