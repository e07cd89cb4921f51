using System.Collections.Concurrent;
using KvStore.Backups.Full;
using KvStore.Cli.Nodes;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Backups;

/// <summary>
/// Discovers the HTTP ports of all members, starting from one. An address is used only if the node that responds there has the
/// expected id, and does not run on a copy of that node's data.
/// </summary>
internal sealed class MemberEndpoints : IDisposable
{
    private readonly ClusterAccess _access;
    private readonly ConcurrentDictionary<NodeId, CheckpointClient> _endpoints = [];
    private readonly ConcurrentDictionary<NodeId, string> _problems = [];
    private readonly ConcurrentDictionary<NodeId, string> _directories = [];

    /// <summary>The nodes for which another answers. Unlike failed ones, they are not tried until they are back.</summary>
    private readonly ConcurrentDictionary<NodeId, string> _impostors = [];
    private readonly Dictionary<NodeId, RingEpoch> _epochs = [];
    private readonly CheckpointClient _entry;
    private Status _newest;
    private int _looks;

    private MemberEndpoints(ClusterAccess access, string entry, string place, Status status)
    {
        _access = access;
        _newest = status;
        _entry = new CheckpointClient(entry, access.Keys);
        _endpoints[status.NodeId] = new CheckpointClient(place, access.Keys);
    }

    public ClusterId Cluster => _newest.Cluster;

    /// <summary>Whether a node that has failed is tried again, at the address that it advertises then.</summary>
    public bool RetriesFailedNodes { get; set; }

    /// <exception cref="NodeUnavailableException">No working endpoint was found for the node.</exception>
    public CheckpointClient this[NodeId node]
    {
        get
        {
            if (_impostors.TryGetValue(node, out var impostor)) throw new NodeUnavailableException(impostor);
            var problem = _problems.GetValueOrDefault(node);
            var mayTry = problem is null || RetriesFailedNodes;
            if (mayTry && _endpoints.TryGetValue(node, out var endpoint)) return endpoint;
            throw new NodeUnavailableException(
                problem ?? "Its HTTP address is not known. If it runs, set its kv-store.listeners.http.public-address.");
        }
    }

