using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// Prints the plan and the result of kv restore. With --json, the plan goes to stderr and one object to stdout.
/// </summary>
internal sealed class RestoreReport(
    SavedCluster saved, RestoreSelection selection, RestorePlan plan, BackupSurvey survey, AccountsStep accounts, bool wantsJson)
{
    private List<string> _accountWarnings = [];

    /// <summary>They are printed when they are found, and repeated in the JSON.</summary>
    public IReadOnlyList<string> SpaceWarnings { get; set; } = [];

    private BackupManifest Manifest => saved.Manifest;

    private IEnumerable<string> Warnings => plan.Warnings.Concat(survey.Warnings());

    public void Warn()
    {
        foreach (var warning in Warnings) Console.Error.WriteLine($"warning: {warning}");
    }

    public void ShowPlan(ClusterId into, RestoreRequest request)
    {
        var output = wantsJson ? Console.Error : Console.Out;
        output.WriteLine($"backup {Manifest.Name} of cluster {Manifest.Ring.Cluster} goes into "
            + (into == Manifest.Ring.Cluster ? "the same cluster" : $"cluster {into}"));
        if (plan.From > 0)
            output.WriteLine(
                $"an earlier run has restored {plan.From} of {Manifest.Ring.PartitionCount} partitions. This is left:");
        else if (selection.Scope is not null)
            output.WriteLine("an earlier run has restored this backup, but the cluster lacks this part of it:");
        var table = new TextTable("bucket", "settings", "keys", "bytes");
        foreach (var bucket in plan.Buckets)
            table.Add(
                bucket.Name.Value, plan.ActionOn(selection.TargetOf(bucket.Name)),
                $"{survey.SizeOf(bucket.Name).Keys}", $"{survey.SizeOf(bucket.Name).Bytes}");
        table.Write(output);
        if (selection.As is { } name)
            output.WriteLine($"the data will go into {(selection.Buckets[0] == TableBucket.Name ? "table" : "bucket")} '{name}'");
        if (survey.Expired > 0)
            output.WriteLine($"left out, because expired since: {ProgressLine.Count(survey.Expired, "key")}"
                + (selection.IsWhole ? "" : ". --without-expiry restores such keys"));
        if (selection.DropsExpiry) output.WriteLine("the restored data will never expire");
        foreach (var (bucket, journal) in survey.Journals)
            output.WriteLine($"bucket {selection.TargetOf(bucket)} {journal.Action}");
        var tables = survey.Tables.Definitions.Count;
        if (tables > 0)
            output.WriteLine($"DynamoDB tables: {tables}. Their items are counted as the keys of bucket {TableBucket.Name}");
        _accountWarnings = accounts.Show(output);
        if (request.SkipsAccounts && !Manifest.Ring.Accounts.IsEmpty)
            output.WriteLine("the backup's accounts and revoked certificates are left out. --accounts restores them");
        if (selection.IsWhole || (request.NeedsEmptyTarget && (selection.TakesEveryKey || survey.Tables.Definitions.Count > 0)))
            return;
        output.WriteLine(request.Replaces
            ? "existing values are replaced with those in the backup"
            : "existing values are kept. --replace overwrites them with those in the backup");
    }

    public void Planned() => End("planned", [], "nothing was changed (--dry-run)");

    public void DoneBefore(bool isComplete) => End(
        Json.OutcomeOf(isComplete), [],
        $"this cluster was restored from backup {Manifest.Name} already; nothing was changed. "
        + "--bucket, --key or --match restore keys that were changed or deleted since");

    public void Done(Dictionary<BucketName, OutcomeCounts> outcomes, TimeSpan took, bool isComplete)
    {
        var all = Sum(outcomes);
        var expired = survey.Keys > all.All ? $", {survey.Keys - all.All} expired meanwhile" : "";
        var unfinished = survey.Unfinished > 0 ? $", {survey.Unfinished} of them incomplete in the backup" : "";
        var withAccounts = accounts.IsDone ? ". The accounts and revoked certificates are restored" : "";
        End(
            Json.OutcomeOf(isComplete), outcomes,
            $"done in {took.TotalSeconds:0.0} s: {all.Restored} restored, {all.Replaced} replaced, {all.Kept} kept{expired}"
            + unfinished + withAccounts);
    }

    private static OutcomeCounts Sum(Dictionary<BucketName, OutcomeCounts> outcomes) =>
        outcomes.Values.Aggregate(default(OutcomeCounts), (sum, more) => sum.Plus(more));

    private void End(string outcome, Dictionary<BucketName, OutcomeCounts> outcomes, string message)
    {
        if (wantsJson) WriteJson(outcome, outcomes, message);
        else Console.WriteLine(message);
    }

    private void WriteJson(string outcome, Dictionary<BucketName, OutcomeCounts> outcomes, string message) => Json.Write(new
    {
        schema = 1,
        outcome,
        message,
        backup = Manifest.Name,
        at = saved.At is { } time ? ExactTime.Text(time) : null,
        restored_as = selection.As,
        expired = survey.Expired,
        partitions = Manifest.Ring.PartitionCount,
        partitions_done_before = plan.From,
        keys = survey.Keys,
        tables = survey.Tables.Definitions.Count,
        restored = Sum(outcomes).Restored,
        replaced = Sum(outcomes).Replaced,
        kept = Sum(outcomes).Kept,
        accounts_restored = accounts.IsDone,
        buckets = plan.Buckets.Select(bucket => new
        {
            name = bucket.Name.Value,
            settings = plan.ActionOn(selection.TargetOf(bucket.Name)),
            keys = survey.SizeOf(bucket.Name).Keys,
            bytes = survey.SizeOf(bucket.Name).Bytes,
            restored = outcomes.GetValueOrDefault(bucket.Name).Restored,
            replaced = outcomes.GetValueOrDefault(bucket.Name).Replaced,
            kept = outcomes.GetValueOrDefault(bucket.Name).Kept,
            journal_rows = survey.Journals.GetValueOrDefault(bucket.Name) is { IsWritten: true } journal ? journal.Rows : 0,
        }),
        warnings = Warnings.Concat(SpaceWarnings).Concat(_accountWarnings),
    });
}
