using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Restoring;

/// <summary>
/// Prints the plan and the result of kv restore. With --json, the plan goes to stderr and one object to stdout.
/// </summary>
internal sealed class RestoreReport(BackupManifest manifest, RestorePlan plan, BackupSurvey survey, bool wantsJson)
{
    private IEnumerable<string> Warnings => plan.Warnings.Concat(survey.Warnings());

    public void Warn()
    {
        foreach (var warning in Warnings) Console.Error.WriteLine($"warning: {warning}");
    }

    public void ShowPlan(ClusterId into, RestoreRequest request)
    {
        var output = wantsJson ? Console.Error : Console.Out;
        output.WriteLine($"backup {manifest.Name} of cluster {manifest.Ring.Cluster} goes into "
            + (into == manifest.Ring.Cluster ? "the same cluster" : $"cluster {into}"));
        if (plan.From > 0)
            output.WriteLine(
                $"an earlier run has restored {plan.From} of {manifest.Ring.PartitionCount} partitions. This is left:");
        var table = new TextTable("bucket", "settings", "keys", "bytes");
        foreach (var bucket in plan.Buckets)
            table.Add(
                bucket.Name.Value, plan.ActionOn(bucket), $"{survey.SizeOf(bucket.Name).Keys}",
                $"{survey.SizeOf(bucket.Name).Bytes}");
        table.Write(output);
        foreach (var (bucket, journal) in survey.Journals) output.WriteLine($"bucket {bucket} {journal.Action}");
        if (survey.Tables.Definitions.Count is > 0 and var tables)
            output.WriteLine($"DynamoDB tables: {tables}. Their items are counted as the keys of bucket {TableBucket.Name}");
        if (request.Selection.IsWhole && !manifest.Ring.Accounts.IsEmpty)
            output.WriteLine("the backup's accounts and revoked certificates are left out. --accounts restores them");
        if (request.Selection.IsWhole) return;
        output.WriteLine(request.Replaces
            ? "existing values are replaced with those in the backup"
            : "existing values are kept. --replace overwrites them with those in the backup");
    }

    public int Planned() => End("planned", [], "nothing was changed (--dry-run)");

    public int DoneBefore() => End(
        "done", [],
        $"this cluster was restored from backup {manifest.Name} already; nothing was changed. "
        + "--bucket, --key or --match restore keys again");

    public int Done(Dictionary<BucketName, OutcomeCounts> outcomes, TimeSpan took)
    {
        var all = Sum(outcomes);
        var expired = survey.Keys > all.All ? $", {survey.Keys - all.All} expired meanwhile" : "";
        return End(
            "done", outcomes,
            $"done in {took.TotalSeconds:0.0} s: {all.Restored} restored, {all.Replaced} replaced, {all.Kept} kept{expired}");
    }

    private static OutcomeCounts Sum(Dictionary<BucketName, OutcomeCounts> outcomes) =>
        outcomes.Values.Aggregate(default(OutcomeCounts), (sum, more) => sum.Plus(more));

    private int End(string outcome, Dictionary<BucketName, OutcomeCounts> outcomes, string message)
    {
        if (wantsJson) WriteJson(outcome, outcomes, message);
        else Console.WriteLine(message);
        return ExitCode.Done;
    }

    private void WriteJson(string outcome, Dictionary<BucketName, OutcomeCounts> outcomes, string message) => Json.Write(new
    {
        schema = 1,
        outcome,
        message,
        backup = manifest.Name,
        partitions = manifest.Ring.PartitionCount,
        partitions_done_before = plan.From,
        keys = survey.Keys,
        tables = survey.Tables.Definitions.Count,
        restored = Sum(outcomes).Restored,
        replaced = Sum(outcomes).Replaced,
        kept = Sum(outcomes).Kept,
        buckets = plan.Buckets.Select(bucket => new
        {
            name = bucket.Name.Value,
            settings = plan.ActionOn(bucket),
            keys = survey.SizeOf(bucket.Name).Keys,
            bytes = survey.SizeOf(bucket.Name).Bytes,
            restored = outcomes.GetValueOrDefault(bucket.Name).Restored,
            replaced = outcomes.GetValueOrDefault(bucket.Name).Replaced,
            kept = outcomes.GetValueOrDefault(bucket.Name).Kept,
            journal_rows = survey.Journals.GetValueOrDefault(bucket.Name) is { IsWritten: true } journal ? journal.Rows : 0,
        }),
        warnings = Warnings,
    });
}
