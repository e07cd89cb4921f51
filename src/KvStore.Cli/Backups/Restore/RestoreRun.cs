using System.Diagnostics;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>The command-line options of a restore.</summary>
internal sealed record RestoreRequest(
    RestoreSelection Selection, bool Replaces, bool IsDryRun, bool IsConfirmed, bool AcceptsRisk)
{
    /// <summary>Whether a bucket or table that is restored as a whole must not be mixed with what the cluster has.</summary>
    public bool NeedsEmptyTarget { get; init; }

    public bool SkipsSpaceCheck { get; init; }

    public bool SkipsAccounts { get; init; }
}

/// <summary>
/// One run of kv restore. It plans, reads the whole selection once, and only then creates the buckets and sends the keys.
/// <para>Invariants: (1) a rejected restore has changed nothing; (2) a full restore writes its marker before its first key, and
/// the marker records only acknowledged progress.</para>
/// </summary>
internal sealed class RestoreRun(SavedCluster saved, TargetCluster target, RestoreRequest request, VerbContext context)
{
    /// <summary>
    /// The keys arrive in the engine's order, and a marker among them makes a compaction rewrite all tables in between. It is
    /// therefore saved only after this time, or when the progress has grown fourfold.
    /// </summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);

    private RemainingWork _work = RemainingWork.Everything;
    private bool _hasChanged;

    private RestoreSelection Selection => request.Selection with { Scope = _work.Scope, IsRepeat = _work.IsRepeat };

    private BackupManifest Manifest => saved.Manifest;

    public async Task<int> Run()
    {
        var state = await Describe();
        KeepEarlierChoiceOfCaches(state);
        if (state.HasKeys) _work = await new EarlierRestore(saved, target, state, request, context.Cancelled).Remainder();
        var plan = RestorePlan.Of(Manifest, Selection, state, _work.From, survey: null);
        var expiryTime = Selection.DropsExpiry ? saved.Time : target.Time;
        using var backup = new MergedBackup(saved, Selection, expiryTime.ToUnixTimeMilliseconds());
        var survey = new BackupSurvey(backup, Selection);
        var hasFinishedBefore = state.Note is { } note && note.IsOf(Manifest) && note.Next == Manifest.Ring.PartitionCount;
        var accounts = await AccountsStep.Plan(Manifest, request, _work.IsRepeat || hasFinishedBefore, context);
        if (plan.From == Manifest.Ring.PartitionCount)
        {
            var code = await accounts.Run();
            new RestoreReport(saved, Selection, plan, survey, accounts, context.WantsJson).DoneBefore(code == ExitCode.Done);
            return code;
        }

        var parts = Selection.PartsOf(Manifest.Ring).Where(part => part.Partition.Value >= plan.From).ToList();
        Read(parts, survey);
        plan = RestorePlan.Of(Manifest, Selection, state, _work.From, survey);
        parts.RemoveAll(part => !plan.Buckets.Contains(part.Bucket));
        // A resumed run that has restored keys has finished its journals and tables. It does not read the catalogue.
        if (plan.From > 0) survey.Journals.Clear();
        var report = new RestoreReport(saved, Selection, plan, survey, accounts, context.WantsJson);
        report.Warn();
        Check(survey, state);
        await CheckEmpty(survey, state.Ring);
        foreach (var journal in survey.Journals.Values) await journal.Plan(target, Manifest, request, context.Cancelled);
        await survey.Tables.Plan(target, state, context.Cancelled);
        var checks = new TargetChecks(target, state, request, context);
        var changedRing = await checks.Rehearse(plan.Changes);
        await checks.CheckTableCount(survey.Tables);
        report.SpaceWarnings = await checks.CheckSpace(changedRing, parts, backup, survey);
        report.ShowPlan(state.Ring.Cluster, request);
        if (_work.MayUndoDeletes)
            HttpVerb.Remark(
                $"warning: the interrupted restore may have written keys of partitions {plan.From} to "
                + $"{Manifest.Ring.PartitionCount - 1}. Those that clients have deleted since are restored again.");
        if (request.IsDryRun)
        {
            report.Planned();
            return ExitCode.Done;
        }
        // The cluster may be in use by now. A script that repeats a full restore has no --yes, and must not wait.
        var repeatsFinishedRestore = state.HasKeys && state.Note?.Next == Manifest.Ring.PartitionCount;
        var mayUndoDeletes = repeatsFinishedRestore || _work.MayUndoDeletes;
        var needsConfirmation = !Selection.IsWhole || (mayUndoDeletes && Confirmation.IsAtTerminal);
        if (needsConfirmation && !request.IsConfirmed) await Confirmation.Require(context.Cancelled);
        // Clients may have written while the user read the plan.
        if (!request.IsConfirmed) await CheckEmpty(survey, state.Ring);
        if (plan.Changes.Count > 0) await CheckPlanHolds(plan, state, survey);

        var began = Stopwatch.GetTimestamp();
        var outcomes = await WriteOrExplain(plan, parts, backup, survey);
        var exitCode = await accounts.Run();
        var isIncomplete = ReportUnfinishedTablesAndJournals(survey) || survey.Unfinished > 0;
        report.Done(outcomes, Stopwatch.GetElapsedTime(began), isComplete: !isIncomplete && exitCode == ExitCode.Done);
        return isIncomplete ? ExitCode.Unknown : exitCode;
    }