    public static async Task<MemberEndpoints> Open(ClusterAccess access, CancellationToken cancelled)
    {
        var (endpoint, status) = await access.AnyNode(cancelled);
        endpoint.Dispose();
        var responder = await access.Members.Responder(status, endpoint.Place, cancelled);
        try
        {
            return new MemberEndpoints(access, endpoint.Place, responder.Place, Parse(status));
        }
        catch (NodeUnavailableException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"the server at {endpoint.Place} is not a node of KvStore; nothing was done. Give a node's HTTP port.");
        }
    }

    /// <summary>Returns the members of the newest ring that any node has.</summary>
    public async Task<IReadOnlyList<NodeId>> Find(CancellationToken cancelled)
    {
        while (true)
        {
            var asked = _endpoints.Keys.Where(node => RetriesFailedNodes || !_problems.ContainsKey(node));
            var statuses = (await Task.WhenAll(asked.Select(node => StatusOf(node, cancelled)))).OfType<Status>().ToList();
            KeepNewestOf(statuses);
            if (RetriesFailedNodes) await Relocate(statuses, cancelled);
            var sought = statuses.SelectMany(status => status.Members)
                .Where(member => !_endpoints.ContainsKey(member.NodeId)).ToList();
            var placed = sought.Where(member => PlaceOf(member) is not null).DistinctBy(member => member.NodeId).ToList();
            foreach (var member in placed) _endpoints[member.NodeId] = new CheckpointClient(PlaceOf(member)!, _access.Keys);
            if (placed.Count > 0) continue;
            if (!sought.Any(member => member.Reachable) || ++_looks > MemberLocator.MaxPolls)
                return ForgetFormerMembers();
            await Task.Delay(MemberLocator.PollEvery, cancelled);
        }
    }

    public void Dispose()
    {
        foreach (var endpoint in _endpoints.Values.Append(_entry)) endpoint.Dispose();
    }

    /// <exception cref="NodeUnavailableException">An id or the epoch is malformed.</exception>
    private static Status Parse(NodeStatus status)
    {
        try
        {
            var cluster = BackupJson.ClusterOf(status.Cluster);
            var epoch = BackupJson.EpochOf(status.RingEpoch);
            var members = status.Members.Select(
                member => new Member(BackupJson.NodeOf(member.NodeId), member.Reachable, member.Http, member.Address));
            return new Status(BackupJson.NodeOf(status.NodeId), cluster, epoch, [.. members], status.Directory);
        }
        catch (Exception problem) when (problem is FormatException or OverflowException)
        {
            throw new NodeUnavailableException($"Its status is not that of a node. {problem.Message}");
        }
    }

    private string? PlaceOf(Member member) =>
        _access.Members.PlaceOf($"{member.NodeId}", member.Http, member.Address, _entry.Place);

    private void KeepNewestOf(List<Status> statuses)
    {
        // After a cold copy is put back, the remembered ring is of a discarded history, and may lack members.
        var hasGoneBack = statuses.Exists(status => status.RingEpoch < _epochs.GetValueOrDefault(status.NodeId));
        if (hasGoneBack) _epochs.Clear();
        foreach (var status in statuses) _epochs[status.NodeId] = status.RingEpoch;
        var candidates = hasGoneBack ? statuses : statuses.Append(_newest);
        _newest = candidates.MaxBy(status => status.RingEpoch)!;
    }

    private List<NodeId> ForgetFormerMembers()
    {
        var members = _newest.Members.Select(member => member.NodeId).ToList();
        foreach (var node in _problems.Keys.Except(members))
            if (_endpoints.TryRemove(node, out var former)) former.Dispose();
        return members;
    }

    /// <summary>Finds the new addresses of failed nodes. If all have failed, only the entry address can tell them.</summary>
    private async Task Relocate(List<Status> statuses, CancellationToken cancelled)
    {
        var places = statuses.SelectMany(status => status.Members).Where(member => member.Reachable)
            .Select(member => (Node: member.NodeId, Place: PlaceOf(member))).ToList();
        if (!_problems.IsEmpty && await FailedNodeAtEntry(cancelled) is { } found) places.Add(found);
        var moved = places.Where(one => one.Place is not null && one.Place != _endpoints.GetValueOrDefault(one.Node)?.Place);
        foreach (var (node, place) in moved.DistinctBy(one => one.Node).ToList())
        {
            if (_endpoints.TryGetValue(node, out var former) && !_problems.ContainsKey(node)) continue;
            _endpoints[node] = new CheckpointClient(place!, _access.Keys);
            former?.Dispose();
        }
    }

    /// <summary>Returns the node that answers at the entry address with its place, if it is one of the failed nodes.</summary>
    private async Task<(NodeId Node, string? Place)?> FailedNodeAtEntry(CancellationToken cancelled)
    {
        try
        {
            var reply = await _entry.AskOnce<NodeStatus>(HttpMethod.Get, "/v1/status", cancelled);
            var status = Parse(reply);
            var isKnownToWork = _endpoints.ContainsKey(status.NodeId) && !_problems.ContainsKey(status.NodeId);
            if (isKnownToWork || status.Cluster != Cluster || IsCopy(status)) return null;
            return (status.NodeId, (await _access.Members.Responder(reply, _entry.Place, cancelled)).Place);
        }
        catch (NodeUnavailableException)
        {
            // The next search tries again.
            return null;
        }
    }

    private async Task<Status?> StatusOf(NodeId node, CancellationToken cancelled)
    {
        try
        {
            var status = Parse(await _endpoints[node].AskOnce<NodeStatus>(HttpMethod.Get, "/v1/status", cancelled));
            if (WhyNotOf(node, status) is not { } mismatch)
            {
                if (status.Directory is { } directory) _directories[node] = directory;
                _impostors.TryRemove(node, out _);
                _problems.TryRemove(node, out _);
                return status;
            }
            _impostors[node] = mismatch;
            _problems[node] = mismatch;
        }
        catch (NodeUnavailableException problem)
        {
            _problems[node] = problem.Message;
        }
        return null;
    }

    private string? WhyNotOf(NodeId node, Status status)
    {
        if (status.NodeId != node || status.Cluster != Cluster)
            return "Another node answers at its HTTP address, which may be that of a load balancer. "
                + "Set its kv-store.listeners.http.public-address to an address that this machine can reach.";
        return IsCopy(status)
            ? $"A node on a copy of its data, in {status.Directory}, answers at its HTTP address. "
                + "Stop the copy. If it replaces the original, start the backup again."
            : null;
    }

    /// <summary>A copy has the same ids. It differs from a moved directory in that the original is still there.</summary>
    private bool IsCopy(Status status)
    {
        if (status.Directory is not { } directory) return false;
        if (_access.Layout is not null && _access.Directory.RunsFromTwin($"{status.NodeId}", directory)) return true;
        var former = _directories.GetValueOrDefault(status.NodeId, directory);
        var areBothHere = former != directory && Directory.Exists(former) && Directory.Exists(directory);
        return areBothHere && !RealPath.AreSame(former, directory);
    }

    /// <summary>The part of a node's status that the search needs, with its ids parsed.</summary>
    private sealed record Status(NodeId NodeId, ClusterId Cluster, RingEpoch RingEpoch, Member[] Members, string? Directory);

    private sealed record Member(NodeId NodeId, bool Reachable, string? Http, string Address);
}
