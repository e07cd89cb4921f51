using System.Diagnostics;
using System.Text;
using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Http.Api;
using KvStore.Http.WebUi.Responses;
using KvStore.Node;
using KvStore.Ports.Web;
using KvStore.Transport.Processes;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.WebUi.Playing;

/// <summary>
/// Injects faults into a cluster started by kv up. Thread-safe.
/// <para>Invariants: (1) every request first checks that this process is in cluster.json; (2) this process sends no signals: it
/// runs <c>kv play</c> with an action from a fixed list and a number or one of the cluster's sites; (3) it never stops,
/// freezes or stalls itself, because its web UI must be able to undo that.</para>
/// </summary>
internal sealed class Playground(KvNode node, PlayFolder folder, bool hasTls, string password) : IDisposable
{
    private readonly PartitionEnforcer _partitionEnforcer = new(node, folder);
    private readonly Lazy<PlaygroundEndpoints> _endpoints = new(
        () => new PlaygroundEndpoints(hasTls ? Path.Combine(folder.Location, "tls", "ca.pem") : null));

    /// <summary>The credentials of the admin who took the last step. The other nodes and kv are given these.</summary>
    private volatile BasicCredentials? _credentials;
    private int _isActing;

    public static IResult Absent => ApiResults.Refused(
        StatusCodes.Status403Forbidden,
        "This node has no playground. Nothing was changed. Use kv up to start a cluster with a playground.");

    /// <summary>This node's HTTP password, which all nodes of kv up share.</summary>
    private BasicCredentials PortCredentials => new(Account.DefaultName, Encoding.UTF8.GetBytes(password));

    private IReadOnlyList<PlayNode>? Nodes => folder.NodesAround(node.Settings.Id);

    /// <param name="answers">Whether a node is known to be running, which saves a query to the kernel.</param>
    public IReadOnlyList<ShownProcess>? Show(Func<NodeId, bool> answers)
    {
        var apart = folder.ReadNetworkPartition();
        return Nodes?.Select(other => new ShownProcess(
            Id: other.Id,
            Number: other.Index,
            Process: answers(other.Member()) ? PlayNode.Running : StateOf(other),
            Apart: apart.Contains(other.Index),
            Stalls: folder.IsStalling(other.Member()),
            SlowDisk: folder.HasSlowDisk(other.Member()))).ToList();
    }

    /// <summary>Returns the emulated network between the sites, or null without sites.</summary>
    public ShownNetwork? ShowNetwork()
    {
        if (folder.ReadNetwork() is not { } network || Nodes is null) return null;
        var paths = network.Pairs()
            .Zip(network.RoundTripsMs, (pair, ms) => new ShownNetwork.Path($"{pair.First}-{pair.Second}", ms));
        return new ShownNetwork(network.Sites, network.CutOff, network.JitterMs, [.. paths]);
    }

    public async Task<object?> ReportAcrossNetworkPartition(NodeId member) =>
        Nodes?.FirstOrDefault(other => other.Member() == member) is { } across
        && (_partitionEnforcer.IsAcross(member) || folder.ReadNetwork()?.IsCut(node.Settings.Cluster.Rack, across.Site) == true)
        && StateOf(across) == PlayNode.Running
            ? await _endpoints.Value.Ask(across, HttpMethod.Get, "page/api/report", _credentials ?? PortCredentials)
            : null;

    /// <summary>Reads, writes or explains a key through another node.</summary>
    public async Task<IResult> Pass(HttpRequest request)
    {
        if (Nodes is not { } nodes) return Absent;
        if (Find(nodes, request.RouteValues["node"] as string) is not { } other) return NoSuchNode();
        if (request.RouteValues["path"] is not string path || path is not ("v1/keys" or "v1/explain")) return Results.NotFound();
        return StateOf(other) == PlayNode.Running
            ? await _endpoints.Value.Pass(other, path, request, CredentialsOf(request))
            : NotNow($"Node {other.Index} is not running. Nothing was changed. Choose another node.");
    }

