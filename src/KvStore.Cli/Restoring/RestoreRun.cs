using System.Diagnostics;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Restoring;

/// <summary>The command-line options of a restore.</summary>
internal sealed record RestoreRequest(
    RestoreSelection Selection, bool Replaces, bool IsDryRun, bool IsConfirmed, bool AcceptsRisk);

/// <summary>
/// One run of kv restore. It plans, reads the whole selection once, and only then creates the buckets and sends the keys.
/// <para>Invariants: (1) a rejected restore has changed nothing; (2) a full restore writes its marker before its first key, and
/// the marker records only acknowledged progress.</para>
/// </summary>
internal sealed class RestoreRun(
    BackupFolder folder, BackupManifest manifest, TargetCluster target, RestoreRequest request, VerbContext context)
{
    /// <summary>
    /// The keys arrive in the engine's order, and a marker among them makes a compaction rewrite all tables in between. It is
    /// therefore saved only after this time, or when the progress has grown fourfold.
    /// </summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);

    private RestoreSelection Selection => request.Selection;

    public async Task<int> Run()
    {
        var (state, plan) = await Plan(survey: null);
        using var backup = new MergedBackup(folder, manifest, Selection, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var survey = new BackupSurvey(backup, Selection);
        if (plan.From == manifest.Ring.PartitionCount)
            return new RestoreReport(manifest, plan, survey, context.WantsJson).DoneBefore();

        var parts = Selection.PartsOf(manifest.Ring).Where(part => part.Partition.Value >= plan.From).ToList();
        Read(parts, survey);
        plan = RestorePlan.Of(manifest, Selection, state, target.SyncsEveryWrite, survey);
        parts.RemoveAll(part => !plan.Buckets.Contains(part.Bucket));
        // A resumed run that has restored keys has finished its journals and tables. It does not read the catalogue.
        if (plan.From > 0) survey.Journals.Clear();
        var report = new RestoreReport(manifest, plan, survey, context.WantsJson);
        report.Warn();
        Check(survey, state);
        foreach (var journal in survey.Journals.Values) await journal.Plan(target, manifest, request, context.Cancelled);
        await survey.Tables.Plan(target, state, context.Cancelled);
        report.ShowPlan(state.Ring.Cluster, request);
        if (request.IsDryRun) return report.Planned();
        if (!Selection.IsWhole && !request.IsConfirmed) await Confirmation.Require(context.Cancelled);
        // Plan again: reading may have taken long, and changing a bucket's placement empties it.
        if (plan.Changes.Count > 0 && !(await Plan(survey)).Plan.Changes.SequenceEqual(plan.Changes))
            throw new CliException(
                ExitCode.Failed,
                "the cluster's buckets have changed since the plan was made; nothing was changed. Run the command again.");

        var began = Stopwatch.GetTimestamp();
        try
        {
            return report.Done(await Write(plan, parts, backup, survey), Stopwatch.GetElapsedTime(began));
        }
        catch (Exception problem) when (problem is CliException or DamagedCopyException or OperationCanceledException)
        {
            var why = problem is OperationCanceledException ? "" : $"\nIts last step ended with: {problem.Message}";
            throw new CliException(
                ExitCode.Unknown,
                $"the restore was interrupted, and is incomplete. Run the same command again to finish it.{why}");
        }
    }

    private async Task<(TargetState State, RestorePlan Plan)> Plan(BackupSurvey? survey)
    {
        try
        {
            var state = await target.Describe(Selection.IsWhole, context.Cancelled);
            return (state, RestorePlan.Of(manifest, Selection, state, target.SyncsEveryWrite, survey));
        }
        catch (CliException problem) when (problem.ExitCode == ExitCode.Unknown)
        {
            throw new CliException(
                ExitCode.Failed,
                "the cluster's contents could not be checked; nothing was changed. "
                + $"Check that its nodes are up: {Installation.Kv} status.");
        }
    }

    private void Read(List<BackupPart> parts, BackupSurvey survey)
    {
        using var progress = new ProgressLine();
        foreach (var part in parts)
        {
            survey.Add(part, context.Cancelled);
            if (progress.IsDue)
                progress.Show($"reading the backup: {part.Partition.Value + 1} of {manifest.Ring.PartitionCount} partitions");
        }
    }

    private void Check(BackupSurvey survey, TargetState state)
    {
        if (survey.Loss is { } loss && !request.AcceptsRisk)
            throw new CliException(
                ExitCode.Failed,
                $"{loss}; nothing was changed. Choose another backup by --backup NAME, "
                + "or add --accept-risk to restore the rest.");
        if (survey.LargestValue > state.MaxValueBytes)
            throw new CliException(
                ExitCode.Failed,
                $"the backup has a value of {survey.LargestValue} bytes, and the cluster's limit is {state.MaxValueBytes}; "
                + "nothing was changed. Restore the other buckets with --bucket NAME.");
        if (survey.Keys + survey.Tables.Definitions.Count == 0 && !Selection.TakesEveryKey)
            throw new CliException(
                ExitCode.Absent,
                $"backup {manifest.Name} has no such key in bucket {string.Join(", ", Selection.Buckets)}; nothing was changed. "
                + "--bucket NAME looks in another bucket, --backup NAME in an older backup.");
    }

    private async Task<Dictionary<BucketName, OutcomeCounts>> Write(
        RestorePlan plan, List<BackupPart> parts, MergedBackup backup, BackupSurvey survey)
    {
        foreach (var change in plan.Changes) await target.Change(change, context.Cancelled);
        var ring = (await target.Describe(whole: false, context.Cancelled)).Ring;
        var note = new RestoreMarker($"{manifest.Ring.Cluster}", manifest.Name, $"{ring.Epoch}", plan.From);
        await Save(note);
        using var progress = new ProgressLine();
        foreach (var (bucket, journal) in survey.Journals)
        {
            var rows = parts.Where(part => part.Bucket.Name == bucket).SelectMany(backup.SortedRows);
            await journal.Write(target, manifest, rows, written =>
            {
                if (progress.IsDue) progress.Show($"restoring the journal in bucket {bucket}: {written} of {journal.Rows} rows");
            }, context.Cancelled);
        }
        var items = await survey.Tables.Write(target, parts, request.Replaces, written =>
        {
            if (progress.IsDue) progress.Show($"restoring tables: {written} of {survey.SizeOf(TableBucket.Name).Keys} items");
        }, context.Cancelled);
        var sender = new BatchSender(backup, target, request.Replaces) { IsTargetEmpty = Selection.IsWhole };
        if (items.All > 0) sender.Done[TableBucket.Name] = items;
        var sinceSaved = Stopwatch.StartNew();
        await sender.Send(parts, async reached =>
        {
            if (reached.Value > note.Next && (reached.Value >= 4 * note.Next || sinceSaved.Elapsed >= SaveInterval))
            {
                await Save(note = note with { Next = reached.Value });
                sinceSaved.Restart();
            }
            if (progress.IsDue)
                progress.Show($"restoring: {sender.Done.Values.Sum(outcomes => outcomes.All)} of {survey.Keys} keys");
        }, context.Cancelled);
        await Save(note with { Next = manifest.Ring.PartitionCount });
        return sender.Done;
    }

    private Task Save(RestoreMarker note) =>
        Selection.IsWhole ? target.Write(RestoreBucket.Name, note.ToBatch(), context.Cancelled) : Task.CompletedTask;
}
