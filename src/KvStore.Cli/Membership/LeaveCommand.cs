using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Membership;

/// <summary>kv leave: stages a node's departure. With --self, the contacted node leaves at once, if that is safe.</summary>
internal static class LeaveCommand
{
    public static Command Create()
    {
        var node = MembershipCommands.NodeArgument();
        node.Arity = ArgumentArity.ZeroOrOne;
        var self = new Option<bool>("--self") { Description = "make the node of --node leave now, without kv commit" };
        var wait = new Option<bool>("--wait") { Description = "with --self: wait until it has left" };
        const string description = "Remove a running node. It hands off its data first. Nothing moves before kv commit.";
        var command = HttpVerb.Create("leave", description, context => context.Parsed.GetValue(self)
            ? LeaveSelf(context, context.Parsed.GetValue(wait))
            : MembershipCommands.Stage(context, "leave", context.Parsed.GetValue(node)!, acceptsRisk: false), node, self, wait);
        command.Validators.Add(result =>
        {
            var isNamed = result.GetResult(node) is { Tokens.Count: > 0 };
            if (result.GetValue(self) == isNamed)
                result.AddError(isNamed ? "Give either a node or --self." : "Required argument missing for command: 'leave'.");
            else if (result.GetValue(wait) && !result.GetValue(self)) result.AddError("--wait needs --self.");
        });
        return command;
    }

    private static async Task<int> LeaveSelf(VerbContext context, bool waits)
    {
        if (context.Cluster.Layout is not null)
            throw new CliException(ExitCode.Usage, "--self needs --node HOST:PORT of the node that leaves; nothing was done.");
        var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var name = context.Cluster.NameOf(status.Text("node_id"));
            var state = waits ? await While("blocked", context, endpoint) : default;
            if (!waits || state.Text("state") == "member")
            {
                var answer = await endpoint.Send(HttpMethod.Post, "/v1/ring/departure", context.Cancelled);
                if (!waits) return HttpVerb.Say(context, answer, _ => $"node {name} is leaving, and stops when it has left");
            }
            if (state.Text("state") != "left") state = await While("leaving", context, endpoint);
            return state.Text("state") == "left"
                ? HttpVerb.Say(context, state, _ => $"node {name} has left the ring, and stops")
                : throw new CliException(ExitCode.Failed, $"the change was reversed; node {name} stays a member. See kv ring.");
        }
    }

    /// <summary>The node delays its replies during a change, so a request is waiting when it leaves and stops.</summary>
    private static async Task<JsonElement> While(string state, VerbContext context, NodeHttpClient endpoint)
    {
        var shown = "";
        while (true)
        {
            var reply = await endpoint.TryGet("/v1/ring/departure", TimeSpan.FromSeconds(20), context.Cancelled)
                ?? throw new CliException(
                    ExitCode.Unknown,
                    $"{endpoint.Place} has stopped answering, and may still be a member. Run kv ring against another node.");
            if (reply.Text("state") != state) return reply;
            var words = $"{(state == "blocked" ? "waiting for another change" : state)}: "
                + $"{reply.Text("remaining")} partitions to move. {reply.Text("advice")}";
            if (words != shown) HttpVerb.Remark(words.TrimEnd());
            shown = words;
        }
    }
}
