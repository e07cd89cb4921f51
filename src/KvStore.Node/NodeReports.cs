using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Node.Gossip;
using KvStore.Node.Hints;
using KvStore.Node.RingOwner;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Node;

/// <summary>Collects a node's report from its components on demand. Thread-safe.</summary>
internal static class NodeReports
{
    public static async Task<Reported> Gather(
        NodeContext node, NodeSupervisorActor.Started parts, IActorRef gossip, TimeSpan running, AskReport ask)
    {
        var timeout = node.Settings.Timeouts.Request;
        var heartbeats = await gossip.Ask<ImmutableArray<HeartbeatStatus>>(GossipActor.GetHeartbeats.Instance, timeout);
        var status = await parts.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, timeout);
        var hints = await parts.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, timeout);
        var compared = await parts.AntiEntropy.Ask<AntiEntropyStatus>(AntiEntropyActor.GetStatus.Instance, timeout);
        var ring = node.Ring.Value!;
        var healing = new HealingFigures(
            [.. hints.ByPrimary.Select(primary => new HintsFor(primary.Primary, primary.Hints))], hints.Delivered, compared.Done,
            compared.KeysReceived);
        var move = node.Moves.Measure();
        var report = new Report(
            node.Start.Number, (long)running.TotalMilliseconds, ring.Epoch, status.Staged.Length, RequestCounters.Times.Read(),
            DiskOf(node), healing, [.. ring.Members.Select(member => member.Id).Where(member => !node.IsReachable(member))],
            heartbeats)
        {
            Received = new ReceivedImages(move.BytesReceived, move.ReceiveRate),
            Process = NodeActivity.MeasureProcess(),
        };
        return new Reported(report)
        {
            History = ask.HistoryAfter is { } after ? node.Activity.History.After(after) : [],
            SlowLog = ask.SlowCommands > 0 ? node.Activity.ReadSlowLog(ask.SlowCommands) : null,
        };
    }

    private static DiskFigures DiskOf(NodeContext node)
    {
        var store = node.Disk.Store.Statistics();
        var (free, total) = node.Settings.Storage.InMemory ? default : SpaceAt(node.Settings.Storage.Directory);
        var rows = node.Disk.Rows;
        var records = node.Disk.AllKeys + rows.Items + rows.Events;
        return new DiskFigures(
            records, store.Levels.Sum(level => level.Bytes) + store.MemtableBytes, free, total, store.DiskIsFull,
            store.Damage.Count, node.IncompletePartitions);
    }

    private static (long Free, long Total) SpaceAt(string directory)
    {
        try
        {
            var drive = new DriveInfo(Path.GetFullPath(directory));
            return (drive.AvailableFreeSpace, drive.TotalSize);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return default; // the directory is not on the real file system
        }
    }
}
