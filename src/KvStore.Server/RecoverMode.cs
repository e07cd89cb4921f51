using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Membership;
using KvStore.Node;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;

namespace KvStore.Server;

/// <summary>
/// Implements <c>--recover</c>: prints as JSON a stopped node's ring, and the ring that would result without the lost nodes. With
/// <c>--confirmed</c>, it stores the new ring. If recovery is refused, the exit code is 1, <c>refusal</c> gives the reason, and
/// nothing is changed. With <c>--accept-risk --confirmed</c> and no lost node, it readmits a restored directory.
/// </summary>
internal static class RecoverMode
{
    public static async Task<int> Run(
        NodeConfiguration configuration, NodeSettings settings, NodeStartup startup, ServerArguments arguments)
    {
        var lost = new HashSet<NodeId>();
        foreach (var text in arguments.Lost)
        {
            if (!NodeId.TryParse(text, out var id))
                throw new SettingsException([$"--lost {text}: must be the id of a node, 32 hexadecimal digits"]);
            lost.Add(id);
        }
        await using var recovery = await RingRecovery.Open(configuration.Settings, settings, startup);
        if (lost.Count > 0) lost = DisasterRecovery.AllLost(recovery.Ring, lost, recovery.Node);
        var refusal = lost.Count == 0 ? null : recovery.Refusal(lost, arguments.AcceptsRisk);
        var next = refusal is null && lost.Count > 0 ? recovery.After(lost, arguments.AcceptsRisk) : null;
        if (next is not null && arguments.IsConfirmed) next = await recovery.Begin(next);
        if (lost.Count == 0 && arguments is { AcceptsRisk: true, IsConfirmed: true }) recovery.Readmit();
        var risk = DisasterRecovery.RiskOf(recovery.Ring, lost);
        var ring = recovery.Ring;
        var report = new RecoveryReport(
            NodeId: recovery.Node.ToString(),
            Cluster: ring.Cluster.ToString(),
            Epoch: ring.Epoch.ToString(),
            Generation: ring.Epoch.Generation,
            Number: ring.Epoch.Number,
            Partitions: ring.PartitionCount,
            Members: [.. ring.Members.Select(member => new RecoveryReport.Member(member.Id.ToString(), member.Address))],
            Lost: [.. lost.Select(node => node.ToString())],
            Refusal: refusal,
            NextEpoch: next?.Epoch.ToString(),
            Gone: risk.Gone,
            Doubtful: risk.Doubtful,
            Consequences: next is null ? [] : [.. DisasterRecovery.Consequences(ring, next)],
            RaisesLevel: next?.Level > ring.Level,
            Written: next is not null && arguments.IsConfirmed);
        Console.WriteLine(JsonSerializer.Serialize(report, ApiJson.Escaping));
        return refusal is null ? NodeExitCode.Stopped : NodeExitCode.HadToStop;
    }
}