    private static bool ReportUnfinishedTablesAndJournals(BackupSurvey survey)
    {
        var journals = survey.Journals.Values.Select(journal => journal.Unfinished).OfType<string>();
        var unfinished = UnfinishedData.OfTables(survey.Tables).Concat(journals).ToList();
        foreach (var warning in unfinished) HttpVerb.Remark($"warning: {warning}");
        return unfinished.Count > 0;
    }

    /// <summary>A script that restores at every start must not add old values to a cache that is in use by now.</summary>
    private void KeepEarlierChoiceOfCaches(TargetState state)
    {
        if (!state.HasKeys || state.Note is not { } earlier || request.Selection.WantsCaches is not null) return;
        var hasFinished = earlier.IsRepeat || earlier.Next == Manifest.Ring.PartitionCount;
        if (hasFinished) request = request with { Selection = request.Selection with { WantsCaches = earlier.WithCaches } };
    }

    private async Task<Dictionary<BucketName, OutcomeCounts>> WriteOrExplain(
        RestorePlan plan, List<BackupPart> parts, MergedBackup backup, BackupSurvey survey)
    {
        try
        {
            return await Write(plan, parts, backup, survey);
        }
        catch (Exception problem) when (problem is CliException or DamagedCopyException or OperationCanceledException)
        {
            // A relative time, or the latest one, would be another by then.
            var options = (saved.At is { } at ? $" --at {ExactTime.Text(at)}" : "")
                + (!Selection.IsWhole && (saved.At is not null || request.NeedsEmptyTarget) ? " --merge" : "");
            var again = options.Length == 0 ? "again" : $"with{options}";
            throw RestoreAdvice.Failure(problem, _hasChanged, again);
        }
    }

    /// <summary>Reading may have taken long, and changing a bucket's placement or policy empties it.</summary>
    private async Task CheckPlanHolds(RestorePlan plan, TargetState planned, BackupSurvey survey)
    {
        var state = await Describe();
        var isSame = state.HasKeys == planned.HasKeys
            && RestorePlan.Of(Manifest, Selection, state, _work.From, survey).Changes.SequenceEqual(plan.Changes);
        if (!isSame)
            throw new CliException(
                ExitCode.Failed,
                "the cluster's buckets have changed since the plan was made; nothing was changed. Run the command again.");
    }

    private async Task<TargetState> Describe()
    {
        try
        {
            return await target.Describe(Selection.IsWhole, context.Cancelled);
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
                progress.Show($"reading the backup: {part.Partition.Value + 1} of {Manifest.Ring.PartitionCount} partitions");
        }
    }

