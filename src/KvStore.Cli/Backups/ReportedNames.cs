using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Backups;

/// <summary>Reads the names of a cluster's continuous backups from a node's status.</summary>
internal static class ReportedNames
{
    /// <param name="context">The command.</param>
    /// <param name="folder">The archive whose name is in question.</param>
    /// <param name="writer">Its writer, if the command has one.</param>
    public static async Task<FollowerNames> Ask(VerbContext context, BackupFolder folder, BackupWriter? writer)
    {
        var (endpoint, status) = await context.Cluster.AnyNode(context.Cancelled);
        endpoint.Dispose();
        var reported = status.Backups.ToDictionary(backup => backup.Name, TimeOf);
        var isStillAt = FollowerNames.LookBeside(
            folder, writer, place => Destinations.Open(place, context.Cancelled).ReadCatalog());
        return new FollowerNames(reported, isStillAt) { Kv = Installation.Kv };
    }

    private static DateTimeOffset? TimeOf(NodeStatus.Backup backup) =>
        backup.Lost ? FollowerNames.Lost : backup.RestorableThrough;
}
