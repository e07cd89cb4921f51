using KvStore.Core.Cells;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Registers;
using KvStore.Upgrade.Rings;
using KvStore.Upgrade.SloppyCommits;
using KvStore.Wire;

namespace KvStore.Upgrade;

/// <summary>
/// Converts the data of a stopped cluster to cluster version 6 (docs/internals/formats/old-formats.md).
/// <para>Invariants: (1) all directories are marked before any data changes; (2) every step can be repeated; (3) no directory
/// loses its mark or its registers before all steps have ended in all directories.</para>
/// </summary>
internal static class ClusterConversion
{
    /// <param name="nodes">The nodes of one cluster.</param>
    /// <param name="acceptsRisk">Whether members may be missing, or follow those that were converted without them.</param>
    /// <param name="now">The current time.</param>
    /// <exception cref="DataSetException">The conversion was refused, or has failed.</exception>
    public static void Run(IReadOnlyList<StoppedNode> nodes, bool acceptsRisk, DateTimeOffset now)
    {
        RequireOneCluster(nodes);
        try
        {
            if (nodes.Any(node => node.WhyNotAlone() is not null)) ConvertTogether(nodes, acceptsRisk, now);
            else foreach (var node in nodes) node.ConvertAlone();
        }
        catch (Exception problem) when (
            problem is StorageException or WireFormatException or RowsUnavailableException or CellsException)
        {
            throw Unfinished(problem is RowsUnavailableException { InnerException: { } cause } ? cause : problem);
        }
    }

    private static void ConvertTogether(IReadOnlyList<StoppedNode> given, bool acceptsRisk, DateTimeOffset now)
    {
        // A node without a ring has stored no data, and learns the converted ring when it starts.
        var nodes = given.Where(node => node.Ring is not null).ToList();
        var newest = nodes.Select(node => node.Ring!).MaxBy(ring => ring.Epoch)!;
        var missing = newest.Members.Where(member => !newest.IsLost(member.Id) && !given.Any(node => node.Id == member.Id))
            .Select(member => $"{member.Id} ({member.Address})").ToList();
        if (missing.Count > 0 && !acceptsRisk)
            throw new DataSetException(
                $"The data directories of these members are missing: {string.Join(", ", missing)}. Nothing was changed. "
                + "Run kv upgrade DIR... with the directory of every member. If one is lost permanently, add --accept-risk: "
                + "writes that only the missing members have are then lost.");

        LateDirectories.Check(nodes, newest, acceptsRisk);

        var converted = OldRings.AfterConversion(newest);
        var members = nodes.FindAll(node => converted.Contains(node.Id));
        foreach (var node in nodes) node.BeginConversion();
        new SloppyConversion(members, converted).Run(keepsDecisions: missing.Count > 0);
        new RegisterConversion(members, newest, converted, now).Run();
        foreach (var node in nodes) node.MarkImported();
        foreach (var node in nodes) node.EndConversion(converted);
    }

    private static void RequireOneCluster(IReadOnlyList<StoppedNode> nodes)
    {
        if (nodes.FirstOrDefault(node => node.Ring?.Level > ClusterVersion.Highest) is { } newer)
            throw new DataSetException(
                $"{newer.Directory} has cluster version {newer.Ring!.Level}, so a newer release wrote it. Nothing was changed. "
                + "Use that release.");
        var clusters = nodes.Where(node => node.Ring is not null).DistinctBy(node => node.Ring!.Cluster).ToList();
        if (clusters is [var first, var second, ..])
            throw new DataSetException(
                $"{first.Directory} belongs to cluster {first.Ring!.Cluster}, and {second.Directory} to cluster "
                + $"{second.Ring!.Cluster}. Nothing was changed. Convert one cluster at a time.");
        if (nodes.GroupBy(node => node.Id).FirstOrDefault(copies => copies.Count() > 1) is { } twins)
            throw new DataSetException(
                $"{string.Join(" and ", twins.Select(node => node.Directory))} hold the data of the same node, {twins.Key}. "
                + "Nothing was changed. Give only the directory from which that node will start.");
    }

    private static DataSetException Unfinished(Exception problem)
    {
        const string LeaveOut = "Run kv upgrade again without the damaged directory and with --accept-risk, or restore a backup.";
        var (cause, advice) = problem switch
        {
            CorruptionException damage => ($"{damage.File} is damaged at offset {damage.Offset}: {damage.Detail}", LeaveOut),
            StorageException => (problem.Message, "Free space or correct the fault, and repeat the command or the start."),
            _ => (problem.Message, LeaveOut),
        };
        return new DataSetException(
            $"The conversion is unfinished: {cause.TrimEnd('.')}. No data was lost, but no node starts on a directory until its "
            + $"conversion has ended. {advice}");
    }
}
