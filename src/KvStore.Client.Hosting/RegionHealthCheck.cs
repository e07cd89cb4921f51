using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>
/// Fails until a shard region has registered with its coordinator. A restarted node can be ready long before its actor system has
/// rejoined the Akka.NET cluster, and the region only buffers messages meanwhile.
/// </summary>
/// <typeparam name="TKey">The region's key in the actor registry.</typeparam>
internal sealed class RegionHealthCheck<TKey> : IAkkaHealthCheck
{
    private const string Waiting = "The shard region is waiting for the Akka.NET cluster, or for its coordinator.";

    /// <summary>Never reset, because a coordinator's failover would then take all instances out of service at once.</summary>
    private volatile bool _hasRegistered;

    public async Task<HealthCheckResult> CheckHealthAsync(
        AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!_hasRegistered && await IsRegistered(context.ActorSystem, cancellationToken)) _hasRegistered = true;
        if (_hasRegistered) return HealthCheckResult.Healthy("The shard region has registered with its coordinator.");
        // With manual membership, the other instances may be started only once this one is ready.
        return context.ActorSystem.Settings.Config.GetString("kv-store.cluster.membership", null) == "automatic"
            ? HealthCheckResult.Unhealthy(Waiting)
            : HealthCheckResult.Degraded(Waiting);
    }

    private static async Task<bool> IsRegistered(ActorSystem system, CancellationToken cancelled)
    {
        if (!ActorRegistry.For(system).TryGet<TKey>(out var region)) return false;
        try
        {
            // A region forwards this to its coordinator, or replies with no regions while it has none.
            var current = await region.Ask<CurrentRegions>(GetCurrentRegions.Instance, TimeSpan.FromSeconds(1), cancelled);
            return current.Regions.Count > 0;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
