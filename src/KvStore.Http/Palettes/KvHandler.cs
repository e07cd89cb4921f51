using System.Text;
using Akka.Actor;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;
using KvStore.Node;
using KvStore.Node.Actors;
using KvStore.Node.Clients;
using KvStore.Node.RingOwner;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace KvStore.Http.Palettes;

/// <summary>
/// Handles the palette <c>kv</c> by formatting the HTTP API's responses as lines. Each console client has its own instance. It
/// never blocks: results are piped to the sender.
/// </summary>
internal sealed class KvHandler : CommandHandlerActor
{
    private const string Staged = "staged: nothing moves yet. 'kv plan' shows what would move, 'kv commit' starts it";
    private const string Committed = "committed: 'kv transfers' and 'kv ring' show the progress";
    private const string RepairStarted = "started on this node only: 'kv anti-entropy' shows the progress. "
        + "Outside the console, kv repair covers all nodes and waits for the result";

    private readonly PortFailures _failures = PortFailures.Get(Context.System);
    private readonly KvNode _node;

    public KvHandler(KvNode node, Address address) : base(KvCommands.Palette)
    {
        _node = node;
        Process(KvCommands.Status.Name, _ => Show(() => Task.FromResult(StatusEndpoints.Status(node, address))));
        Process(KvCommands.Ring.Name, (_, given) => WithFlag(given, "partitions", ShowRing));
        Process(KvCommands.Locate.Name, (command, given) => ShowKey(KvCommands.Locate, given.ArgumentValues, (key, hex, bucket) =>
            Task.FromResult(KeyEndpoints.Locate(node, ConsoleAccounts.LoginOf(command), key, hex, bucket))));
        Process(KvCommands.Explain.Name, (_, given) => ShowKey(KvCommands.Explain, given.ArgumentValues, (key, hex, bucket) =>
            KeyEndpoints.Explain(node, key, hex, bucket)));
        Process(KvCommands.Transfers.Name, _ => Show(() => RingEndpoints.Transfers(node)));
        Process(KvCommands.Hints.Name, _ => Show(() => HealingEndpoints.Hints(node)));
        Process(KvCommands.AntiEntropy.Name, _ => Show(() => HealingEndpoints.AntiEntropy(node)));
        Process(KvCommands.Repair.Name, _ => Change(() => HealingEndpoints.Repair(node), RepairStarted));
        Process(KvCommands.Links.Name, _ => Show(() => Task.FromResult(HealingEndpoints.Links(node))));
        Process(KvCommands.Buckets.Name, command => Show(() => BucketEndpoints.List(
            node.Ring, ConsoleAccounts.LoginOf(command).Rights, new KeyCounting(node.Coordinator, () => node.Ring))));
        Process(KvCommands.Leave.Name, (_, given) =>
            Stage(given.ArgumentValues("node").Last(), leaver => new RingChange.Leave(leaver)));
        Process(KvCommands.Remove.Name, (_, given) =>
            Stage(given.ArgumentValues("node").Last(), lost => new RingChange.Remove(lost)));
        Process(KvCommands.Replace.Name, (_, given) => Change(
            () => Replace(given.ArgumentValues("node").Last(), given.ArgumentValues("by").Last()), Staged));
        Process(KvCommands.Plan.Name, (_, given) => WithFlag(given, "moves", ShowPlan));
        Process(KvCommands.Commit.Name, (_, given) => WithFlag(given, "accept-risk", Commit));
        Process(KvCommands.Cancel.Name, _ =>
            Change(() => RingEndpoints.Do(node, RingCommands.Cancel.Instance), "cancelled: partitions stay where they were"));
        Process(KvCommands.Clear.Name, _ =>
            Change(() => RingEndpoints.Do(node, RingCommands.Clear.Instance), "nothing is staged here any more"));
        Process(KvCommands.Sites.Name, _ => Show(() => Task.FromResult(SiteEndpoints.Show(node))));
        Process(KvCommands.SetSites.Name, (_, given) => Change(
            () => SiteEndpoints.Set(node, given.ArgumentValues("order").Last()), "set: 'kv sites' shows the result"));
        Process(KvCommands.SitesOff.Name, _ =>
            Change(() => SiteEndpoints.TurnOff(node), "sites are off: an acknowledged write may now be in one site only"));

        var keys = new TextRequests(Context.System);
        Process(KvCommands.Get.Name, (command, given) => OnKey(command, "GET", given.ArgumentValues, keys.Get));
        Process(KvCommands.Put.Name, (command, given) => OnKey(
            command, "SET", given.ArgumentValues,
            async (key, bucket) => [await keys.Put(key, given.ArgumentValues("value").Last(), bucket)]));
        Process(KvCommands.Delete.Name, (command, given) => OnKey(
            command, "DEL", given.ArgumentValues, async (key, bucket) => [await keys.Write(key, value: null, bucket)]));
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _failures.Report(PortFailures.Console, reason);
        base.PreRestart(reason, message);
    }

