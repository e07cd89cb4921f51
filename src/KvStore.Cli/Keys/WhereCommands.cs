using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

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
            context =>
                HttpVerb.Show(context, $"/v1/locate?{name.Query(context.Parsed)}", answer => WriteLocation(context, answer)),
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
        var answer = await endpoint.Get(path, context.Cancelled);
        if (context.WantsJson) Json.Write(answer);
        else WriteCopies(context, answer);
        var missing = answer.Items("copies").Where(IsMissing)
            .Select(copy => context.Cluster.NameOf(copy.Text("node_id"))).ToList();
        if (missing.Count == 0) return ExitCode.Done;
        HttpVerb.Remark($"the state on node {string.Join(", ", missing)} is not known. {Installation.Kv} status shows more.");
        return ExitCode.Failed;
    }

    private static bool IsMissing(JsonElement copy)
    {
        var answer = copy.Text("answer");
        return answer is "out of reach" or "no answer in time" || answer.StartsWith("refused", StringComparison.Ordinal);
    }

    private static void WriteLocation(VerbContext context, JsonElement answer)
    {
        HttpVerb.Remark(
            $"bucket {answer.Text("bucket")}, partition {answer.Text("partition")}, ring {answer.Text("epoch")}, "
            + $"N={answer.Text("n")}"
            + (answer.Is("moving") ? ", moving: a write needs its quorum of the old and of the new primaries" : "")
            + (answer.Is("degraded") ? ", fewer nodes than copies" : ""));
        var table = new TextTable("position", "node", "role", "reachable", "id", "address", "rack");
        foreach (var node in answer.Items("nodes"))
            table.Add(
                node.Text("position"), context.Cluster.NameOf(node.Text("node_id")), node.Text("role"), node.Text("reachable"),
                node.Text("node_id"), node.Text("address"), node.Text("rack"));
        table.Write(Console.Out);
    }

    private static void WriteCopies(VerbContext context, JsonElement answer)
    {
        HttpVerb.Remark(
            $"bucket {answer.Text("bucket")} ({answer.Text("policy")}), partition {answer.Text("partition")}, "
            + $"ring {answer.Text("epoch")}, N={answer.Text("n")} R={answer.Text("r")} W={answer.Text("w")}; the "
            + "primaries that replied "
            + (answer.Is("equal") ? "agree"
                : answer.Text("policy") == "strong" ? "differ: some have not applied the latest changes yet"
                : "differ: a read repairs them, and so does kv repair"));
        var table = new TextTable("node", "role", "answer", "version", "bytes", "value", "hash", "written", "expires");
        foreach (var copy in answer.Items("copies"))
        {
            var node = context.Cluster.NameOf(copy.Text("node_id"));
            var role = copy.Text("role");
            var copyState = copy.Text("answer");
            var versions = copy.Items("versions").ToList();
            if (versions.Count == 0) table.Add(node, role, copyState, "", "", "", "", "", "");
            foreach (var version in versions)
                table.Add(
                    node, role, copyState, version.Text("dot"), version.Text("bytes"), ValueOf(version),
                    version.Is("deleted") || version.Text("type") == "total" ? "" : version.Text("hash"), version.Text("written"),
                    version.Text("expires"));
        }
        table.Write(Console.Out);
    }

    private static string ValueOf(JsonElement version) => version.Is("deleted") ? "deleted" : version.Text("type") switch
    {
        "" => version.Text("value"),
        "total" => $"{version.Text("value")} (total {version.Text("added")})".TrimStart(),
        var type => $"({type} of {version.Text("cells")})",
    };
}
