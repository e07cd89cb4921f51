using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;

namespace KvStore.Cli.Backups;

/// <summary>Implements <c>kv backup --follow</c> and <c>--stop</c>.</summary>
internal static class ContinuousBackup
{
    public static async Task<int> Follow(VerbContext context, string destination, FollowOptions options, bool asks)
    {
        using var endpoints = await MemberEndpoints.Open(context.Cluster, context.Cancelled);
        endpoints.RetriesFailedNodes = true;
        string? name = null;
        FollowedFolder? folder = null;
        while (true)
        {
            using var writer = Destinations.OpenWriter(destination, endpoints.Cluster, follows: true, context.Cancelled);
            if (writer.Folder.IsLocal) folder ??= new FollowedFolder(writer.Folder.Path);
            await using var source = new HttpBackupSource(endpoints, writer.Folder);
            if (asks && name is null) await Confirm(source, writer, options.Keep, context.Cancelled);
            name ??= await ChooseName(context, writer, FollowOptions.ReaderPrefix + source.Holder);
            try
            {
                writer.BeginFollowing(name);
                return await Follow(context, source, writer, options);
            }
            catch (DestinationLostException lost) when (folder?.MayBeginAgain(name) == true)
            {
                Log($"{lost.What} The backup begins again there.");
            }
        }
    }

    private static async Task<string> ChooseName(VerbContext context, BackupWriter writer, string derived)
    {
        var names = await ReportedNames.Ask(context, writer.Folder, writer);
        var (name, remark) = names.Choose(writer.Catalog, writer.Folder.Path, derived, Guid.NewGuid());
        if (remark is not null) Log(remark);
        return name;
    }

    private static async Task<int> Follow(VerbContext context, ILogSource source, BackupWriter writer, FollowOptions options)
    {
        Log($"following the cluster into {writer.Folder.Path}");
        var logged = options with { Backup = options.Backup with { Remark = Log }, EventsIn = LogEvents.In };
        var follower = new ArchiveFollower(source, writer, logged, LogEvents.RingIn);
        try
        {
            await follower.Run(context.Cancelled);
        }
        catch (OperationCanceledException) when (context.Cancelled.IsCancellationRequested)
        {
            Log("stopped. The nodes keep their logs: run the same command to continue, or end the backup with --stop.");
        }
        var last = follower.LastIntact is { } moment ? TimelineReport.Text(moment.Time) : null;
        if (context.WantsJson) Json.Write(new { schema = 1, outcome = "done", folder = writer.Folder.Path, restorable = last });
        else Console.WriteLine($"last restorable time: {last ?? "none"}");
        return ExitCode.Done;
    }

    /// <summary>The name that kv status shows can stand in for a destination that no longer exists.</summary>
    public static async Task<int> Stop(VerbContext context, string destination)
    {
        var isName = destination.StartsWith(FollowOptions.ReaderPrefix, StringComparison.Ordinal) && !Path.Exists(destination);
        var reader = (isName ? destination : await NameOf(context, destination))
            ?? throw new CliException(
                ExitCode.Failed,
                $"{destination} has no continuous backup; nothing was done. Give the name that {Installation.Kv} status shows.");
        using var endpoints = await MemberEndpoints.Open(context.Cluster, context.Cancelled);
        List<string> failures = [];
        foreach (var node in await endpoints.Find(context.Cancelled))
        {
            try
            {
                await endpoints[node].Tell(HttpMethod.Delete, HttpBackupSource.ReaderPath(node, reader), context.Cancelled);
            }
            catch (NodeUnavailableException problem)
            {
                failures.Add($"\n  node {node.Short()}: {problem.Message}");
            }
        }
        if (failures.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"the backup has ended, except on these nodes. Run the command again when they are up.{string.Concat(failures)}");
        if (context.WantsJson) Json.Write(new { schema = 1, outcome = "done", name = reader });
        else Console.WriteLine($"the nodes no longer keep their logs for {destination}. What it holds can still be restored.");
        return ExitCode.Done;
    }

    /// <summary>Refuses a copy, because its name would end the original.</summary>
    private static async Task<string?> NameOf(VerbContext context, string destination)
    {
        var folder = Destinations.Open(destination, context.Cancelled);

        // The nodes are asked first, because a running follower makes their times later than those of an earlier catalog.
        var names = await ReportedNames.Ask(context, folder, writer: null);
        var catalog = folder.ReadCatalog(out _);
        if (!names.IsCopy(catalog, folder.Path)) return catalog.Reader;
        throw new CliException(
            ExitCode.Failed,
            $"{destination} is a copy of the backup {catalog.Reader}, and the nodes keep no logs for the copy; nothing was done. "
            + $"To end the original, run {Installation.Kv} backup {catalog.Reader} --stop");
    }

    private static async Task Confirm(HttpBackupSource source, BackupWriter writer, TimeSpan keep, CancellationToken cancelled)
    {
        var cutoff = new KeepRule(1, keep).CutoffAt(await ClusterTime(source, cancelled));
        var old = writer.Surplus(keep: 0, cutoff, hasSure: true).Select(backup => backup.Name).ToList();
        if (old.Count == 0) return;
        HttpVerb.Remark($"These backups are older than --keep, and will be removed permanently: {string.Join(", ", old)}");
        await Confirmation.Require(cancelled);
    }

    /// <summary>Returns the median of the nodes' clocks, or this machine's time if no node replies.</summary>
    private static async Task<DateTimeOffset> ClusterTime(HttpBackupSource source, CancellationToken cancelled)
    {
        List<DateTimeOffset> clocks = [];
        foreach (var node in await source.Members(cancelled))
        {
            try
            {
                clocks.Add((await source.Position(node, cancelled)).Time);
            }
            catch (NodeUnavailableException)
            {
                // The follower reports the node.
            }
        }
        return clocks.Count == 0 ? DateTimeOffset.UtcNow : Moment.Median(clocks, DateTimeOffset.UtcNow);
    }

    private static void Log(string message) => HttpVerb.Remark($"{TimelineReport.Text(DateTimeOffset.UtcNow)} {message}");
}
