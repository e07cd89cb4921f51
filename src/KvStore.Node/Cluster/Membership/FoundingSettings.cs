using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Settings;

namespace KvStore.Node.Membership;

/// <summary>
/// Compares the settings that take effect only when a cluster is created with that cluster's ring. Pure.
/// <para>Invariant: an unchanged default never conflicts, because a new node need not repeat the founders' settings.</para>
/// </summary>
internal static class FoundingSettings
{
    private const string Membership = "kv-store.cluster.membership", BucketRemedy = "change the bucket with kv bucket";

    /// <summary>Returns why the node must not start: it asks for something that its cluster can never provide. Or null.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="ring">The present ring.</param>
    /// <param name="first">The ring that this node has founded, or null.</param>
    public static string? Refusal(NodeSettings settings, Ring ring, Ring? first)
    {
        // A restore may have replaced the policy, which must not keep the founders from restarting.
        var hasApplied = first?.Buckets.Find(BucketName.Default)!.Policy == settings.Cluster.Policy;
        var bucket = (hasApplied ? first! : ring).Buckets.Find(BucketName.Default)!;
        // More copies than the node asks for break no promise.
        var wantedCopies = Math.Max(settings.Quorum.N, ring.Replicas);
        var conflicts = Conflicts(
            PolicyOf(settings, bucket),
            new("kv-store.cluster.partitions", $"{settings.Cluster.Partitions}", $"{ring.PartitionCount}"),
            new("kv-store.quorum.n", $"{wantedCopies}", $"{ring.Replicas}"));
        return conflicts is null
            ? null
            : $"{conflicts} Such a setting applies only to a new cluster. This node stops, and its data is intact. Remove the "
                + "setting. For another policy, create a bucket with kv bucket create.";
    }

    /// <summary>Returns why the node must not start: an edit since its last start has no effect. Or null.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="ring">The present ring.</param>
    /// <param name="accepted">The <see cref="Lines"/> of the last start.</param>
    public static string? RefusalOfEdits(NodeSettings settings, Ring ring, string[] accepted)
    {
        var ignored = Array.FindAll(
            ChangeableSettings(settings, ring), setting => !accepted.Contains(setting.Line) && IsIgnored(setting));
        return ignored.Length == 0
            ? null
            : $"{Describe(ignored)} Such a setting applies only to a new cluster. This node stops, and its data is intact. Undo "
                + $"the edit, start the node, and {Remedies(ignored)}. If the cluster was changed while this node was down, "
                + "start the node once without the edit, so that it learns of that.";

        // A removed setting accepts the cluster's value. But removing automatic membership asks to stop removing nodes.
        bool IsIgnored(Comparison setting) =>
            settings.IsGiven(setting.Path) || setting.Path == Membership ? setting.Differs : setting.IsConflict;
    }

    /// <summary>Returns the settings that a later start compares with its own.</summary>
    public static IEnumerable<string> Lines(NodeSettings settings, Ring ring) =>
        ChangeableSettings(settings, ring).Select(setting => setting.Line);

    /// <summary>Returns a warning about the other conflicts, which a command may have caused. Or null.</summary>
    public static string? Warning(NodeSettings settings, Ring ring)
    {
        var ignored = Array.FindAll(ChangeableSettings(settings, ring), setting => setting.IsConflict);
        return ignored.Length == 0
            ? null
            : $"{Describe(ignored)} Such a setting applies only to a new cluster. Remove it, or {Remedies(ignored)}.";
    }

    private static Comparison[] ChangeableSettings(NodeSettings settings, Ring ring)
    {
        var bucket = ring.Buckets.Find(BucketName.Default)!;
        return
        [
            PolicyOf(settings, bucket),
            new("kv-store.cluster.placement", PlacementNames.Of(settings.Cluster.Placement), PlacementNames.Of(bucket.Placement)),
            new("kv-store.quorum.n", $"{settings.Quorum.N}", $"{ring.Replicas}"),
            new("kv-store.quorum.r", $"{settings.Quorum.R}", $"{bucket.Quorum.R}"),
            new("kv-store.quorum.w", $"{settings.Quorum.W}", $"{bucket.Quorum.W}"),
            new("kv-store.quorum.sloppy", OnOrOff(settings.Quorum.Sloppy), OnOrOff(bucket.Quorum.Sloppy)),
            new(
                "kv-store.cluster.split-brain-protection", OnOrOff(settings.Cluster.SplitBrainProtection),
                OnOrOff(bucket.SplitBrainProtection)),
            MembershipOf(settings.Cluster, ring),
            SitesOf(settings.Cluster, ring),
        ];
    }

    private static string? Conflicts(params Comparison[] settings)
    {
        var conflicts = Array.FindAll(settings, setting => setting.IsConflict);
        return conflicts.Length == 0 ? null : Describe(conflicts);
    }

    private static string Describe(Comparison[] conflicts) => string.Join(' ', conflicts.Select(setting => setting.Description));

    private static string Remedies(Comparison[] conflicts) =>
        string.Join(", and ", conflicts.Select(setting => setting.Remedy).Distinct());

    /// <summary>A ring without a mode follows the setting.</summary>
    private static Comparison MembershipOf(ClusterSettings cluster, Ring ring)
    {
        var isAutomatic = ring.Membership == MembershipMode.Unset ? cluster.IsMembershipAutomatic : ring.IsAutomatic;
        return new(Membership, NameOf(cluster.IsMembershipAutomatic), NameOf(isAutomatic), "change the mode with kv membership");

        static string NameOf(bool automatic) => automatic ? "automatic" : "manual";
    }

    /// <summary>A ring that has never had sites adopts the setting.</summary>
    private static Comparison SitesOf(ClusterSettings cluster, Ring ring) => new(
        "kv-store.cluster.sites", ListOf(cluster.Sites), ListOf(ring.ChosenSites ?? cluster.Sites),
        "change the sites with kv sites");

    private static string ListOf(IEnumerable<string> names) => $"[{string.Join(", ", names)}]";

    private static Comparison PolicyOf(NodeSettings settings, BucketDefinition bucket) =>
        new("kv-store.cluster.policy", PolicyNames.Of(settings.Cluster.Policy), PolicyNames.Of(bucket.Policy));

    private static string OnOrOff(bool flag) => flag ? "on" : "off";

    private sealed record Comparison(string Path, string Configured, string Actual, string Remedy = BucketRemedy)
    {
        public bool Differs => Configured != Actual;

        public bool IsConflict => Differs && Configured != Default;

        public string Line => $"{Path}={Configured}";

        public string Description => $"{Path} is {Configured}, but the cluster has {Actual}.";

        private string Default => ConfigurationFiles.Reference.GetValue(Path).IsArray()
            ? ListOf(ConfigurationFiles.Reference.GetStringList(Path))
            : ConfigurationFiles.Reference.GetString(Path);
    }
}
