using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Membership;

/// <summary>kv leave: stages a node's departure. With --self, the contacted node leaves at once, if that is safe.</summary>
internal static class LeaveCommand
{
    private const string Route = "/v1/ring/departure";

    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(20);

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
            var name = context.Cluster.NameOf(status.NodeId);
            var state = waits ? await While("blocked", context, endpoint) : null;
            if (!waits || state?.State == "member")
            {
                var answer = await endpoint.Send<ChangeResponse>(HttpMethod.Post, Route, context.Cancelled);
                if (!waits) return HttpVerb.Say(context, answer, _ => $"node {name} is leaving, and stops when it has left");
            }
            if (state?.State != "left") state = await While("leaving", context, endpoint);
            if (state.State != "left")
                throw new CliException(ExitCode.Failed, $"the change was reversed; node {name} stays a member. See kv ring.");
            if (context.WantsJson) Json.Write(Json.AsReceived(state));
            else Console.WriteLine($"node {name} has left the ring, and stops");
            return ExitCode.Done;
        }
    }

    /// <summary>The node delays its replies during a change, so a request is waiting when it leaves and stops.</summary>
    private static async Task<DepartureResponse> While(string state, VerbContext context, NodeHttpClient endpoint)
    {
        var shown = "";
        while (true)
        {
            var reply = await endpoint.TryGet<DepartureResponse>(Route, PollTimeout, context.Cancelled)
                ?? throw new CliException(
                    ExitCode.Unknown,
                    $"{endpoint.Place} has stopped answering, and may still be a member. Run kv ring against another node.");
            if (reply.State != state) return reply;
            var words = $"{(state == "blocked" ? "waiting for another change" : state)}: "
                + $"{reply.Remaining} partitions to move. {reply.Advice}";
            if (words != shown) HttpVerb.Remark(words.TrimEnd());
            shown = words;
        }
    }
}
