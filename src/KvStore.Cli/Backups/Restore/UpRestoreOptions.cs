using System.CommandLine;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Storage;

namespace KvStore.Cli.Backups.Restore;

/// <summary>kv up --restore: lays out a local cluster like the one in a backup, and writes the plan for its nodes.</summary>
internal sealed class UpRestoreOptions
{
    private readonly Option<string?> _source = new("--restore")
    {
        Description = "create the cluster from this directory or s3:// URL of kv backup",
    };
    private readonly Option<string?> _backup = new("--backup")
    {
        Description = "with --restore: the name of a backup (default: the latest state)",
    };
    private readonly Option<string?> _at = new("--at") { Description = "with --restore: a time of a continuous backup" };
    private readonly Option<bool> _yes = new("--yes") { Description = "with --restore: accept the backup's accounts" };
    private readonly Option<bool> _quick = new("--quick")
    {
        Description = "with --restore: do not read the whole backup to find unfinished imports",
    };

    /// <param name="command">kv up.</param>
    /// <param name="excluded">Its options for what a backup determines.</param>
    public void AddTo(Command command, params Option[] excluded)
    {
        Option[] dependent = [_backup, _at, _yes, _quick];
        foreach (var option in dependent.Prepend(_source)) command.Add(option);
        command.Validators.Add(result =>
        {
            if (!Has(_source) && Array.Find(dependent, Has) is { } alone) result.AddError($"{alone.Name} needs --restore.");
            else if (Has(_source) && Array.Find(excluded, Has) is { } other)
                result.AddError($"--restore creates the cluster as it was, so it takes no {other.Name}.");
            else if (Has(_backup) && Has(_at)) result.AddError("Give either --at or --backup.");

            bool Has(Option option) => result.GetResult(option) is { Implicit: false };
        });
    }

    /// <summary>Returns the new cluster's layout, or null without --restore.</summary>
    public async Task<ClusterLayout?> Prepare(
        ParseResult parsed, ClusterDirectory directory, int portOffset, bool hasTls, CancellationToken cancelled)
    {
        if (parsed.GetValue(_source) is not { } source) return null;
        if (directory.Load() is { } known)
            throw new CliException(
                ExitCode.Failed,
                $"{directory.Path} has a cluster; nothing was changed. Restore beside it with another --data and --port-offset, "
                + $"or leave out --restore to {(known.IsRestoring ? "continue its restore" : "start it")}.");
        var (survey, cluster, plan) = await Plan(parsed, source, portOffset, hasTls, cancelled);
        PhysicalPlanning.Show(survey, plan, Console.Error);
        if (!parsed.GetValue(_yes)) await PhysicalPlanning.ConfirmAccounts(survey, cancelled);
        directory.WriteNodeFiles(cluster);
        // Without a layout, no node has started from an earlier plan.
        File.Delete(directory.RestorePlanFile);
        PhysicalPlanning.Save(plan, directory.RestorePlanFile);
        return cluster;
    }

    /// <summary>Says, once the nodes run, what the backup lacked. Returns the exit code of the restore.</summary>
    public static int Report(PhysicalPlan plan)
    {
        if (PhysicalPlanning.ShortfallOf(plan) is not { } shortfall) return ExitCode.Done;
        foreach (var warning in PhysicalPlanning.WarningsOf(plan)) HttpVerb.Remark($"warning: {warning}");
        HttpVerb.Remark(
            $"the cluster is restored and running, but {shortfall}. Follow the warnings, "
            + "or restore another --at or --backup into an empty --data.");
        return ExitCode.Unknown;
    }

    private static ClusterLayout LayoutOf(PhysicalSurvey survey, int portOffset, bool hasTls)
    {
        if (survey.Copies.Count > UpCommand.MaxNodes)
            throw new CliException(
                ExitCode.Failed,
                $"the backup has {survey.Copies.Count} nodes, and a local cluster at most {UpCommand.MaxNodes}; "
                + $"nothing was changed. Start an empty cluster, and run {Installation.Kv} restore.");
        var empty = ClusterLayout.New(survey.Copies.Count, portOffset, hasTls);
        var ring = survey.Saved;
        var nodes = empty.Nodes.Zip(
            survey.Members, (node, member) => node with { Id = $"{member.Id}", Site = ring.HasSites ? member.Rack : null });
        return empty with { Nodes = [.. nodes], Sites = ring.HasSites ? [.. ring.Sites] : null, IsRestoring = true };
    }

    private async Task<(PhysicalSurvey, ClusterLayout, PhysicalPlan)> Plan(
        ParseResult parsed, string source, int portOffset, bool hasTls, CancellationToken cancelled)
    {
        DateTimeOffset? at =
            parsed.GetValue(_at) is { } text ? TimeText.Parse(text, DateTimeOffset.UtcNow, TimeZoneInfo.Local) : null;
        try
        {
            var folder = Destinations.Open(source, cancelled);
            var cut = RequestedCut.Of(folder, parsed.GetValue(_backup), at, acceptsRisk: false);
            var survey = await PhysicalPlanning.Survey(folder, cut, scratchParent: null, cancelled);
            var cluster = LayoutOf(survey, portOffset, hasTls);
            LocalPorts.RequireFree([.. cluster.Nodes], LocalPorts.StopOrMove);
            var plan = survey.PlanAt(cluster.Nodes.Select(node => $"127.0.0.1:{node.RemotingPort}"));
            if (!parsed.GetValue(_quick))
                plan = await PhysicalPlanning.WithUnfinished(plan, folder, cut, scratchParent: null, cancelled);
            return (survey, cluster, plan);
        }
        catch (BackupException problem)
        {
            throw new CliException(ExitCode.Failed, problem.Message);
        }
        catch (StorageException problem)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{BackupException.CauseOf(problem)}. Nothing was changed. Check that this user can read the folder, "
                + "and that the directory for temporary files has room.");
        }
    }
}
