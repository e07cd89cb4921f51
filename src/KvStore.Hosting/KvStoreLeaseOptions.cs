using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using KvStore.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Hosting;

/// <summary>
/// The options of the lease. Pass them to <see cref="KvStoreHostingExtensions.WithKvStoreLease"/>, and as the
/// <c>LeaseImplementation</c> of a singleton, a shard region or the split-brain resolver.
/// </summary>
public sealed class KvStoreLeaseOptions : LeaseOptionBase
{
    /// <summary>A separate cluster, which the split-brain resolver requires; null for the node of this actor system.</summary>
    public KvStoreClusterOptions? Cluster { get; set; }

    /// <summary>The strong bucket that holds the leases. It is created at the first use.</summary>
    public string Bucket { get; set; } = "leases";

    /// <summary>Another owner takes a lease once it has seen no renewal for this long.</summary>
    public TimeSpan HeartbeatTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The interval between renewals: less than half of <see cref="HeartbeatTimeout"/>.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public override string ConfigPath => KvLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(KvLease);

    /// <inheritdoc/>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        // Akka.NET creates a lease only at its first use, and a singleton would then fail long after the start.
        if (!BucketName.TryCreate(Bucket, out _, out var problem))
            throw new ArgumentException($"KvStoreLeaseOptions.Bucket is invalid: {problem}");
        if (HeartbeatInterval <= TimeSpan.Zero || HeartbeatInterval >= HeartbeatTimeout / 2 || HeartbeatTimeout.TotalDays > 1)
            throw new ArgumentException(
                "KvStoreLeaseOptions.HeartbeatInterval must be above zero and less than half of HeartbeatTimeout, "
                + "which is at most 1 day.");
        builder.AddHocon(KvLease.DefaultConfig(), HoconAddMode.Append).AddSettings(
            ConfigPath,
            [
                .. Cluster?.Settings ?? [], ("bucket", Bucket), ("heartbeat-timeout", HeartbeatTimeout),
                ("heartbeat-interval", HeartbeatInterval),
            ]);
    }
}
