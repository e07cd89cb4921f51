using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Api;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.WebUi.History;
using KvStore.Http.WebUi.Playing;
using KvStore.Http.WebUi.Responses;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.Clocks;
using KvStore.Node.Health;
using KvStore.Ports;
using KvStore.Ports.Runtime;
using Microsoft.AspNetCore.Http;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi;

/// <summary>This node's view of the whole cluster in one response, which the web UI polls every second. Thread-safe.</summary>
internal sealed class ClusterView
{
    private readonly KvNode _node;
    private readonly Playground? _playground;
    private readonly ReportCache _reports;
    private readonly SiteView _sites;
    private readonly NodeClock _clock;
    private readonly ClusterHistory _history;

    public ClusterView(KvNode node, Playground? playground)
    {
        _node = node;
        _playground = playground;
        _sites = new SiteView(node);
        _reports = new ReportCache(Ask, ListenerRuntime.Machine.Time);
        _clock = NodeClock.Get(node.Disk.ActorSystem);
        _history = new ClusterHistory($"{node.Settings.Id}.{node.Disk.Data.StartNumber}", () => _clock.Now);
    }

    /// <param name="login">The web UI's login. A change of its rights is a new epoch, so the buckets are sent again.</param>
    /// <param name="epoch">The cluster and epoch of the ring that the web UI has. An unchanged ring is not sent again.</param>
    /// <param name="focus">The node whose heartbeats are shown. Those of all members would grow quadratically.</param>
    /// <param name="historyCursor">The cursor of the history that the web UI has. Only later changes are sent.</param>
    public async Task<IResult> Show(Login login, string? epoch, string? focus, string? historyCursor)
    {
        var looked = NodeId.TryParse(focus ?? "", out var id) ? id : _node.Settings.Id;
        await _reports.Refresh(_node.Ring.Members.Select(member => member.Id), looked);
        RecordEvents();
        var ring = _node.Ring;
        var rights = login.Rights;
        var safety = _node.Safety;
        var playground = rights.Allows(Access.Of(Role.Admin)) ? _playground : null;
        var mayReadSlowLog = SlowLogView.Rule.Refusal(login, namedAccount: null) is null;
        return WebUiResponses.Of(new ClusterResponse(
            Self: _node.Settings.Id,
            Version: Release.Version,
            Now: _clock.Now,
            Account: new ClusterResponse.Login(login.Account, rights.Role.Name(), mayReadSlowLog),
            Ring: epoch == $"{ring.Cluster}/{ring.Epoch}" ? null : Shown(ring, rights),
            Nodes: [.. ring.Members.Select(member => Shown(member.Id, member.Id == looked))],
            RemainingSeconds: _node.Moves.Measure().RemainingSeconds,
            Safety: new ClusterResponse.Condition(safety.Label, safety.Summary, [.. safety.Problems.Select(Shown)]),
            Backups: [.. _node.Backups.Select(Shown)],
            History: _history.ChangesSince(historyCursor),
            Sites: _sites.Show(ring),
            Network: playground?.ShowNetwork(),
            Playground: playground?.Show(member => _node.IsReachable(member) && !_reports.Of(member).IsSilent)));
    }

    public async Task<IResult> OwnReport() =>
        WebUiResponses.Of((await MemberReports.Ask(_node, _node.Settings.Id, new AskReport(_node.Settings.Id)))?.Report);

    /// <summary>Adds to the history what has changed in the ring and among its members. It sends no message.</summary>
    public void RecordEvents() => _history.Observe(() => ClusterCondition.Of(_node));

    private static ClusterResponse.Problem Shown(SafetyProblem problem) =>
        new(problem.Kind, problem.Node, problem.What, problem.Remedy);

    private static ClusterResponse.Backup Shown(BackupStatus backup) => new(
        Name: backup.Name,
        From: backup.RestorableFrom?.ToUnixTimeMilliseconds(),
        Through: backup.RestorableThrough?.ToUnixTimeMilliseconds(),
        AgeSeconds: backup.AgeSeconds,
        Stalled: backup.IsStalled,
        Lost: backup.IsLost,
        Summary: backup.Summary,
        Remedy: backup.Remedy);

    private ClusterResponse.Member Shown(NodeId member, bool withHeartbeats)
    {
        var (report, silent) = _reports.Of(member);
        return new ClusterResponse.Member(
            Reachable: _node.IsReachable(member),
            Silent: silent,
            Slow: _node.ReportedSlowReasonOf(member)?.Describe() ?? "",
            Http: _node.DescriptionOf(member)?.Http ?? "",
            Report: report is Report whole && !withHeartbeats ? whole with { Heartbeats = [] } : report);
    }

    private static ShownRing Shown(Ring ring, Rights rights)
    {
        var places = ring.Members.Index().ToDictionary(member => member.Item.Id, member => member.Index);
        var lists = ring.Partitions.Select(partition => ring.PreferenceList(partition, ring.Replicas)).ToList();
        var quorum = ring.InForce(ring.Buckets.Find(BucketName.Default)!.Quorum);
        var members = ring.Members.Select(
            member => new ShownRing.Member(member.Id, member.Address, member.Rack, member.Status.ToString().ToLowerInvariant()));
        var buckets = ring.Buckets.Definitions.Where(bucket => rights.MayRead(bucket.Name))
            .Select(bucket => new ShownRing.Bucket(bucket.Name.Value, bucket.IsStrong, SpareCopies(ring, bucket)));
        var databases = Databases.Names.Except(ring.Buckets.Definitions.Select(bucket => bucket.Name))
            .Where(name => ring.Buckets.Find(name) is not null && rights.MayRead(name));
        var moves = lists.Where(list => list.IsMoving || ring.PhaseOf(list.Partition) == MovePhase.Waiting)
            .Select(list => new ShownRing.Move(
                list.Partition.Value, list.IsMoving, PlacesOf(list.OldPrimaries), PlacesOf(ring.NextPrimaries(list.Partition))));
        return new ShownRing(
            Cluster: ring.Cluster.ToString(),
            Epoch: ring.Epoch,
            Replicas: ring.Replicas,
            Changing: ring.IsChanging,
            Quorum: new NodeStatus.QuorumSizes(quorum.N, quorum.R, quorum.W),
            Members: [.. members],
            Buckets: [.. buckets],
            Databases: [.. databases.Select(name => name.Value)],
            Owners: [.. lists.Select(list => PlacesOf(list.Primaries))],
            Moves: [.. moves],
            Moved: ring.Phases.Count(phase => phase == MovePhase.Done));

        int[] PlacesOf(IEnumerable<NodeId> nodes) => [.. nodes.Select(node => places[node])];
    }

    /// <summary>Returns the number of a key's primaries that can be down while reads and writes still succeed.</summary>
    private static int SpareCopies(Ring ring, BucketDefinition bucket)
    {
        var quorum = ring.InForce(bucket.IsStrong ? Quorum.OfMajorities(ring.CopiesOf(bucket)) : bucket.Quorum);
        return bucket.IsStrong ? (quorum.N - 1) / 2 : quorum.N - Math.Max(quorum.R, quorum.W);
    }

    private async Task<object?> Ask(NodeId member)
    {
        if (!_node.IsReachable(member))
            return _playground is null ? null : await _playground.ReportAcrossNetworkPartition(member);
        var ask = new AskReport(_node.Settings.Id) { HistoryAfter = _history.LastSampleOf(member) };
        if (await MemberReports.Ask(_node, member, ask) is not { } reported) return null;
        _history.Add(member, reported.History);
        return reported.Report;
    }
}
