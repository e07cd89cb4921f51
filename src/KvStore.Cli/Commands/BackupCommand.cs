using System.CommandLine;
using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Data.Backups;
using KvStore.Storage;

namespace KvStore.Cli.Commands;

/// <summary>kv backup: copies a running cluster into a folder, or lists the backups there.</summary>
internal sealed class BackupCommand
{
    private const long LowestRate = 1024;

    private readonly Argument<string> _folder = new("folder") { Description = "the directory for this cluster's backups" };
    private readonly Option<string?> _rate = new("--rate")
    {
        Description = "bytes per second for all nodes combined, such as 50M (default: no limit)",
    };
    private readonly Option<int?> _keep = new("--keep")
    {
        Description = "the number of backups to keep. Older ones are removed (default: keep all)",
    };
    private readonly Option<bool> _strict = new("--strict")
    {
        Description = "fail if the backup might miss an acknowledged write",
    };
    private readonly Option<bool> _risk = new("--accept-risk")
    {
        Description = "save the other partitions even if some have no complete copy",
    };

    private readonly Option<bool> _quick = new("--quick")
    {
        Description = "trust the files already in the directory, without reading them",
    };
    private readonly Option<bool> _list = new("--list")
    {
        Description = "list the backups in the directory instead of making one",
    };
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly ClusterOptions _cluster = new();

    public static Command Create()
    {
        var verb = new BackupCommand();
        var command = new Command("backup", "Back up the running cluster to a directory. Later backups copy only what is new.")
        {
            verb._folder, verb._rate, verb._keep, verb._strict, verb._risk, verb._quick, verb._list, verb._yes,
        };
        verb._cluster.AddTo(command);
        command.SetAction(verb.Run);
        return command;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancelled)
    {
        const string again = "Earlier backups are unchanged. Run the same command to resume.";
        var (path, options) = (parsed.GetValue(_folder)!, OptionsOf(parsed));
        try
        {
            return parsed.GetValue(_list)
                ? BackupReport.List(BackupFolder.Open(path), _cluster.WantsJson(parsed))
                : await Make(_cluster.Open(parsed, cancelled), path, options);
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

    private BackupOptions OptionsOf(ParseResult parsed)
    {
        var (rate, keep) = (parsed.GetValue(_rate), parsed.GetValue(_keep));
        var options = new BackupOptions
        {
            BytesPerSecond = ByteSize.Parse(rate ?? ""),
            IsStrict = parsed.GetValue(_strict),
            AcceptsGaps = parsed.GetValue(_risk),
            IsQuick = parsed.GetValue(_quick),
        };
        var wrong = string.IsNullOrWhiteSpace(parsed.GetValue(_folder)) ? "the folder needs a name"
            : rate is not null && options.BytesPerSecond is not >= LowestRate
                ? $"--rate must be bytes per second, 1K or more, such as 500K or 50M, not '{rate}'"
            : keep < 1 ? "--keep must be 1 or more"
            : options.AcceptsGaps && (keep is not null || options.IsStrict || parsed.GetValue(_list))
                ? "--accept-risk cannot be used with --keep, --strict or --list"
            : parsed.GetValue(_list) && (keep is not null || options != new BackupOptions())
                ? "--list cannot be used with --keep, --rate, --strict or --quick"
            : null;
        return wrong is null ? options : throw new CliException(ExitCode.Usage, $"{wrong}; nothing was done.");
    }

    private async Task<int> Make(VerbContext context, string path, BackupOptions options)
    {
        using var endpoints = await MemberEndpoints.Open(context.Cluster, context.Cancelled);
        using var writer = BackupWriter.Open(path, endpoints.Cluster);
        BackupResult result;
        await using (var source = new HttpBackupSource(endpoints, writer.Folder))
        {
            using var progress = new ByteProgress("copying");
            result = await new BackupRun(source, writer, options with { Progress = progress.Show, Remark = HttpVerb.Remark })
                .Run(context.Cancelled);
        }
        BackupReport.Write(writer.Folder, result, await Prune(context.Parsed, writer, result.Manifest), context.WantsJson);
        return ExitCode.Done;
    }

    private static async Task<bool> MayRemove(BackupWriter writer, int keep, BackupManifest made)
    {
        var surplus = writer.Surplus(keep).Select(old => $"  {old.Name}: {BackupReport.ContentsOf(old.Manifest).Describe()}")
            .ToList();
        if (surplus.Count == 0) return true;
        HttpVerb.Remark(
            $"The new backup has {BackupReport.ContentsOf(made).Describe()}. "
            + $"--keep permanently removes {ProgressLine.Count(surplus.Count, "backup")}:");
        surplus.ForEach(HttpVerb.Remark);
        if (await Confirmation.IsGiven(CancellationToken.None)) return true;
        HttpVerb.Remark("yes was not typed; no backup was removed");
        return false;
    }

    /// <summary>Removes old backups. The new backup is already complete, so a failure here is only a warning.</summary>
    private async Task<IReadOnlyList<string>> Prune(ParseResult parsed, BackupWriter writer, BackupManifest made)
    {
        try
        {
            var keep = parsed.GetValue(_keep) ?? int.MaxValue;
            if (Confirmation.IsNeeded(parsed, _yes) && !await MayRemove(writer, keep, made)) keep = int.MaxValue;
            var (removed, inUse, unreadable) = writer.Prune(keep);
            foreach (var name in inUse)
                HttpVerb.Remark($"backup {name} was not removed: it is being restored or verified. The next --keep tries again.");
            foreach (var name in unreadable)
                HttpVerb.Remark(
                    $"warning: {writer.Folder.ManifestPath(name)} cannot be read, so no space was freed. "
                    + "Delete it to discard that backup.");
            return removed;
        }
        catch (StorageException problem)
        {
            HttpVerb.Remark(
                $"warning: not all old files were removed. {problem.Message.TrimEnd('.')}. The next backup tries again.");
            return [];
        }
    }
}