    private void Check(BackupSurvey survey, TargetState state)
    {
        if (survey.Loss is { } loss && !request.AcceptsRisk)
            throw new CliException(
                ExitCode.Failed,
                $"{loss}; nothing was changed. Choose another backup with --at or --backup, "
                + "or add --accept-risk to restore the rest.");
        var mayLackWrites = Manifest.Doubts.Count > 0 || survey.HasDoubts;
        var chosen = saved.At is null ? "backup" : "time";
        if (mayLackWrites && !request.AcceptsRisk)
            throw new CliException(
                ExitCode.Failed,
                $"too few nodes' copies of that {chosen} can be read; nothing was changed. Choose another {chosen}, "
                + "or add --accept-risk: writes may then be missing, and transactions incomplete.");
        if (survey.Tables.Definitions.Count == 0 && !Selection.TakesEveryKey && Selection.Buckets.All(TableBucket.Name.Equals))
            throw new CliException(
                ExitCode.Absent,
                $"backup {Manifest.Name} has no such table; nothing was changed. --at or --backup chooses an earlier time.");
        if (survey.LargestValue > state.MaxValueBytes)
            throw new CliException(
                ExitCode.Failed,
                $"the backup has a value of {survey.LargestValue} bytes, and the cluster's limit is {state.MaxValueBytes}; "
                + "nothing was changed. Restore the other buckets with --bucket NAME.");
        if (survey.Keys + survey.Tables.Definitions.Count == 0 && !Selection.TakesEveryKey)
            throw new CliException(
                ExitCode.Absent,
                $"backup {Manifest.Name} has no such key in bucket {string.Join(", ", Selection.Buckets)}; nothing was changed. "
                + "--bucket NAME looks in another bucket, --at or --backup in an older backup.");
        if (survey.Missing.Count > 0)
            throw new CliException(
                ExitCode.Absent,
                $"backup {Manifest.Name} does not have {string.Join(", ", survey.Missing.Order())}; nothing was changed. "
                + "Leave out what it lacks, or choose an earlier time with --at or --backup.");
    }

    /// <summary>A restore deletes nothing, so what was written after the backup's time would be mixed with it.</summary>
    private async Task CheckEmpty(BackupSurvey survey, Ring ring)
    {
        await CheckProjections(ring);
        if (!request.NeedsEmptyTarget) return;
        foreach (var bucket in Selection.Buckets.Select(Selection.TargetOf).Where(name => ring.Buckets.Find(name) is not null))
        {
            if (bucket != TableBucket.Name && !Selection.TakesEveryKey) continue;
            if (bucket == TableBucket.Name)
            {
                foreach (var name in survey.Tables.Definitions.Select(table => Selection.As ?? table.Name))
                {
                    if (await target.HasTable(name, context.Cancelled)) throw Occupied($"table '{name}' exists", "delete it");
                }
            }
            else if (await target.HasKeys(bucket, context.Cancelled)) throw Occupied($"bucket '{bucket}' has keys", "empty it");
        }

        static CliException Occupied(string what, string remedy) => new(
            ExitCode.Failed,
            $"{what}; nothing was changed. Restore beside it with --as NAME, or {remedy} first. "
            + "--merge adds only what is missing, and so also finishes an interrupted restore.");
    }

    /// <summary>A projection's position and keys must be of one moment, or it would skip events or handle them twice.</summary>
    private async Task CheckProjections(Ring ring)
    {
        // A full restore begins in an empty cluster, and later finds its own keys.
        if (Selection.IsWhole) return;
        foreach (var source in Selection.BucketsOf(Manifest.Ring))
        {
            var bucket = Selection.TargetOf(source.Name);
            if (!ProjectionKeys.IsProjection(bucket, (ring.Buckets.Find(bucket) ?? source).IsStrong)) continue;
            if (!Selection.TakesEveryKey)
            {
                throw new CliException(
                    ExitCode.Failed,
                    $"bucket '{bucket}' is a projection's, whose keys can only be restored together; nothing was changed. "
                    + "Restore the whole bucket, or restore these keys beside it with --as NAME.");
            }
            if (ring.Buckets.Find(bucket) is null || !await target.HasKeys(bucket, context.Cancelled)) continue;
            throw new CliException(
                ExitCode.Failed,
                $"bucket '{bucket}' has keys, and a projection cannot be merged with them; nothing was changed. "
                + $"Stop the projection, run kv bucket empty {bucket}, and restore again.");
        }
    }

