using System.CommandLine;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Storage;

namespace KvStore.Cli.Backups;

/// <summary>kv backup: copies a running cluster into a folder or S3, once or continuously, or lists the backups there.</summary>
internal sealed class BackupCommand
{
    private const long LowestRate = 1024;

    private readonly Argument<string> _folder = new("folder") { Description = "a directory, or s3://BUCKET/PREFIX" };
    private readonly Option<string?> _rate = new("--rate")
    {
        Description = "bytes per second for all nodes combined, such as 50M (default: no limit)",
    };
    private readonly Option<string?> _keep = new("--keep")
    {
        Description = "a number of backups, or a time such as 12h. Older ones are removed (default: all; with --follow, 7d)",
    };
    private readonly Option<bool> _follow = new("--follow")
    {
        Description = "keep running, so that any second can be restored",
    };
    private readonly Option<bool> _stop = new("--stop")
    {
        Description = "end a continuous backup: the nodes stop keeping logs for it, and reporting it",
    };
    private readonly Option<bool> _strict = new("--strict")
    {
        Description = "fail if the backup might miss an acknowledged write (the default)",
    };
    private readonly Option<bool> _risk = new("--accept-risk")
    {
        Description = "save what the nodes have, even if partitions or acknowledged writes are missing",
    };

    private readonly Option<bool> _quick = new("--quick")
    {
        Description = "trust the files already in the directory, without reading them",
    };
    private readonly Option<bool> _list = new("--list")
    {
        Description = "list the backups and restorable times instead of making a backup",
    };
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly ClusterOptions _cluster = new();

