using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>kv audit: merges the newest entries of every member's audit log by time, and prints them oldest first.</summary>
internal sealed class AuditCommand
{
    private const int MaxEntries = 10_000;

    private readonly Option<int> _limit = new("--limit")
    {
        Description = $"how many of the newest entries to show, at most {MaxEntries}",
        DefaultValueFactory = _ => 100,
    };

    private readonly Option<string?> _since = new("--since")
    {
        Description = "only entries from this time on: 2026-01-31T12:00:00Z, or an age such as 30m, 12h or 7d",
    };

    private readonly Option<string?> _until = new("--until") { Description = "only entries before this time" };
    private readonly Option<string?> _account = new("--account") { Description = "only the requests of this account" };
    private readonly Option<string?> _action = new("--action") { Description = "only actions that begin so, such as login" };
    private readonly Option<string?> _outcome = new("--outcome") { Description = "only entries with this outcome" };

    public static Command Create()
    {
        var self = new AuditCommand();
        self._outcome.AcceptOnlyFromAmong("done", "refused", "denied", "unknown", "failed");
        return HttpVerb.Create(
            "audit", "Show the administrative changes and failed logins of all nodes.", self.Run,
            self._limit, self._since, self._until, self._account, self._action, self._outcome);
    }

    /// <summary>Parses a time, which is in UTC unless it has an offset, or an age. Returns null if the text is neither.</summary>
    internal static DateTimeOffset? TimeOf(string text, DateTimeOffset now)
    {
        var unit = text.LastOrDefault() switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, _ => 0L };
        if (unit > 0 && int.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            return now.AddSeconds(-Math.Min(count * unit, now.ToUnixTimeSeconds()));
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
    }

    /// <summary>Takes each node's entries newest first, and returns the newest of all, oldest first.</summary>
    internal static List<(string Node, AuditResponse.Entry Entry)> Merge(
        IEnumerable<(string Node, AuditResponse Answer)> logs, int limit) =>
    [
        .. logs.SelectMany(log => log.Answer.Entries.Reverse().Select(entry => (log.Node, Entry: entry)))
            .OrderBy(line => line.Entry.Time, StringComparer.Ordinal).TakeLast(limit),
    ];

    private static async Task<(string Node, AuditResponse? Answer, string Problem)> Ask(
        VerbContext context, NodeTarget node, string path)
    {
        if (!node.HasPlace) return (node.Id!, null, "its HTTP address is not known.");
        using var endpoint = context.Cluster.ClientOf(node);
        try
        {
            return (node.Id!, await endpoint.Get<AuditResponse>(path, context.Cancelled), "");
        }
        catch (CliException problem)
        {
            return (node.Id!, null, problem.Message);
        }
    }

    private static JsonObject WithNode(AuditResponse.Entry entry, string node)
    {
        var shown = JsonObject.Create(Json.AsInApi(entry))!;
        shown.Add(ApiJson.NameOf(nameof(AuditResponse.NodeId)), node);
        return shown;
    }

    private async Task<int> Run(VerbContext context)
    {
        var path = PathOf(context.Parsed);
        var cluster = context.Cluster;
        var nodes = await cluster.Members.FindAll(context.Cancelled);

        // A refusal by the first node is the command's failure, because every node would repeat it.
        using var first = cluster.ClientOf(nodes[0]);
        var entriesOfFirst = await first.Get<AuditResponse>(path, context.Cancelled);
        var own = (Node: nodes[0].Id!, Answer: (AuditResponse?)entriesOfFirst, Problem: "");
        var others = await Task.WhenAll(nodes.Skip(1).Select(node => Ask(context, node, path)));
        var missing = others.Where(log => log.Answer is null).ToList();
        var entries = Merge(
            others.Prepend(own).Where(log => log.Answer is not null).Select(log => (log.Node, log.Answer!)),
            context.Parsed.GetValue(_limit));
        if (context.WantsJson)
        {
            var shown = entries.Select(line => WithNode(line.Entry, line.Node));
            Json.Write(
                new { schema = 1, whole = missing.Count == 0, missing = missing.Select(log => log.Node), entries = shown });
        }
        else
        {
            var table = new TextTable("time", "node", "account", "address", "port", "action", "detail", "outcome");
            foreach (var (node, entry) in entries)
                table.AddValues(
                    entry.Time, cluster.NameOf(node), entry.Account, entry.Address, entry.Port, entry.Action, entry.Detail,
                    entry.Outcome);
            table.Write(Console.Out);
        }
        foreach (var log in missing)
            HttpVerb.Remark($"the entries of node {cluster.NameOf(log.Node)} are missing: {log.Problem}");
        return missing.Count == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    private string PathOf(ParseResult parsed)
    {
        if (parsed.GetValue(_limit) is < 1 or > MaxEntries)
            throw new CliException(ExitCode.Usage, $"--limit must be 1 to {MaxEntries}; nothing was done.");
        (string Name, string? Value)[] parameters =
        [
            ("limit", $"{parsed.GetValue(_limit)}"), ("since", Time(_since)), ("until", Time(_until)),
            ("account", parsed.GetValue(_account)), ("action", parsed.GetValue(_action)), ("outcome", parsed.GetValue(_outcome)),
        ];
        return "/v1/audit?" + string.Join(
            '&', parameters.Where(one => one.Value is not null).Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}"));

        string? Time(Option<string?> option) => parsed.GetValue(option) is not { } text ? null
            : TimeOf(text, DateTimeOffset.UtcNow)?.ToString("O", CultureInfo.InvariantCulture) ?? throw new CliException(
                ExitCode.Usage,
                $"{option.Name} must be a time or an age, such as 2026-01-31T12:00:00Z or 12h; nothing was done.");
    }
}
