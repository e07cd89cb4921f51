using KvStore.Backups.Full;

namespace KvStore.Node.Settings;

/// <summary>Section <c>kv-store.restore</c>.</summary>
/// <param name="Plan">The path of the plan.</param>
/// <param name="Source">Where this node finds the backups; null for the place in the plan.</param>
internal sealed record RestoreSettings(string Plan, string? Source)
{
    public const string PlanPath = "kv-store.restore.plan";

    private const string SourcePath = "kv-store.restore.source";

    /// <summary>Returns null if the node is not to be restored.</summary>
    public static RestoreSettings? Read(SettingsReader reader)
    {
        var plan = reader.Text(PlanPath);
        var source = reader.Text(SourcePath) is { Length: > 0 } text ? text : null;
        if (source is not null && !BackupFolder.IsDestination(source))
            reader.Mistake(SourcePath, "must be a folder or s3://BUCKET/PREFIX");
        else if (source is not null && plan.Length == 0)
            reader.Mistake(SourcePath, $"needs {PlanPath}. kv restore --write-plan creates one");
        return plan.Length == 0 ? null : new RestoreSettings(plan, source);
    }

    /// <summary>The same settings, with their paths taken relative to a folder.</summary>
    public RestoreSettings Under(string folder) =>
        new(Path.Combine(folder, Plan), Source is null || BackupFolder.IsInS3(Source) ? Source : Path.Combine(folder, Source));
}