    private async Task<Dictionary<BucketName, OutcomeCounts>> Write(
        RestorePlan plan, List<BackupPart> parts, MergedBackup backup, BackupSurvey survey)
    {
        foreach (var change in plan.Changes)
        {
            if (change is BucketChange.Empty { Policy: null }) await CheckStillUnused(change.Name);
            await target.Change(change, context.Cancelled);
            _hasChanged = true;
        }
        // A batch that fails may have been written in part.
        _hasChanged = true;
        var ring = (await target.Describe(whole: false, context.Cancelled)).Ring;
        var note = new RestoreMarker($"{Manifest.Ring.Cluster}", Manifest.Name, ring.Epoch, plan.From)
        {
            BegunAt = Manifest.BegunAt.ToUnixTimeMilliseconds(),
            WithCaches = Selection.TakesCaches,
            HasGaps = _work.HasGaps || survey.Loss is not null,
            Scope = _work.Scope,
            IsRepeat = _work.IsRepeat,
            TablesUntil = _work.TablesUntil,
        };
        await Save(note, context.Cancelled);
        foreach (var name in plan.Buckets.Where(_ => Selection.TakesEveryKey).Select(one => Selection.TargetOf(one.Name)))
        {
            foreach (var batch in VersionFloors.Batches(ring, name, target.Time))
                await target.Write(name, batch, context.Cancelled);
        }
        foreach (var (bucket, journal) in survey.Journals)
        {
            var rows = parts.Where(part => part.Bucket.Name == bucket).SelectMany(backup.SortedRows);
            await journal.Write(target, Manifest, rows, context.Cancelled);
        }
        // Replacing an unused journal has emptied its bucket.
        if (request.Replaces && survey.Journals.Count > 0) ring = (await target.Describe(whole: false, context.Cancelled)).Ring;
        var itemCount = survey.SizeOf(TableBucket.Name).Keys;
        var items = await survey.Tables.Write(target, parts, request.Replaces, itemCount, context.Cancelled);
        var lastCreation = Selection.IsWhole ? await survey.Tables.LastCreationIn(target, context.Cancelled) : 0;
        note = note with { TablesUntil = Math.Max(note.TablesUntil, lastCreation) };
        var sender = new BatchSender(backup, target, Selection, request.Replaces);
        if (items.All > 0) sender.Done[TableBucket.Name] = items;
        using var grace = new GracePeriod(context.Cancelled);
        var progress = new ProgressRecord<int>(note.Next, next => Save(note with { Next = next }, grace.Ended), IsMarkerDue);
        var unsent = await sender.Send(parts, progress, survey.Keys, context.Cancelled, grace.Ended);
        if (unsent is { } next)
        {
            await Save(note with { Next = next.Value, IsExact = !_work.MayUndoDeletes }, grace.Ended);
            throw new OperationCanceledException(context.Cancelled);
        }
        await Finish(plan, note, ring.Epoch, grace.Ended);
        return sender.Done;
    }

    private static bool IsMarkerDue(int saved, int reached, TimeSpan sinceSaved) =>
        reached > saved && (reached >= 4 * saved || sinceSaved >= SaveInterval);

    private async Task Finish(RestorePlan plan, RestoreMarker note, RingEpoch began, CancellationToken cancelled)
    {
        await CheckNotEmptied(plan, began, cancelled);
        foreach (var bucket in plan.Limited)
        {
            var latest = (await target.Describe(whole: false, cancelled)).Ring;
            var limit = RestorePlan.LimitOf(latest.Buckets.Find(bucket.Name) ?? bucket, bucket.MaxBytes, bucket.WhenFull);
            await target.Change(limit with { EvictBy = bucket.EvictBy }, cancelled);
        }
        await Save(note with { Next = Manifest.Ring.PartitionCount }, cancelled);
    }

    /// <summary>A client may have begun to write. The nodes check this too, and pause writes for it.</summary>
    private async Task CheckStillUnused(BucketName bucket)
    {
        var journal = await target.JournalIn(bucket, context.Cancelled);
        var hasKeys = await target.HasKeys(bucket, context.Cancelled);
        if (hasKeys || !journal.Marker.IsEmpty)
            throw new CliException(
                ExitCode.Failed, $"a client has written to bucket '{bucket}' meanwhile. Stop the clients, and empty it first.");
    }

    private async Task CheckNotEmptied(RestorePlan plan, RingEpoch since, CancellationToken cancelled)
    {
        var buckets = (await target.Describe(whole: false, cancelled)).Ring.Buckets;
        var written = plan.Buckets.Where(bucket => !Selection.SkipsKeysOf(bucket)).Select(one => Selection.TargetOf(one.Name));
        var emptied = written.Where(name => !buckets.Admits(name, since)).ToList();
        if (emptied.Count > 0)
            throw new CliException(ExitCode.Failed, $"bucket '{emptied[0]}' was emptied or dropped meanwhile.");
    }

    private Task Save(RestoreMarker note, CancellationToken cancelled) =>
        Selection.IsWhole ? target.Write(RestoreBucket.Name, note.ToBatch(), cancelled) : Task.CompletedTask;
}
