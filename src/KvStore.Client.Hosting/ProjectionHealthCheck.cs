using Akka.Hosting;
using KvStore.Client;
using KvStore.Persistence.Projections;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting;

/// <summary>
/// Reports a projection's lag. A failure only degrades it, because all instances would otherwise leave service together.
/// </summary>
internal sealed class ProjectionHealthCheck(string name) : IAkkaHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var projection = KvProjection.Get(context.ActorSystem, name);
            var status = await projection.GetStatusAsync(cancellationToken)
                .WaitAsync(projection.Journal.Client.Options.RequestTimeout, cancellationToken);
            var data = new Dictionary<string, object> { ["offset"] = status.Offset, ["lag"] = status.Lag };
            return status.Problem is { } failure
                ? HealthCheckResult.Degraded(failure, data: data)
                : HealthCheckResult.Healthy($"The projection is at offset {status.Offset}, with a lag of {status.Lag}.", data);
        }
        catch (Exception problem) when (problem is KvException or TimeoutException or ArgumentException)
        {
            return HealthCheckResult.Degraded($"The projection's progress cannot be read. {problem.Message}");
        }
    }
}
