using System.Diagnostics;
using KvStore.Cli.Backups;
using KvStore.Cli.BulkImports;
using KvStore.Cli.Exports;
using KvStore.Cli.Restoring;
using KvStore.Core.Calls;
using KvStore.Data.Backups;

namespace KvStore.Cli.Commands;

/// <summary>kv import --into-backup: checks a file, and adds a backup with its keys to a folder. It contacts no node.</summary>
internal sealed class BulkImportVerb(string destination, ImportOptions options, CancellationToken cancelled)
{
    public bool WantsJson { get; init; }

    public bool IsDryRun { get; init; }

    public bool SkipsSpaceCheck { get; init; }

    public async Task<int> Run(FileStream file, string name)
    {
        try
        {
            await Import(file, name);
            return ExitCode.Done;
        }
        catch (BackupException problem)
        {
            throw new CliException(ExitCode.Failed, problem.Message);
        }
    }

    private async Task Import(FileStream file, string name)
    {
        var clock = Stopwatch.StartNew();
        var folder = Destinations.Open(destination, cancelled);

        // A restore would prefer the follower's later times, which lack the keys.
        if (folder.ReadCatalog().Reader is not null) throw EmptyCopy.Unsuitable("its folder has a continuous backup");
        var survey = await PhysicalPlanning.Survey(folder, ChosenCut.Of(folder.Read()), scratchParent: null, cancelled);
        var copies = await BulkImport.ReadCopies(folder, survey, cancelled);
        using var writer =
            IsDryRun ? null : Destinations.OpenWriter(destination, survey.Saved.Cluster, follows: false, cancelled);
        var plan = new ImportPlan(file, options, ImportTarget.Of(survey.Saved, RestoreBatch.MaxValueBytes));
        ImportOutput.Check(plan, name, options.SkipsRefused, cancelled);
        RefuseStrongBuckets(plan, survey);
        if (!SkipsSpaceCheck) RequireTemporarySpace(plan);
        if (writer is null)
        {
            ImportOutput.Print(WantsJson, plan, end: null, clock.Elapsed);
            return;
        }

        var import = new BulkImport(plan, survey, copies, writer) { IgnoresSizeLimits = SkipsSpaceCheck };
        var backup = await import.Run(cancelled);
        ImportOutput.Print(WantsJson, plan, import.Place, clock.Elapsed, backup);
        HttpVerb.Remark(
            $"backup {backup} has the keys. Start a new cluster from it: {Installation.Kv} up --restore {destination}, "
            + $"or {Installation.Kv} restore {destination} --write-plan FILE");
    }

    /// <summary>Their keys are rows of a log, whose members must agree on its position.</summary>
    private static void RefuseStrongBuckets(ImportPlan plan, PhysicalSurvey survey)
    {
        var strong = plan.Buckets.Where(bucket => survey.Saved.Buckets.Find(bucket)!.IsStrong).ToList();
        if (strong.Count == 0) return;
        throw new CliException(
            ExitCode.Failed,
            $"--into-backup cannot fill the strong bucket '{strong[0]}'; nothing was written. Select the other buckets with "
            + $"--bucket, and import this one with --bucket {strong[0]} once the new cluster runs.");
    }

    private static void RequireTemporarySpace(ImportPlan plan)
    {
        var free = new DriveInfo(Path.GetTempPath()).AvailableFreeSpace;
        if (free >= plan.Bytes) return;
        throw new CliException(
            ExitCode.Failed,
            $"sorting the keys needs at least {ByteSize.Text(plan.Bytes)} in {Path.GetTempPath()}, which has "
            + $"{ByteSize.Text(free)} free; nothing was written. Set TMPDIR to a larger disk.");
    }
}
