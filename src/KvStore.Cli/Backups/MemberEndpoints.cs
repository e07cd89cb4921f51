using System.Collections.Concurrent;
using System.Text.Json;
using KvStore.Cli.Nodes;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Backups;

/// <summary>
/// Discovers the HTTP ports of all members, starting from one. An address is used only if the node that responds there has the
/// expected id.
/// </summary>
internal sealed class MemberEndpoints : IDisposable
{
    /// <summary>The number of polls. After a node starts, gossip takes a few seconds to spread its ports.</summary>
    private const int LooksForAddresses = 20;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    private readonly ClusterAccess _access;
    private readonly ConcurrentDictionary<NodeId, CheckpointClient> _endpoints = [];
    private readonly ConcurrentDictionary<NodeId, string> _problems = [];
    private Status _newest;
    private int _looks;

    private MemberEndpoints(ClusterAccess access, string place, Status status)
    {
        (_access, _newest) = (access, status);
        _endpoints[status.NodeId] = new CheckpointClient(place, access.Keys);
    }

    public ClusterId Cluster => _newest.Cluster;

    /// <exception cref="NodeUnavailableException">No working endpoint was found for the node.</exception>
    public CheckpointClient this[NodeId node] =>
        _problems.TryGetValue(node, out var problem) || !_endpoints.TryGetValue(node, out var endpoint)
            ? throw new NodeUnavailableException(
                problem ?? "Its HTTP address is not known. If it runs, set its kv-store.listeners.http.public-address.")
            : endpoint;

    public static async Task<MemberEndpoints> Open(ClusterAccess access, CancellationToken cancelled)
    {
        var (endpoint, status) = await access.AnyNode(cancelled);
        endpoint.Dispose();
        try
        {
            return new MemberEndpoints(
                access, endpoint.Place, status.Deserialize<Status>(BackupJson.Options) ?? throw new JsonException());
        }
        catch (JsonException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"the server at {endpoint.Place} is not a node of KvStore; nothing was done. Give a node's HTTP port.");
        }
    }

    /// <summary>Returns the members of the newest ring that any node has. Nodes that have already failed are skipped.</summary>
    public async Task<IReadOnlyList<NodeId>> Find(CancellationToken cancelled)
    {
        while (true)
        {
            var statuses = (await Task.WhenAll(_endpoints.Keys.Except(_problems.Keys).Select(node => StatusOf(node, cancelled))))
                .OfType<Status>().ToList();
            _newest = statuses.Append(_newest).MaxBy(status => status.RingEpoch)!;
            var sought = statuses.SelectMany(status => status.Members)
                .Where(member => !_endpoints.ContainsKey(member.NodeId)).ToList();
            var placed = sought.Where(member => PlaceOf(member) is not null).DistinctBy(member => member.NodeId).ToList();
            foreach (var member in placed) _endpoints[member.NodeId] = new CheckpointClient(PlaceOf(member)!, _access.Keys);
            if (placed.Count > 0) continue;
            if (!sought.Any(member => member.Reachable) || ++_looks > LooksForAddresses)
                return [.. _newest.Members.Select(member => member.NodeId)];
            await Task.Delay(BetweenLooks, cancelled);
        }
    }

    public void Dispose()
    {
        foreach (var endpoint in _endpoints.Values) endpoint.Dispose();
    }

    private string? PlaceOf(Member member) =>
        _access.Nodes.FirstOrDefault(node => node.Local?.Id == member.NodeId.ToString())?.Place
        ?? (Uri.TryCreate($"http://{member.Http}", UriKind.Absolute, out _) ? member.Http : null);

    private async Task<Status?> StatusOf(NodeId node, CancellationToken cancelled)
    {
        try
        {
            var status = await _endpoints[node].AskOnce<Status>(HttpMethod.Get, "/v1/status", cancelled);
            if (status.NodeId == node && status.Cluster == Cluster) return status;
            _problems[node] = "Another node answers at its HTTP address. Correct its kv-store.listeners.http.public-address.";
        }
        catch (NodeUnavailableException problem)
        {
            _problems[node] = problem.Message;
        }
        return null;
    }

    private sealed record Status(NodeId NodeId, ClusterId Cluster, RingEpoch RingEpoch, Member[] Members);

    private sealed record Member(NodeId NodeId, bool Reachable, string? Http = null);
}