    public static Command Create()
    {
        var verb = new BackupCommand();
        var command = new Command("backup", "Back up the running cluster to a directory or S3, once or continuously.")
        {
            verb._folder, verb._rate, verb._keep, verb._strict, verb._risk, verb._quick, verb._list, verb._yes,
            verb._follow, verb._stop,
        };
        verb._cluster.AddTo(command);
        command.SetAction(verb.Run);
        return command;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancelled)
    {
        const string again = "Earlier backups are unchanged. Run the same command to resume.";
        var path = parsed.GetValue(_folder)!;
        var options = OptionsOf(parsed);
        try
        {
            if (parsed.GetValue(_list)) return BackupReport.List(Destinations.Open(path, cancelled), _cluster.WantsJson(parsed));
            var context = _cluster.Open(parsed, cancelled);
            if (parsed.GetValue(_stop)) return await ContinuousBackup.Stop(context, path);
            if (!parsed.GetValue(_follow)) return await Make(context, path, options);
            var follow = new FollowOptions(options) { Keep = KeepOf(parsed)?.Age ?? FollowOptions.DefaultKeep };
            return await ContinuousBackup.Follow(context, path, follow, Confirmation.IsNeeded(parsed, _yes));
        }
        catch (BackupException refused)
        {
            throw new CliException(ExitCode.Failed, refused.Message);
        }
        catch (StorageException problem)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{problem.Message.TrimEnd('.')}. No backup was made. "
                + $"Check that {path} has room, and that this user may use it. {again}");
        }
        catch (OperationCanceledException) when (cancelled.IsCancellationRequested)
        {
            throw new CliException(ExitCode.Failed, $"stopped; no backup was made. {again}");
        }
    }

    private KeepRule? KeepOf(ParseResult parsed) => KeepRule.Parse(parsed.GetValue(_keep) ?? "");

    private BackupOptions OptionsOf(ParseResult parsed)
    {
        var rate = parsed.GetValue(_rate);
        var keep = parsed.GetValue(_keep);
        var plain = new BackupOptions(TimeProvider.System) { Kv = Installation.Kv };
        var follows = parsed.GetValue(_follow);
        var lists = parsed.GetValue(_list);
        var options = plain with
        {
            BytesPerSecond = ByteSize.Parse(rate ?? ""),
            AcceptsGaps = parsed.GetValue(_risk),
            IsQuick = parsed.GetValue(_quick),
        };
        var isStrict = parsed.GetValue(_strict);
        var hasBackupOptions = keep is not null || isStrict || options != plain;
        var wrong = string.IsNullOrWhiteSpace(parsed.GetValue(_folder)) ? "the folder needs a name"
            : rate is not null && options.BytesPerSecond is not >= LowestRate
                ? $"--rate must be bytes per second, 1K or more, such as 500K or 50M, not '{rate}'"
            : !BackupFolder.IsDestination(parsed.GetValue(_folder)) ? "the destination must be a folder or s3://BUCKET/PREFIX"
            : keep is not null && KeepOf(parsed) is null ? "--keep must be 1 or more, or a time such as 90m, 12h or 7d"
            : follows && KeepOf(parsed) is { Age: null } ? "with --follow, --keep must be a time such as 12h or 7d"
            : follows && (lists || options.AcceptsGaps) ? "--follow cannot be used with --list or --accept-risk"
            : parsed.GetValue(_stop) && (follows || lists || hasBackupOptions)
                ? "--stop cannot be used with the options that make or list backups"
            : options.AcceptsGaps && (keep is not null || isStrict || lists)
                ? "--accept-risk cannot be used with --keep, --strict or --list"
            : lists && hasBackupOptions
                ? "--list cannot be used with --keep, --rate, --strict or --quick"
            : null;
        return wrong is null ? options : throw new CliException(ExitCode.Usage, $"{wrong}; nothing was done.");
    }

    private async Task<int> Make(VerbContext context, string path, BackupOptions options)
    {
        using var endpoints = await MemberEndpoints.Open(context.Cluster, context.Cancelled);
        using var writer = Destinations.OpenWriter(path, endpoints.Cluster, follows: false, context.Cancelled);
        BackupResult result;
        await using (var source = new HttpBackupSource(endpoints, writer.Folder))
        {
            using var progress = new ByteProgress("copying");
            options = options with { Reader = source.Holder, Progress = progress.Show, Remark = HttpVerb.Remark };
            result = await new BackupRun(source, writer, options).Run(context.Cancelled);
        }
        var (removed, isPruned) = await Prune(context.Parsed, writer, result.Manifest);
        BackupReport.Write(writer.Folder, result, removed, isPruned, context.WantsJson);
        return isPruned ? ExitCode.Done : ExitCode.Unknown;
    }

    private static async Task<bool> MayRemove(BackupWriter writer, KeepRule keep, BackupManifest made)
    {
        var surplus = writer.Surplus(keep.Count, keep.CutoffAt(made.Time))
            .Select(old => $"  {old.Name}: {BackupReport.ContentsOf(old.Manifest).Describe()}").ToList();
        if (surplus.Count == 0) return true;
        HttpVerb.Remark(
            $"The new backup has {BackupReport.ContentsOf(made).Describe()}. "
            + $"--keep permanently removes {ProgressLine.Count(surplus.Count, "backup")}:");
        surplus.ForEach(HttpVerb.Remark);
        if (await Confirmation.IsGiven(CancellationToken.None)) return true;
        HttpVerb.Remark("yes was not typed; no backup was removed");
        return false;
    }

    /// <summary>Removes old backups. The new backup is already complete, so it is reported even if this fails.</summary>
    private async Task<(IReadOnlyList<string> Removed, bool IsComplete)> Prune(
        ParseResult parsed, BackupWriter writer, BackupManifest made)
    {
        var isRequested = KeepOf(parsed) is not null;
        try
        {
            var keep = KeepOf(parsed) ?? KeepRule.All;
            if (Confirmation.IsNeeded(parsed, _yes) && !await MayRemove(writer, keep, made)) keep = KeepRule.All;
            var (removed, inUse, unreadable) = writer.Prune(keep.Count, keep.CutoffAt(made.Time));
            foreach (var name in inUse)
                HttpVerb.Remark($"backup {name} was not removed: it is being restored or verified. The next --keep tries again.");
            foreach (var name in unreadable)
                HttpVerb.Remark(
                    $"warning: {writer.Folder.ManifestPath(name)} cannot be read, so no space was freed. "
                    + "If a later release wrote it, update kv. Otherwise delete it to discard that backup.");
            return (removed, IsComplete: !isRequested || unreadable.Count == 0);
        }
        catch (Exception problem) when (problem is StorageException or BackupException)
        {
            HttpVerb.Remark(
                $"warning: not all old files were removed. {problem.Message.TrimEnd('.')}. The next backup tries again.");
            return ([], IsComplete: !isRequested);
        }
    }
}
