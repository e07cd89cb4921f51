using System.Text.Json;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Coordination;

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
            if (!IsNodeStatus(status))
                throw new CliException(
                    ExitCode.Failed,
                    $"the server at {endpoint.Place} is not a node of KvStore; nothing was changed. "
                    + "Check that this is a node's HTTP port.");
            var buckets = await endpoint.Get("/v1/buckets?counts=false", cancelled);
            var nodes = (await cluster.Members.AllIn(status, endpoint.Place, cancelled)).ToDictionary(node => node.Id!);
            var members = await Task.WhenAll(status.Items("members").Select(member =>
                asksOthers || member.Text("node_id") == status.Text("node_id")
                    ? Ask(member, nodes[member.Text("node_id")], cancelled)
                    : Task.FromResult(Heard(member))));
            return new ClusterFacts(
                status.Number("level"), [.. members.OrderBy(member => member.Address, StringComparer.Ordinal)],
                [.. buckets.Items("buckets").Select(BucketOf)])
            {
                HidesBuckets = !(await OwnAccount.At(endpoint, cancelled)).Rights.Buckets.IsAll,
                Sites = status.Items("sites").Count(site => site.Number("members") > 0),
            };
        }
    }

    private async Task<MemberFacts> Ask(JsonElement member, NodeTarget node, CancellationToken cancelled)
    {
        var heard = Heard(member);
        if (!node.HasPlace) return Silent("it advertises no HTTP address that other machines can reach.");
        using var endpoint = cluster.ClientOf(node);
        try
        {
            var status = await endpoint.Get("/v1/status", cancelled);
            if (!IsNodeStatus(status)) return Silent($"a different server responds at {node.Place}.");
            var highest = status.Items("members").Where(own => own.Text("node_id") == heard.Id)
                .Max(own => Optional(own, "highest_level"));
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
            Silence = member.Is("reachable")
                ? $"is running, but could not be queried: {why} If its port is not open to this machine, "
                    + "check on each node with --this-node."
                : $"does not answer. Start it. If it is lost, see {Installation.Kv} replace.",
        };
    }

    private async Task<NodeFacts> Facts(NodeHttpClient endpoint, JsonElement status, CancellationToken cancelled)
    {
        var ring = await endpoint.Get("/v1/ring", cancelled);
        var transfers = await endpoint.Get("/v1/ring/transfers", cancelled);
        var hints = await endpoint.Get("/v1/hints", cancelled);
        var stats = await endpoint.Get("/v1/stats", cancelled);
        var missed = status.Items("members").Where(other => !other.Is("reachable") || Optional(other, "highest_level") is null);
        var release = Version.TryParse(status.Text("version"), out var version) ? version : new Version();
        var problems = CopyProblem.In(status).ToLookup(problem => problem.Node == status.Text("node_id"));
        return new NodeFacts(release, status.Number("can_do"), status.Text("ring_epoch"))
        {
            IsReady = status.Is("ready"),
            Misses = [.. missed.Select(other => cluster.NameOf(other.Text("node_id")))],
            IsRingChanging = ring.Is("changing") || ring.Is("proposing"),
            IsMigrating = status.Is("migrating"),
            Transfers = transfers.Items("filling").Count() + transfers.Items("sending").Count(),
            IncompletePartitions = status.Number("incomplete"),
            Hints = hints.Number("hints"),
            IsDiskFull = stats.Is("disk_full"),
            IsDamaged = stats.Number("damage") > 0,
            Problems = [.. problems[true]],
            ProblemsOfOthers = [.. problems[false].Select(problem => problem with { Node = cluster.NameOf(problem.Node) })],
        };
    }

    private MemberFacts Heard(JsonElement member) =>
        new(
            cluster.NameOf(member.Text("node_id")), member.Text("node_id"), member.Text("address"),
            Optional(member, "highest_level"));

    private static bool IsNodeStatus(JsonElement status) =>
        status.ValueKind == JsonValueKind.Object && status.Items("members").Any();

    private static BucketFacts BucketOf(JsonElement bucket) => new(
        bucket.Text("name"), bucket.Text("policy") == "strong",
        Quorum.Create(
            bucket.Number("n"), bucket.Number("r"), bucket.Number("w"), bucket.Number("pr"), bucket.Number("pw"),
            bucket.Number("dw"), bucket.Is("sloppy")));

    private static int? Optional(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? element.Number(name) : null;
}
