using Microsoft.Extensions.Hosting;

namespace KvStore.Listeners;

/// <summary>
/// Replaces the default lifetime, which closes the ports on SIGTERM. The process decides when they close: an embedding
/// application has its own order of shutdown, and a node in Kubernetes may have to serve for a long time after that signal.
/// </summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
