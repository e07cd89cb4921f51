using System.Diagnostics;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Backups;
using KvStore.Cli.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Core.Calls;
using KvStore.Transfer;
using KvStore.Transfer.Bulk;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer;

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
        var plan = NewPlan(file, survey);
        if (writer is null)
        {
            ImportOutput.Check(plan, name, options.SkipsRefused, cancelled);
            RefuseStrongBuckets(plan, survey);
            if (!SkipsSpaceCheck)
            {
                CheckSizeLimits(plan);
                TemporarySpace.Require(Math.Max(plan.Bytes, plan.Loads().Sum(load => load.Volume.Bytes)));
            }
            ImportOutput.Print(WantsJson, plan, end: null, clock.Elapsed);
            return;
        }

        using var import = new BulkImport(plan, survey) { ChecksSpace = !SkipsSpaceCheck };
        var backup = await Explained(import, name, async () =>
        {
            ImportOutput.Check(
                plan, name, options.SkipsRefused, (progress, skipped) => import.Collect(progress, skipped, cancelled));
            RefuseStrongBuckets(plan, survey);
            if (!SkipsSpaceCheck && plan.Loads().Exists(MayExceedLimit)) CheckSizeLimits(CheckAgain(file, survey));
            using var line = new ProgressLine();
            return await import.Write(copies, writer, line, cancelled);
        });
        ImportOutput.Print(WantsJson, plan, import.Place, clock.Elapsed, backup);
        HttpVerb.Remark(
            $"backup {backup} has the keys. Start a new cluster from it: {Installation.Kv} up --restore {destination} --quick, "
            + $"or {Installation.Kv} restore {destination} --write-plan FILE");
    }

    private ImportPlan NewPlan(FileStream file, PhysicalSurvey survey) =>
        new(file, options, ImportTarget.Of(survey.Saved, RestoreBatch.MaxValueBytes));

    /// <summary>Returns a plan that knows which keys are repeated. The file's findings have been printed already.</summary>
    private ImportPlan CheckAgain(FileStream file, PhysicalSurvey survey)
    {
        using var progress = new ProgressLine();
        var plan = NewPlan(file, survey);
        plan.Check(progress, skipped: _ => { }, cancelled);
        return plan;
    }

    private async Task<string> Explained(BulkImport import, string name, Func<Task<string>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw import.HasBegunCommit
                ? new CliException(
                    ExitCode.Unknown,
                    $"the new backup may or may not exist. {reason} See {Installation.Kv} backup {destination} --list")
                : new CliException(
                    ExitCode.Failed,
                    $"{name} was not imported. {reason} No backup was added. Run the command again, which also deletes the "
                    + "files that this run has left in the folder.");
        }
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

    /// <summary>The volume includes repeated and expired keys, so it only tells whether the file must be read again.</summary>
    private static bool MayExceedLimit(BucketLoad load) =>
        load.Bucket is { MaxBytes: > 0 } bucket && load.Volume.Bytes > bucket.MaxBytes;

    private static void CheckSizeLimits(ImportPlan plan)
    {
        foreach (var load in plan.Loads().Where(MayExceedLimit))
        {
            var bucket = load.Bucket!;
            var bytes = load.ReadKeys!().Sum(key => key.Bytes);
            if (bytes <= bucket.MaxBytes) continue;
            var excess =
                $"bucket '{bucket.Name}' would hold {ByteSize.Text(bytes)}, and its limit is {ByteSize.Text(bucket.MaxBytes)}";
            if (!bucket.Evicts)
                throw new CliException(
                    ExitCode.Failed,
                    $"{excess}; nothing was written. Raise the limit and take another backup, or add --skip-space-check.");
            HttpVerb.Remark($"warning: {excess}. It will evict keys.");
        }
    }
}
