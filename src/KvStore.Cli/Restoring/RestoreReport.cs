using KvStore.Cli.Output;
using KvStore.Core.Identity;
using KvStore.Data.Backups;

namespace KvStore.Cli.Restoring;

/// <summary>What kv restore prints: the plan, and at the end what came of it. With --json the plan goes to stderr, and one object to stdout.</summary>
internal sealed class RestoreReport(BackupManifest manifest, RestorePlan plan, Survey survey, bool wantsJson)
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
        if (plan.From > 0) output.WriteLine($"an earlier run has restored {plan.From} of {manifest.Ring.PartitionCount} partitions. This is left:");
        var table = new TextTable("bucket", "settings", "keys", "bytes");
        foreach (var bucket in plan.Buckets)
            table.Add(bucket.Name.Value, plan.ActionOn(bucket), $"{survey.SizeOf(bucket.Name).Keys}", $"{survey.SizeOf(bucket.Name).Bytes}");
        table.Write(output);
        if (request.Selection.IsWhole) return;
        output.WriteLine(request.Replaces
            ? "keys that have a value now lose it, and get the backup's"
            : "keys that have a value now keep it. --replace gives them the backup's");
    }

    public int Planned() => End("planned", [], "nothing was changed (--dry-run)");

    public int DoneBefore() => End(
        "done", [], $"this cluster was restored from backup {manifest.Name} already; nothing was changed. --bucket, --key or --match put keys back again");

    public int Done(Dictionary<BucketName, Fates> fates, TimeSpan took)
    {
        var all = Sum(fates);
        var expired = survey.Keys > all.All ? $", {survey.Keys - all.All} expired meanwhile" : "";
        return End("done", fates, $"done in {took.TotalSeconds:0.0} s: {all.Restored} restored, {all.Replaced} replaced, {all.Kept} kept{expired}");
    }

    private static Fates Sum(Dictionary<BucketName, Fates> fates) => fates.Values.Aggregate(default(Fates), (sum, more) => sum.Plus(more));

    private int End(string outcome, Dictionary<BucketName, Fates> fates, string message)
    {
        if (wantsJson) WriteJson(outcome, fates, message);
        else Console.WriteLine(message);
        return ExitCode.Done;
    }

    private void WriteJson(string outcome, Dictionary<BucketName, Fates> fates, string message) => Json.Write(new
    {
        schema = 1,
        outcome,
        message,
        backup = manifest.Name,
        partitions = manifest.Ring.PartitionCount,
        partitions_done_before = plan.From,
        keys = survey.Keys,
        restored = Sum(fates).Restored,
        replaced = Sum(fates).Replaced,
        kept = Sum(fates).Kept,
        buckets = plan.Buckets.Select(bucket => new
        {
            name = bucket.Name.Value,
            settings = plan.ActionOn(bucket),
            keys = survey.SizeOf(bucket.Name).Keys,
            bytes = survey.SizeOf(bucket.Name).Bytes,
            restored = fates.GetValueOrDefault(bucket.Name).Restored,
            replaced = fates.GetValueOrDefault(bucket.Name).Replaced,
            kept = fates.GetValueOrDefault(bucket.Name).Kept,
        }),
        warnings = Warnings,
    });
}
