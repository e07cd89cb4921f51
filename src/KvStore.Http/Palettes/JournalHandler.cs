using Akka.Actor;
using KvStore.Http.Contracts.Journals;
using KvStore.Http.Journals;
using KvStore.Node.Actors;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace KvStore.Http.Palettes;

/// <summary>
/// Handles the palette <c>journal</c> for one console client. <c>tail</c> reads until the host stops this actor, and each of its
/// reads checks the account's rights again.
/// </summary>
internal sealed class JournalHandler : CommandHandlerActor
{
    /// <summary>The host disconnects a client that has much unread output.</summary>
    private const string PageRows = "50", PayloadBytes = "2048";

    private readonly PortFailures _failures = PortFailures.Get(Context.System);
    private readonly KeySpaces _spaces;

    public JournalHandler(KeySpaces spaces) : base(JournalPalette.Commands)
    {
        _spaces = spaces;
        Serve("list", views => views.List());
        Serve("ids", views => views.Ids());
        Serve("tags", views => views.Tags());
        Serve("events", views => views.Events());
        Serve("snapshots", views => views.Snapshots());
        Process("tail", (command, given) =>
        {
            var query = QueryOf(given.ArgumentValues);
            query["wait"] = "true";
            if (query["after"] is null) query["last"] ??= "0";
            Follow(command, query, Sender);
        });
        Receive<Followed>(read =>
        {
            read.Client.Tell(read.Page.Items.Select(LineOf).ToList());
            read.Query["after"] = $"{read.Page.Position}";
            read.Query["last"] = null;
            Follow(read.Command, read.Query, read.Client);
        });
        Receive<ErroredCommandResponse>(error => Sender.Tell(error));
    }

    private static Dictionary<string, string?> QueryOf(Func<string, IEnumerable<string>> given)
    {
        var query = JournalPalette.Arguments.ToDictionary(name => name, name => given(name).LastOrDefault());
        query["limit"] = PageRows;
        query["max_bytes"] = PayloadBytes;
        return query;
    }

    private static CommandResponse LineOf(ShownRecord shown)
    {
        string[] cells =
        [
            $"{shown.Offset}", $"{shown.Id} #{shown.Sequence}", shown.Time,
            shown.Tags is [] ? "" : $"[{string.Join(", ", shown.Tags)}]", shown.Manifest,
            (shown.Format == "base64" ? "base64:" : "") + shown.Payload + (shown.Cut ? $"... ({shown.Bytes} bytes)" : ""),
        ];
        return new CommandResponse(ResponseLines.OneLine(string.Join("  ", cells.Where(cell => cell.Length > 0))), final: false);
    }

    private static List<CommandResponse> LinesOf<TRow>(JournalPage<TRow> page)
    {
        var more = page.Next is null ? "" : $"more with -a {page.Next}";
        return page.Items is IReadOnlyList<ShownRecord> { Count: > 0 } records
            ? [.. records.Select(LineOf), new CommandResponse(more)]
            : ResponseLines.Of(Results.Json(new { found = page.Items }), last: more);
    }

    private ErroredCommandResponse ErrorOf(Exception problem)
    {
        var cause = problem.GetBaseException();
        if (cause is not (JournalException or AskTimeoutException)) _failures.Report(PortFailures.Console, problem);
        return new(ResponseLines.OneLine(cause.Message));
    }

    private void Serve<TRow>(string name, Func<JournalViews, Task<JournalPage<TRow>>> list) => Process(name, (command, given) =>
        Counted(list(ViewsFor(command, QueryOf(given.ArgumentValues)))).PipeTo(Sender, success: LinesOf, failure: ErrorOf));

    private void Follow(Command command, Dictionary<string, string?> query, IActorRef client) =>
        Counted(ViewsFor(command, query).Events())
            .PipeTo(Self, client, success: page => new Followed(command, query, client, page), failure: ErrorOf);

    private async Task<JournalPage<TRow>> Counted<TRow>(Task<JournalPage<TRow>> read)
    {
        var tally = _spaces.Gateway.Requests.ConsoleJournals;
        try
        {
            var page = await read;
            tally.Count(hasFailed: false);
            return page;
        }
        catch (Exception problem)
        {
            var isMistake = problem is JournalException { Problem.Code: not ("TRYAGAIN" or "BUSY" or "UNKNOWN") };
            tally.Count(hasFailed: !isMistake);
            throw;
        }
    }

    private JournalViews ViewsFor(Command command, Dictionary<string, string?> query) => new(
        new JournalSession(_spaces, ConsoleAccounts.LoginOf(command), CancellationToken.None),
        new JournalQuery(name => query.GetValueOrDefault(name)));

    private sealed record Followed(
        Command Command, Dictionary<string, string?> Query, IActorRef Client, JournalPage<ShownRecord> Page)
        : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression;
}
