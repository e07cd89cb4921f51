using System.Text.Json;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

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
        var reported = status.Items("backups").ToDictionary(backup => backup.Text("name"), TimeOf);
        var isStillAt = FollowerNames.LookBeside(
            folder, writer, place => Destinations.Open(place, context.Cancelled).ReadCatalog());
        return new FollowerNames(reported, isStillAt) { Kv = Installation.Kv };
    }

    private static DateTimeOffset? TimeOf(JsonElement backup)
    {
        if (backup.TryGetProperty("lost", out var lost) && lost.GetBoolean()) return FollowerNames.Lost;
        var time = backup.GetProperty("restorable_through");
        return time.ValueKind == JsonValueKind.String ? time.GetDateTimeOffset() : null;
    }
}
