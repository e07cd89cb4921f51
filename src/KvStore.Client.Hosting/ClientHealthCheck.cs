using KvStore.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>Healthy while a node answers a client. Thread-safe.</summary>
internal sealed class ClientHealthCheck(KvClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        try
        {
            var ring = await client.RequireRing(isFresh: true, cancellationToken);
            return HealthCheckResult.Healthy($"A node of cluster {ring.Cluster} answers.");
        }
        catch (KvException problem)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, problem.Message, problem);
        }
    }
}
