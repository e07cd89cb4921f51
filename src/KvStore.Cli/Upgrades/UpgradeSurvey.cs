using KvStore.Cli.Nodes;
using KvStore.Core.Coordination;
using KvStore.Http.Contracts.Buckets;
using KvStore.Http.Contracts.Maintenance;
using KvStore.Http.Contracts.Membership;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Upgrades;

/// <summary>
/// Collects the state of a cluster's members. It only reads, and uses only routes that the previous release also has.
/// </summary>
/// <param name="cluster">The cluster. The first node that responds supplies the member list.</param>
/// <param name="asksOthers">Whether to query the other members too.</param>
internal sealed class UpgradeSurvey(ClusterAccess cluster, bool asksOthers)
{
    public async Task<ClusterFacts> Take(CancellationToken cancelled)
    {
        var (endpoint, status) = await cluster.AnyNode(cancelled);
        using (endpoint)
        {
            var buckets = await endpoint.Get<BucketsResponse>("/v1/buckets?counts=false", cancelled);
            var nodes = (await cluster.Members.AllIn(status, endpoint.Place, cancelled)).ToDictionary(node => node.Id!);
            var members = await Task.WhenAll(status.Members.Select(member =>
                asksOthers || member.NodeId == status.NodeId
                    ? Ask(member, nodes[member.NodeId], cancelled)
                    : Task.FromResult(Heard(member))));
            return new ClusterFacts(
                status.Level, [.. members.OrderBy(member => member.Address, StringComparer.Ordinal)],
                [.. buckets.Buckets.Select(BucketOf)])
            {
                HidesBuckets = !(await OwnAccount.At(endpoint, cancelled)).Rights.Buckets.IsAll,
                Sites = status.Sites?.Count(site => site.Members > 0) ?? 0,
            };
        }
    }

    private async Task<MemberFacts> Ask(NodeStatus.Member member, NodeTarget node, CancellationToken cancelled)
    {
        var heard = Heard(member);
        if (!node.HasPlace) return Silent("it advertises no HTTP address that other machines can reach.");
        using var endpoint = cluster.ClientOf(node);
        try
        {
            var status = await endpoint.GetStatus(cancelled);
            var highest = status.Members.Where(own => own.NodeId == heard.Id).Max(own => own.HighestLevel);
            return heard with
            {
                HighestClusterVersion = highest,
                Reported = await Facts(endpoint, status, cancelled),
            };
        }
        catch (CliException problem)
        {
            return Silent(problem.Message);
        }

        MemberFacts Silent(string why) => heard with
        {
            Silence = member.Reachable
                ? $"is running, but could not be queried: {why} If its port is not open to this machine, "
                    + "check on each node with --this-node."
                : $"does not answer. Start it. If it is lost, see {Installation.Kv} replace.",
        };
    }

    private async Task<NodeFacts> Facts(NodeHttpClient endpoint, NodeStatus status, CancellationToken cancelled)
    {
        var ring = await endpoint.GetRing(cancelled);
        var transfers = await endpoint.Get<TransfersResponse>("/v1/ring/transfers", cancelled);
        var hints = await endpoint.Get<HintsResponse>("/v1/hints", cancelled);
        var stats = await endpoint.Get<StatsResponse>("/v1/stats", cancelled);
        var missed = status.Members.Where(other => !other.Reachable || other.HighestLevel is null);
        var release = Version.TryParse(status.Version, out var version) ? version : new Version();
        var problems = CopyProblem.In(status).ToLookup(problem => problem.Node == status.NodeId);
        return new NodeFacts(release, status.CanDo, status.RingEpoch)
        {
            IsReady = status.Ready,
            Misses = [.. missed.Select(other => cluster.NameOf(other.NodeId))],
            IsRingChanging = ring.Changing || ring.Proposing,
            IsMigrating = status.Migrating == true,
            Transfers = transfers.Filling.Count + transfers.Sending.Count,
            IncompletePartitions = status.Incomplete,
            Hints = hints.Hints,
            IsDiskFull = stats.DiskFull,
            IsDamaged = stats.Damage > 0,
            Problems = [.. problems[true]],
            ProblemsOfOthers = [.. problems[false].Select(problem => problem with { Node = cluster.NameOf(problem.Node) })],
        };
    }

    private MemberFacts Heard(NodeStatus.Member member) =>
        new(cluster.NameOf(member.NodeId), member.NodeId, member.Address, member.HighestLevel);

    private static BucketFacts BucketOf(BucketsResponse.Bucket bucket) => new(
        bucket.Name, bucket.Policy == "strong",
        Quorum.Create(bucket.N, bucket.R, bucket.W, bucket.Pr, bucket.Pw, bucket.Dw, bucket.Sloppy));
}
