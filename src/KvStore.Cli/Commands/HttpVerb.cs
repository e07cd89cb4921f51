using System.CommandLine;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;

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
    public static async Task<int> Show<T>(VerbContext context, string path, Action<T> write)
        where T : ApiResponse
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var answer = await endpoint.Get<T>(path, context.Cancelled);
            if (context.WantsJson) Json.Write(Json.AsReceived(answer));
            else write(answer);
            return ExitCode.Done;
        }
    }

    /// <summary>Sends a request to the first available node and prints the result.</summary>
    public static async Task<int> Do(VerbContext context, HttpMethod method, string path, Func<ChangeResponse, string> words)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint) return Say(context, await endpoint.Send<ChangeResponse>(method, path, context.Cancelled), words);
    }

    /// <summary>Prints the reply to a change, and returns the exit code.</summary>
    public static int Say<T>(VerbContext context, T answer, Func<T, string> words)
        where T : ChangeResponse
    {
        if (context.WantsJson)
        {
            var printed = Json.AsReceived(answer);
            if (!IsAppliedEverywhere(answer))
                printed[ApiJson.NameOf(nameof(answer.Outcome))] = Json.OutcomeOf(isComplete: false);
            Json.Write(printed);
        }
        else
        {
            Console.WriteLine(words(answer));
        }

        return ExitCodeOfChange(context, answer);
    }

    /// <summary>The reply to a change of buckets or sites has a message only if it names members that lack the change.</summary>
    public static bool IsAppliedEverywhere(ChangeResponse answer) =>
        answer.Unconfirmed is null or [] && answer.Message.Length == 0;

    /// <summary>Names the members that have not confirmed a change. One that seems down may be cut off, and serving.</summary>
    public static int ExitCodeOfChange(VerbContext context, ChangeResponse answer)
    {
        if (IsAppliedEverywhere(answer)) return ExitCode.Done;

        var nodes = (answer.Unconfirmed ?? []).Select(node => $"node {context.Cluster.NameOf(node)}").ToList();
        var remark = nodes.Count == 0
            ? answer.Message
            : $"the change is made, but not applied yet at {string.Join(", ", nodes)}. A node applies it when it reaches the "
                + "others; until then, a running node decides as before. Reconnect or stop these nodes.";
        Remark(remark);
        return ExitCode.Unknown;
    }

    /// <summary>Queries every node and prints a row for each. Returns exit code 1 if any node does not respond.</summary>
    public static async Task<int> ShowAll<T>(VerbContext context, string path, OutputColumn<T>[] columns)
        where T : ApiResponse =>
        WriteAll(context, await context.Cluster.AskAll<T>(HttpMethod.Get, path, context.Cancelled), columns);

    /// <summary>Prints a row for each node, or one JSON document, and returns the exit code.</summary>
    public static int WriteAll<T>(
        VerbContext context, IReadOnlyList<(NodeTarget Node, T? Answer)> answers, OutputColumn<T>[] columns)
        where T : ApiResponse
    {
        if (context.WantsJson) return WriteJson(context, answers);
        var table = new TextTable(["node", "state", .. columns.Select(column => column.Title)]);
        foreach (var (node, answer) in answers)
        {
            var cells = columns.Select(column => answer is null ? "" : column.CellOf(answer));
            table.Add([node.Name, answer is null ? "no answer" : "up", .. cells]);
        }
        table.Write(Console.Out);
        return ExitCodeOf(context, answers);
    }

    /// <summary>Prints the responses of all nodes as one document, and returns the exit code.</summary>
    public static int WriteJson<T>(VerbContext context, IReadOnlyList<(NodeTarget Node, T? Answer)> answers)
        where T : ApiResponse
    {
        var nodes = answers.Select(answer => new { node = answer.Node.Name, answer = Json.AsReceived(answer.Answer) });
        Json.Write(new { schema = 1, whole = answers.All(answer => answer.Answer is not null), nodes });
        return ExitCodeOf(context, answers);
    }

    public static int ExitCodeOf<T>(VerbContext context, IReadOnlyList<(NodeTarget Node, T? Answer)> answers)
        where T : ApiResponse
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
