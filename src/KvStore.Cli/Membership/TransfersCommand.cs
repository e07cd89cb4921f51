using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;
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
        var ring = await endpoint.GetRing(context.Cancelled);
        if (context.WantsJson) Json.Write(new { schema = 1, epoch = ring.Epoch, changing = false });
        else Console.WriteLine($"the ring is {ring.Epoch}, and at rest");
        return ExitCode.Done;
    }

    private static async Task<int> Show(VerbContext context)
    {
        var answers = await context.Cluster.AskAll<TransfersResponse>(HttpMethod.Get, TransferPoll.Path, context.Cancelled);
        if (context.WantsJson) return HttpVerb.WriteJson(context, answers);
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        var summary = TransferSummary.Of([.. answers.Select(answer => answer.Answer).OfType<TransfersResponse>()]);
        using (endpoint) HttpVerb.Remark(Words(await endpoint.GetRing(context.Cancelled), summary));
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
    internal static IEnumerable<string[]> RowsOf(string node, TransfersResponse answer, Func<string, string> nameOf)
    {
        var images = answer.Images.ToLookup(image => image.Direction);
        foreach (var image in images["in"])
            yield return [node, "is filled", $"{image.Partition}", node, TransferSummary.BytesOf(image)];
        var otherFills = answer.Filling.Except(images["in"].Select(image => image.Partition));
        foreach (var partition in otherFills) yield return [node, "is filled", $"{partition}", node, ""];
        foreach (var image in images["out"])
            yield return [node, "sends", $"{image.Partition}", nameOf(image.Peer), TransferSummary.BytesOf(image)];
        foreach (var stream in answer.Sending)
            yield return [node, "sends", $"{stream.Partition}", nameOf(stream.To), ""];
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
                    var advice = ring.Advice;
                    if (advice is not null && advice != shown) console.WriteLine(advice);
                    shown = advice;
                    var moved = ring.Moved;
                    var moving = ring.Moving;
                    var waiting = ring.Waiting;
                    bar.MaxValue = Math.Max(1, moved + moving + waiting);
                    bar.Value = moved;
                    bar.Description = $"{moved} of {moved + moving + waiting} partitions moved, {moving} in progress"
                        + poll.Next().Suffix();
                }
                bar.Value = bar.MaxValue;
            });
    }

    /// <summary>Waits for the poll interval and returns the ring, or null if it is no longer changing.</summary>
    private static async Task<RingResponse?> Look(VerbContext context, NodeHttpClient endpoint)
    {
        await Task.Delay(LookEvery, context.Cancelled);
        var ring = await endpoint.GetRing(context.Cancelled);
        return ring.Changing ? ring : null;
    }

    private static string Words(RingResponse ring, TransferSummary summary) => ring.Changing
        ? $"ring {ring.Epoch}: {ring.Moved} partitions moved, {ring.Moving} in progress, "
            + $"{ring.Waiting} waiting{summary.Suffix()}" + (ring.Advice is { } advice ? $". {advice}" : "")
        : $"ring {ring.Epoch}: at rest, nothing moves";
}
