using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Commands;

/// <summary>Helpers for commands that contact nodes over HTTP. Data goes to stdout, and diagnostics to stderr.</summary>
internal static class HttpVerb
{
    /// <param name="name">The command's name.</param>
    /// <param name="description">The command's help text.</param>
    /// <param name="run">Runs the command and returns the exit code.</param>
    /// <param name="symbols">The command's own arguments and options.</param>
    public static Command Create(string name, string description, Func<VerbContext, Task<int>> run, params Symbol[] symbols)
    {
        var cluster = new ClusterOptions();
        var command = Declare(name, description, cluster, symbols);
        command.SetAction((parsed, cancelled) => run(cluster.Open(parsed, cancelled)));
        return command;
    }

    /// <summary>Creates a command that covers each node, or only one with --this-node.</summary>
    public static Command CreateForEachNode(
        string name, string description, Func<VerbContext, Task<int>> run, params Symbol[] symbols)
    {
        var alone = new Option<bool>("--this-node") { Description = "cover only the node of --node, instead of all members" };
        return Create(name, description, async context =>
        {
            if (context.Parsed.GetValue(alone)) await context.Cluster.CoverOneNode(context.Cancelled);
            return await run(context);
        }, [.. symbols, alone]);
    }

    /// <summary>Returns a command without an action, for one that does not always need a cluster.</summary>
    public static Command Declare(string name, string description, ClusterOptions cluster, Symbol[] symbols)
    {
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument) command.Add(argument);
            else if (symbol is Option option) command.Add(option);
        }
        cluster.AddTo(command);
        return command;
    }

    /// <summary>
    /// Prints the response of the first available node: unchanged with --json, otherwise through the given formatter.
    /// </summary>
    public static async Task<int> Show(VerbContext context, string path, Action<JsonElement> write)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Get(path, context.Cancelled);
            if (context.WantsJson) Json.Write(answer);
            else write(answer);
            return ExitCode.Done;
        }
    }

    /// <summary>Sends a request to the first available node and prints the result.</summary>
    public static async Task<int> Do(VerbContext context, HttpMethod method, string path, Func<JsonElement, string> words)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint) return Say(context, await endpoint.Send(method, path, context.Cancelled), words);
    }

    /// <summary>Prints the reply to a change, and returns the exit code.</summary>
    public static int Say(VerbContext context, JsonElement answer, Func<JsonElement, string> words)
    {
        if (context.WantsJson)
        {
            var printed = JsonObject.Create(answer)!;
            if (!IsAppliedEverywhere(answer)) printed["outcome"] = Json.OutcomeOf(isComplete: false);
            Json.Write(printed);
        }
        else
        {
            Console.WriteLine(words(answer));
        }

        return ExitCodeOfChange(context, answer);
    }

    /// <summary>The reply to a change of buckets or sites has a message only if it names members that lack the change.</summary>
    public static bool IsAppliedEverywhere(JsonElement answer) =>
        !answer.Items("unconfirmed").Any() && answer.Text("message").Length == 0;

    /// <summary>Names the members that have not confirmed a change. One that seems down may be cut off, and serving.</summary>
    public static int ExitCodeOfChange(VerbContext context, JsonElement answer)
    {
        if (IsAppliedEverywhere(answer)) return ExitCode.Done;

        var nodes = answer.Items("unconfirmed").Select(node => $"node {context.Cluster.NameOf(node.ToString())}").ToList();
        var remark = nodes.Count == 0
            ? answer.Text("message")
            : $"the change is made, but not applied yet at {string.Join(", ", nodes)}. A node applies it when it reaches the "
                + "others; until then, a running node decides as before. Reconnect or stop these nodes.";
        Remark(remark);
        return ExitCode.Unknown;
    }

    /// <summary>Queries every node and prints a row for each. Returns exit code 1 if any node does not respond.</summary>
    public static async Task<int> ShowAll(VerbContext context, HttpMethod method, string path, params string[] fields) =>
        WriteAll(context, await context.Cluster.AskAll(method, path, context.Cancelled), fields);

    /// <summary>Prints a row for each node, or one JSON document, and returns the exit code.</summary>
    public static int WriteAll(
        VerbContext context, IReadOnlyList<(NodeTarget Node, JsonElement? Answer)> answers, string[] fields)
    {
        if (context.WantsJson) return WriteJson(context, answers);
        var table = new TextTable(["node", "state", .. fields.Select(field => field.Replace('_', ' '))]);
        foreach (var (node, answer) in answers)
            table.Add(
                [
                    node.Name, answer is null ? "no answer" : "up",
                    .. fields.Select(field => answer is { } reply ? reply.Text(field) : ""),
                ]);
        table.Write(Console.Out);
        return ExitCodeOf(context, answers);
    }

    /// <summary>Prints the responses of all nodes as one document, and returns the exit code.</summary>
    public static int WriteJson(VerbContext context, IReadOnlyList<(NodeTarget Node, JsonElement? Answer)> answers)
    {
        var nodes = answers.Select(answer => new { node = answer.Node.Name, answer = answer.Answer });
        Json.Write(new { schema = 1, whole = answers.All(answer => answer.Answer is not null), nodes });
        return ExitCodeOf(context, answers);
    }

    public static int ExitCodeOf(VerbContext context, IReadOnlyList<(NodeTarget Node, JsonElement? Answer)> answers)
    {
        var silent = answers.Where(answer => answer.Answer is null).Select(answer => answer.Node).ToList();
        RemarkSilent(context, silent);
        return silent.Count == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Says what to do about the nodes that a command for each node has not covered.</summary>
    public static void RemarkSilent(VerbContext context, IReadOnlyList<NodeTarget> silent)
    {
        if (silent.Count == 0) return;
        foreach (var stranger in context.Cluster.Strangers) Remark(stranger);
        var advice = context.Cluster.Layout is null
            ? "If a node runs, check its kv-store.listeners.http.public-address, or run the command there with --this-node."
            : $"{Installation.Kv} status shows more.";
        Remark($"no answer from node {string.Join(", ", silent.Select(node => node.Name))}. {advice}");
    }

    /// <summary>Writes a diagnostic message to stderr.</summary>
    public static void Remark(string text) => Console.Error.WriteLine(text);
}