    public async Task<IResult> Do(HttpRequest request)
    {
        if (Nodes is not { } nodes) return Absent;
        var action = request.RouteValues["action"] as string;
        if (action == "look")
        {
            _credentials = CredentialsOf(request);
            _partitionEnforcer.Look();
            return WebUiResponses.Done("");
        }
        var named = request.Query["node"].Select(number => Find(nodes, number)).ToList();
        if (Interlocked.Exchange(ref _isActing, 1) == 1)
            return NotNow("The playground is busy with the last step. Nothing was changed. Try again.");
        _credentials = CredentialsOf(request);
        try
        {
            return action switch
            {
                "heal" => await Split(nodes, []),
                "split" => named.Count == 0 || named.Contains(null)
                    ? NoSuchNode()
                    : await Split(nodes, [.. named.Select(other => other!.Index).Distinct()]),
                "stop" or "start" or "freeze" or "thaw" or "slow" or "slow-disk" or "speed-up" or "join" =>
                    named is [{ } other] ? await Play(action, other) : NoSuchNode(),
                "cut" or "reconnect" => nodes.FirstOrDefault(one => one.Site == request.Query["site"])?.Site is { } site
                    ? await RunKv(action, site)
                    : Invalid("This cluster has no such site. Nothing was changed. Use a site from kv status."),
                "delay" => request.Query["ms"] is { Count: > 0 } times && times.All(IsNumber)
                    ? await RunKv(action, string.Join(',', times.Select(time => $"{time}ms")))
                    : Invalid("The delay is not a number. Nothing was changed. Give whole milliseconds."),
                _ => Results.NotFound(),
            };
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException or JsonException or System.ComponentModel.Win32Exception)
        {
            return WebUiResponses.Unknown(
                $"The step failed: {problem.Message} It may be partly applied. kv down and kv up start the cluster afresh.");
        }
        finally
        {
            Volatile.Write(ref _isActing, 0);
        }
    }

    public void Dispose()
    {
        _partitionEnforcer.Dispose();
        if (_endpoints.IsValueCreated) _endpoints.Value.Dispose();
    }

    private async Task<IResult> Split(IReadOnlyList<PlayNode> nodes, int[] apart)
    {
        if (apart.Length == nodes.Count)
            return NotNow("A network partition needs nodes on both sides. Nothing was changed. Leave one node out.");
        if (apart.Length == 0) folder.HealNetworkPartition();
        else folder.WriteNetworkPartition(apart);
        _partitionEnforcer.Look();
        await Task.WhenAll(
            nodes.Where(other => other.Pid != Environment.ProcessId && StateOf(other) == PlayNode.Running).Select(HaveLook));
        return WebUiResponses.Done(
            apart.Length == 0 ? "The network partition is healed. The nodes are reconnecting." : "The network is partitioned.");
    }

    private BasicCredentials CredentialsOf(HttpRequest request) =>
        BasicCredentials.Parse(request.Headers.Authorization) ?? PortCredentials;

    private Task HaveLook(PlayNode other) =>
        _endpoints.Value.Ask(other, HttpMethod.Post, "page/api/playground/look", _credentials!);

    private async Task<IResult> Play(string action, PlayNode other)
    {
        if (action is "stop" or "freeze" or "slow" && other.Pid == Environment.ProcessId)
            return NotNow($"Node {other.Index} serves this page. Nothing was changed. Do it on the page of another node.");
        var result = await RunKv(action, $"{other.Index}");
        if (action == "thaw" && StateOf(other) == PlayNode.Running) await HaveLook(other);
        return result;
    }

    private async Task<IResult> RunKv(string action, string target)
    {
        var start = DotnetProgram.StartInfo([folder.Kv, "play", action, target, "--data", folder.Location, "--json"]);
        start.RedirectStandardOutput = true;
        // kv refuses a user without a password.
        start.Environment["KV_USER"] = _credentials!.Password.IsEmpty ? "" : _credentials.User;
        start.Environment["KV_PASSWORD"] = Encoding.UTF8.GetString(_credentials.Password.Span);
        // Requests run on the socket event threads, which a fork would block.
#pragma warning disable RS0030 // Starting a process blocks.
        using var kv = await Task.Run(() => Process.Start(start)!);
#pragma warning restore RS0030
        var errorText = JsonSerializer.Deserialize<JsonElement>(await kv.StandardOutput.ReadToEndAsync()).GetProperty("message")
            .GetString()!;
        await kv.WaitForExitAsync();
        var sentence = $"{char.ToUpperInvariant(errorText[0])}{errorText[1..].TrimEnd('.')}.";
        return kv.ExitCode == 0 ? WebUiResponses.Done(sentence) : NotNow(sentence);
    }

    /// <summary>A node that keeps stalling counts as running, even at a moment when it is suspended.</summary>
    private string StateOf(PlayNode other) =>
        other.State(folder) is var state && state == PlayNode.Frozen && folder.IsStalling(other.Member())
            ? PlayNode.Running
            : state;

    private static PlayNode? Find(IReadOnlyList<PlayNode> nodes, string? number) =>
        nodes.FirstOrDefault(other => $"{other.Index}" == number);

    private static bool IsNumber(string? text) => text is { Length: > 0 } && text.All(char.IsAsciiDigit);

    private static IResult NoSuchNode() =>
        Invalid("This cluster has no such node. Nothing was changed. Use a node number from kv status.");

    private static IResult Invalid(string why) => ApiResults.Refused(StatusCodes.Status400BadRequest, why);

    private static IResult NotNow(string why) => ApiResults.Refused(StatusCodes.Status409Conflict, why);
}
