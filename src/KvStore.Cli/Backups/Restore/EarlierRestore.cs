using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Cli.Backups.Restore;

/// <summary>What a full restore has left to do.</summary>
/// <param name="From">The first partition of the backup that an earlier run has not finished.</param>
/// <param name="Scope">Null for the whole backup.</param>
/// <param name="HasGaps">Whether the work that is not repeated has left out damaged data.</param>
internal sealed record RemainingWork(int From, RestoreScope? Scope, bool HasGaps)
{
    public static readonly RemainingWork Everything = new(0, Scope: null, HasGaps: false);

    /// <inheritdoc cref="RestoreSelection.IsRepeat"/>
    public bool IsRepeat { get; init; }

    /// <inheritdoc cref="RestoreMarker.TablesUntil"/>
    public long TablesUntil { get; init; }

    /// <summary>Whether an interrupted run may have written some of these keys, which clients may have deleted since.</summary>
    public bool MayUndoDeletes { get; init; }
}

/// <summary>
/// Decides what a full restore does in a cluster that has keys. It changes nothing. Not thread-safe.
/// <para>Invariants: (1) a marker counts only for its own backup and options, and only for the buckets and tables that still have
/// data; (2) a bucket that was emptied after a finished restore is not mixed with the backup; (3) keys that clients have deleted
/// since a finished restore return only with the operator's consent.</para>
/// </summary>
internal sealed class EarlierRestore(
    SavedCluster saved, TargetCluster target, TargetState state, RestoreRequest request, CancellationToken cancelled)
{
    private Ring SavedRing => saved.Manifest.Ring;

    private RestoreSelection Selection => request.Selection;

    /// <summary>Whether what clients have deleted may return. At a terminal, the restore asks before it writes.</summary>
    private bool HasConsent => request.IsConfirmed || Confirmation.IsAtTerminal;

    /// <exception cref="CliException">The cluster's keys are not from this backup.</exception>
    public async Task<RemainingWork> Remainder()
    {
        if (state.Note is not { } marker || !marker.IsOf(saved.Manifest))
            throw new CliException(
                ExitCode.Failed,
                $"the cluster has keys, in bucket '{state.BucketWithKeys}'; nothing was changed. A full restore requires "
                + "an empty cluster. --bucket, --key or --match restore part of the backup into this one."
                + (state.Note is { } other ? $" To resume the earlier restore into this cluster, use {other.ToOption()}." : ""));
        var isFinished = marker.Next == SavedRing.PartitionCount;
        var fillsGaps = marker.HasGaps && !request.AcceptsRisk;
        var work = fillsGaps ? await FillGaps(marker, isFinished) : await Continue(marker, isFinished);
        var continuesExactly = marker.IsExact && work.From == marker.Next;
        return work with
        {
            IsRepeat = isFinished || marker.IsRepeat,
            TablesUntil = marker.TablesUntil,
            MayUndoDeletes = !isFinished && !continuesExactly,
        };
    }

    /// <summary>A key that was left out cannot be told from one that a client has deleted, so all are sent again.</summary>
    private async Task<RemainingWork> FillGaps(RestoreMarker marker, bool isFinished)
    {
        var mayHaveClients = isFinished || marker.IsRepeat;
        if (!mayHaveClients) return RemainingWork.Everything;

        const string danger = "the earlier restore left out damaged data. Adding that also brings back "
            + "the keys that clients have deleted since";
        var hasConsent = request.IsConfirmed || request.IsDryRun || (isFinished && Confirmation.IsAtTerminal);
        if (!hasConsent)
            throw new CliException(
                ExitCode.Failed, $"{danger}; nothing was changed. Add --yes to do so, or --accept-risk to leave the gaps.");

        // This refuses a bucket that was emptied, and has other data now.
        await FindMissing(marker, includesBuckets: true);
        HttpVerb.Remark($"warning: {danger}.");
        return RemainingWork.Everything;
    }

    private async Task<RemainingWork> Continue(RestoreMarker marker, bool isFinished)
    {
        var coversAllBuckets = !isFinished && marker.Scope is null;
        var missing = await FindMissing(marker, includesBuckets: !coversAllBuckets);
        if (isFinished) return new RemainingWork(missing.Count() == 0 ? marker.Next : 0, missing, marker.HasGaps);

        var scope = marker.Scope?.Union(missing);
        var isSameWork = marker.WithCaches == Selection.TakesCaches && scope?.Count() == marker.Scope?.Count();
        var isProgressIntact = target.SyncsEveryWrite && marker.Epoch == state.Ring.Epoch && missing.Tables.Count == 0;
        return new RemainingWork(isSameWork && isProgressIntact ? marker.Next : 0, scope, marker.HasGaps);
    }

    private async Task<RestoreScope> FindMissing(RestoreMarker marker, bool includesBuckets)
    {
        using var backup = new MergedBackup(saved, Selection, target.Time.ToUnixTimeMilliseconds());
        var survey = new BackupSurvey(backup, Selection);
        var buckets = new List<BucketName>();
        var withKeys = Selection.BucketsOf(SavedRing).Where(bucket => bucket.Name != TableBucket.Name);
        foreach (var bucket in includesBuckets ? withKeys : [])
        {
            var isMissing = await IsMissing(bucket, marker, survey);
            if (isMissing) buckets.Add(bucket.Name);
        }
        var tables = await new MissingTables(SavedRing, survey, target, marker, cancelled).Find(HasConsent);
        return new RestoreScope(buckets, tables);
    }

    private async Task<bool> IsMissing(BucketDefinition bucket, RestoreMarker marker, BackupSurvey survey)
    {
        if (state.Ring.Buckets.Find(bucket.Name) is not { } found) return true;
        var wasEmptied = found.CreatedAt > marker.Epoch;
        var wasLeftOut = bucket.IsCache && !marker.WithCaches;
        var isInUse = await MayHaveData(found);
        if (isInUse && !wasEmptied && !wasLeftOut) return false;
        if (!HasSavedData(bucket, survey)) return false;
        if (isInUse && wasEmptied)
            throw new CliException(
                ExitCode.Failed,
                $"bucket '{bucket.Name}' was emptied after this backup was restored, and may have other data now; nothing was "
                + $"changed. Empty it again, or add the backup's keys to it with --bucket {bucket.Name} --merge.");
        if (wasEmptied || wasLeftOut) return true;

        var isUnfinished = marker.Next < SavedRing.PartitionCount && marker.Scope?.Buckets.Contains(bucket.Name) == true;
        if (isUnfinished || HasConsent) return true;

        // A script that restores at every start would bring back the jobs of a queue that its workers have drained.
        HttpVerb.Remark(
            $"warning: bucket '{bucket.Name}' has none of the restored keys any more. Clients may have deleted them, "
            + "so it stays empty. --yes restores them again.");
        return false;
    }

    private async Task<bool> MayHaveData(BucketDefinition bucket)
    {
        var hasJournal = bucket.IsStrong && !(await target.JournalIn(bucket.Name, cancelled)).Marker.IsEmpty;
        return hasJournal || await target.HasKeys(bucket.Name, cancelled);
    }

    private bool HasSavedData(BucketDefinition bucket, BackupSurvey survey)
    {
        var onlyThis = Selection with { Scope = new RestoreScope([bucket.Name], []) };
        foreach (var part in onlyThis.PartsOf(SavedRing))
        {
            survey.Add(part, cancelled);
            if (survey.SizeOf(bucket.Name).Keys > 0 || survey.Journals.ContainsKey(bucket.Name)) return true;
        }
        return false;
    }
}
