using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using Spectre.Console;

namespace KvStore.Cli.Membership;

/// <summary>
/// kv transfers: shows the partitions being transferred. With --watch, shows progress until all transfers finish, as a progress
/// bar on a terminal.
/// </summary>
internal static class TransfersCommand
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>A log gets a line for new bytes alone only every ten seconds.</summary>
    private const int LooksPerLine = 20;

    public static Command Create()
    {
        var watch = new Option<bool>("--watch") { Description = "show progress until everything has moved" };
        const string description = "Show which partitions are moving, and between which nodes.";
        return HttpVerb.CreateForEachNode("transfers", description, async context =>
        {
            if (!context.Parsed.GetValue(watch)) return await Show(context);
            var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
            using (endpoint) return await Watch(context, endpoint);
        }, watch);
    }

    /// <summary>Shows progress until the ring change is complete.</summary>
    public static async Task<int> Watch(VerbContext context, NodeHttpClient endpoint)
    {
        if (Console.IsErrorRedirected || context.WantsJson) await WatchPlain(context, endpoint);
        else await WatchBar(context, endpoint);
        var ring = await endpoint.Get("/v1/ring", context.Cancelled);
        if (context.WantsJson) Json.Write(new { schema = 1, epoch = ring.Text("epoch"), changing = false });
        else Console.WriteLine($"the ring is {ring.Text("epoch")}, and at rest");
        return ExitCode.Done;
    }

    /// <summary>Returns advice on how to finish a blocked ring change, or null if it is not blocked.</summary>
    public static string? AdviceOf(JsonElement ring) => ring.TryGetProperty("advice", out var advice) ? advice.GetString() : null;

    private static async Task<int> Show(VerbContext context)
    {
        var answers = await context.Cluster.AskAll(HttpMethod.Get, TransferPoll.Path, context.Cancelled);
        if (context.WantsJson) return HttpVerb.WriteJson(context, answers);
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        var summary = TransferSummary.Of([.. answers.Select(answer => answer.Answer).OfType<JsonElement>()]);
        using (endpoint) HttpVerb.Remark(Words(await endpoint.Get("/v1/ring", context.Cancelled), summary));
        var table = new TextTable("node", "does", "partition", "to", "bytes");
        foreach (var (node, answer) in answers)
        {
            if (answer is not { } reply) table.Add(node.Name, "no answer", "", "", "");
            else foreach (var row in RowsOf(node.Name, reply, context.Cluster.NameOf)) table.Add(row);
        }
        table.Write(Console.Out);
        return HttpVerb.ExitCodeOf(context, answers);
    }

    /// <summary>Returns a row for each image of a node, and for each of its other transfers.</summary>
    internal static IEnumerable<string[]> RowsOf(string node, JsonElement answer, Func<string, string> nameOf)
    {
        var images = answer.Items("images").ToLookup(image => image.Text("direction"));
        foreach (var image in images["in"])
            yield return [node, "is filled", image.Text("partition"), node, TransferSummary.BytesOf(image)];
        var otherFills = answer.Items("filling").Select(partition => partition.ToString())
            .Except(images["in"].Select(image => image.Text("partition")));
        foreach (var partition in otherFills) yield return [node, "is filled", partition, node, ""];
        foreach (var image in images["out"])
            yield return [node, "sends", image.Text("partition"), nameOf(image.Text("peer")), TransferSummary.BytesOf(image)];
        foreach (var stream in answer.Items("sending"))
            yield return [node, "sends", stream.Text("partition"), nameOf(stream.Text("to")), ""];
    }

    private static async Task WatchPlain(VerbContext context, NodeHttpClient endpoint)
    {
        var poll = new TransferPoll(context.Cluster, context.Cancelled);
        var lastShown = "";
        var lastBytes = 0L;
        var looksSinceLine = 0;
        while (await Look(context, endpoint) is { } ring)
        {
            var summary = poll.Next();
            var withoutFigures = Words(ring, summary: default);
            looksSinceLine++;
            var hasNewBytesToShow = looksSinceLine >= LooksPerLine && summary.Bytes != lastBytes;
            if (withoutFigures == lastShown && !hasNewBytesToShow) continue;
            HttpVerb.Remark(Words(ring, summary));
            lastShown = withoutFigures;
            lastBytes = summary.Bytes;
            looksSinceLine = 0;
        }
    }

    private static Task WatchBar(VerbContext context, NodeHttpClient endpoint)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) });
        return console.Progress().AutoClear(false).HideCompleted(false)
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn())
            .StartAsync(async progress =>
            {
                var bar = progress.AddTask("moving");
                var poll = new TransferPoll(context.Cluster, context.Cancelled);
                string? shown = null;
                while (await Look(context, endpoint) is { } ring)
                {
                    var advice = AdviceOf(ring);
                    if (advice is not null && advice != shown) console.WriteLine(advice);
                    shown = advice;
                    var moved = ring.Number("moved");
                    var moving = ring.Number("moving");
                    var waiting = ring.Number("waiting");
                    bar.MaxValue = Math.Max(1, moved + moving + waiting);
                    bar.Value = moved;
                    bar.Description = $"{moved} of {moved + moving + waiting} partitions moved, {moving} in progress"
                        + poll.Next().Suffix();
                }
                bar.Value = bar.MaxValue;
            });
    }

    /// <summary>Waits for the poll interval and returns the ring, or null if it is no longer changing.</summary>
    private static async Task<JsonElement?> Look(VerbContext context, NodeHttpClient endpoint)
    {
        await Task.Delay(LookEvery, context.Cancelled);
        var ring = await endpoint.Get("/v1/ring", context.Cancelled);
        return ring.Is("changing") ? ring : null;
    }

    private static string Words(JsonElement ring, TransferSummary summary) => ring.Is("changing")
        ? $"ring {ring.Text("epoch")}: {ring.Text("moved")} partitions moved, {ring.Text("moving")} in progress, "
            + $"{ring.Text("waiting")} waiting{summary.Suffix()}" + (AdviceOf(ring) is { } advice ? $". {advice}" : "")
        : $"ring {ring.Text("epoch")}: at rest, nothing moves";
}
