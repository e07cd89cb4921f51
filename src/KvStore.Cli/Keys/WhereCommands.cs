using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Keys;

namespace KvStore.Cli.Keys;

/// <summary>
/// Commands that show where a key is stored: locate uses the ring, and explain queries every node that may hold it.
/// </summary>
internal static class WhereCommands
{
    public static IEnumerable<Command> Create() => [Locate(), Explain()];

    private static Command Locate()
    {
        var name = new KeyNameArguments();
        return HttpVerb.Create(
            "locate", "Show the primaries and fallbacks of a key.",
            context => HttpVerb.Show<LocateResponse>(
                context, $"/v1/locate?{name.Query(context.Parsed)}", answer => WriteLocation(context, answer)),
            name.All);
    }

    private static Command Explain()
    {
        var name = new KeyNameArguments();
        return HttpVerb.Create(
            "explain", "Show the state of a key on each node. Changes nothing.",
            context => Explain(context, $"/v1/explain?{name.Query(context.Parsed)}"), name.All);
    }

    private static async Task<int> Explain(VerbContext context, string path)
    {
        using var endpoint = (await context.Cluster.AnyNode(context.Cancelled)).Endpoint;
        var answer = await endpoint.Get<ExplainResponse>(path, context.Cancelled);
        if (context.WantsJson) Json.Write(Json.AsReceived(answer));
        else WriteCopies(context, answer);
        var missing = answer.Copies.Where(IsMissing).Select(copy => context.Cluster.NameOf(copy.NodeId)).ToList();
        if (missing.Count == 0) return ExitCode.Done;
        HttpVerb.Remark($"the state on node {string.Join(", ", missing)} is not known. {Installation.Kv} status shows more.");
        return ExitCode.Failed;
    }

    private static bool IsMissing(ExplainResponse.Copy copy)
    {
        var answer = copy.Answer;
        return answer is "out of reach" or "no answer in time" || answer.StartsWith("refused", StringComparison.Ordinal);
    }

    private static void WriteLocation(VerbContext context, LocateResponse answer)
    {
        HttpVerb.Remark(
            $"bucket {answer.Bucket}, partition {answer.Partition}, ring {answer.Epoch}, "
            + $"N={answer.N}"
            + (answer.Moving ? ", moving: a write needs its quorum of the old and of the new primaries" : "")
            + (answer.Degraded ? ", fewer nodes than copies" : ""));
        var table = new TextTable("position", "node", "role", "reachable", "id", "address", "rack");
        foreach (var node in answer.Nodes)
            table.AddValues(
                node.Position, context.Cluster.NameOf(node.NodeId), node.Role, node.Reachable,
                node.NodeId, node.Address, node.Rack);
        table.Write(Console.Out);
    }

    private static void WriteCopies(VerbContext context, ExplainResponse answer)
    {
        HttpVerb.Remark(
            $"bucket {answer.Bucket} ({answer.Policy}), partition {answer.Partition}, "
            + $"ring {answer.Epoch}, N={answer.N} R={answer.R} W={answer.W}; the "
            + "primaries that replied "
            + (answer.Equal ? "agree"
                : answer.Policy == "strong" ? "differ: some have not applied the latest changes yet"
                : "differ: a read repairs them, and so does kv repair"));
        var table = new TextTable("node", "role", "answer", "version", "bytes", "value", "hash", "written", "expires");
        foreach (var copy in answer.Copies)
        {
            var node = context.Cluster.NameOf(copy.NodeId);
            var role = copy.Role;
            var copyState = copy.Answer;
            var versions = copy.Versions;
            if (versions.Count == 0) table.Add(node, role, copyState, "", "", "", "", "", "");
            foreach (var version in versions)
                table.AddValues(
                    node, role, copyState, version.Dot, version.Bytes, ValueOf(version),
                    version.Deleted || version.Type == "total" ? "" : version.Hash, version.Written,
                    version.Expires);
        }
        table.Write(Console.Out);
    }

    private static string ValueOf(KeyVersion version) => version.Deleted ? "deleted" : version.Type switch
    {
        null => version.Value ?? "",
        "total" => $"{version.Value} (total {version.Added})".TrimStart(),
        var type => $"({type} of {version.Cells})",
    };
}
