using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using KvStore.Client.Hosting;
using KvStore.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Hosting;

/// <summary>
/// The options of the lease. Pass them to <c>WithKvStoreLease</c>, and as the
/// <c>LeaseImplementation</c> of a singleton, a shard region or the split-brain resolver.
/// </summary>
public sealed class KvStoreLeaseOptions : LeaseOptionBase
{
    /// <summary>A separate cluster, which the split-brain resolver requires; null for the node of this actor system.</summary>
    public KvStoreClusterOptions? Cluster { get; set; }

    /// <summary>The strong bucket that holds the leases. It is created at the first use.</summary>
    public string Bucket { get => BucketOption.Get("leases"); set => BucketOption.Set(value); }

    /// <summary>Another owner takes a lease once it has seen no renewal for this long.</summary>
    public TimeSpan HeartbeatTimeout
    {
        get => HeartbeatTimeoutOption.Get(TimeSpan.FromSeconds(20));
        set => HeartbeatTimeoutOption.Set(value);
    }

    /// <summary>The interval between renewals: less than half of <see cref="HeartbeatTimeout"/>.</summary>
    public TimeSpan HeartbeatInterval
    {
        get => HeartbeatIntervalOption.Get(TimeSpan.FromSeconds(2));
        set => HeartbeatIntervalOption.Set(value);
    }

    /// <inheritdoc/>
    public override string ConfigPath => KvLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(KvLease);

    internal OptionValue<string> BucketOption { get; } = new();

    internal OptionValue<TimeSpan> HeartbeatTimeoutOption { get; } = new();

    internal OptionValue<TimeSpan> HeartbeatIntervalOption { get; } = new();

    /// <inheritdoc/>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        var lease = builder.AddHocon(KvLease.DefaultConfig(), HoconAddMode.Append).Current().GetConfig(ConfigPath);
        new HiddenSettings(nameof(KvStorePluginExtensions.WithKvStoreLease), ConfigPath, KvLease.DefaultConfig()).Forbid(builder);
        var timeout = HeartbeatTimeoutOption.Given as TimeSpan? ?? lease.GetTimeSpan("heartbeat-timeout");
        var interval = HeartbeatIntervalOption.Given as TimeSpan? ?? lease.GetTimeSpan("heartbeat-interval");
        // Akka.NET creates a lease only at its first use, and a singleton would then fail long after the start.
        if (!BucketName.TryCreate(BucketOption.Given as string ?? lease.GetString("bucket"), out _, out var problem))
            throw new ArgumentException($"KvStoreLeaseOptions.Bucket is invalid: {problem}");
        if (interval <= TimeSpan.Zero || interval >= timeout / 2 || timeout.TotalDays > 1)
            throw new ArgumentException(
                "KvStoreLeaseOptions.HeartbeatInterval must be above zero and less than half of HeartbeatTimeout, "
                + "which is at most 1 day.");
        builder.AddSettings(
            ConfigPath,
            [
                .. Cluster?.SettingsOver(lease) ?? [], ("bucket", BucketOption.Given),
                ("heartbeat-timeout", HeartbeatTimeoutOption.Given), ("heartbeat-interval", HeartbeatIntervalOption.Given),
            ]);
    }
}