    private List<CommandResponse> OnFailure(Exception problem, bool isRead)
    {
        if (problem is not AskTimeoutException) _failures.Report(PortFailures.Console, problem);
        return ResponseLines.OfFailure(problem, isRead);
    }

    /// <summary>Runs a request on a key and its bucket if the account may use them, and prints its lines.</summary>
    private void OnKey(
        Command command, string countsAs, Func<string, IEnumerable<string>> given, Func<string, string, Task<string[]>> request)
    {
        var key = given("key").Last();
        var bucket = given("bucket").LastOrDefault(BucketName.Default.Value);
        var role = countsAs == "GET" ? Role.Read : Role.Write;
        var refusal = BucketName.TryCreate(bucket, out var name, out var wrong)
            ? ConsoleAccounts.LoginOf(command).Refusal(Access.ToKey(role, name, Encoding.UTF8.GetBytes(key)).As(countsAs))
            : $"{wrong} Nothing was done.";
        if (refusal is not null) Sender.Tell(new ErroredCommandResponse(refusal));
        else
            request(key, bucket).PipeTo(
                Sender, success: ResponseLines.OfValues,
                failure: problem => new List<CommandResponse> { new ErroredCommandResponse(problem.Message) });
    }

    /// <summary>A switch without a value is on. As in pbm, it can also be followed by true or false.</summary>
    private void WithFlag(ParsedArguments given, string name, Action<bool> run)
    {
        var text = given.ArgumentValues(name).LastOrDefault(bool.FalseString);
        if (text.Length == 0) run(true);
        else if (bool.TryParse(text, out var isOn)) run(isOn);
        else Sender.Tell(new ErroredCommandResponse($"--{name} takes true or false, not '{text}'. Nothing was done."));
    }

    private void ShowRing(bool withPartitions) =>
        Show(() => RingEndpoints.Status(_node, withPartitions), withPartitions ? "members" : "owners");

    private void ShowPlan(bool withMoves) => Show(() => RingEndpoints.Plan(_node), withMoves ? "" : "moves");

    private void Commit(bool acceptRisk) => Change(() => RingEndpoints.Do(_node, new RingCommands.Commit(acceptRisk)), Committed);

    private void ShowKey(
        CommandDefinition command, Func<string, IEnumerable<string>> given, Func<byte[]?, string?, string?, Task<IResult>> ask)
    {
        var key = given("key").LastOrDefault();
        var hex = given("hex").LastOrDefault();
        if (key is null == hex is null)
            Sender.Tell(new ErroredCommandResponse($"'kv {command.Name}' needs a key: -k TEXT, or -x DIGITS. Nothing was done."));
        else Show(() => ask(key is null ? null : Encoding.UTF8.GetBytes(key), hex, given("bucket").LastOrDefault()));
    }

    private void Stage(string named, Func<NodeId, RingChange> change) => Change(
        async () => await NodeNames.Find(_node, named) is { } found
            ? await RingEndpoints.Do(_node, new RingCommands.Stage(change(found)))
            : NodeNames.Unknown(named),
        Staged);

    private async Task<IResult> Replace(string lost, string by)
    {
        if (await NodeNames.Find(_node, lost) is not { } gone) return NodeNames.Unknown(lost);
        if (await NodeNames.Find(_node, by) is not { } joiningNode) return NodeNames.Unknown(by);
        return await RingEndpoints.Do(_node, new RingCommands.StageReplace(gone, joiningNode));
    }

    /// <param name="ask">Queries the node.</param>
    /// <param name="except">A field of the response to omit.</param>
    private void Show(Func<Task<IResult>> ask, string except = "") =>
        ask().PipeTo(
            Sender, success: answer => ResponseLines.Of(answer, except),
            failure: problem => OnFailure(problem, isRead: true));

    /// <param name="ask">Makes the change.</param>
    /// <param name="done">The line to print on success.</param>
    private void Change(Func<Task<IResult>> ask, string done) =>
        ask().PipeTo(
            Sender, success: answer => ResponseLines.Of(answer, last: done),
            failure: problem => OnFailure(problem, isRead: false));
}
