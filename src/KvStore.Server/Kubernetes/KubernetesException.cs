using System.Net;

namespace KvStore.Server.Kubernetes;

/// <summary>A request to the Kubernetes API has failed.</summary>
/// <param name="message">A clause that names the request and the cause.</param>
/// <param name="status">The status of the response, or null if there was none.</param>
internal sealed class KubernetesException(string message, HttpStatusCode? status = null) : Exception(message)
{
    /// <summary>
    /// Whether the object or the service account is gone, as after <c>helm uninstall</c>. A missing right does not count, because
    /// it may be a mistake in a cluster that goes on running.
    /// </summary>
    public bool IsUninstalled => status is HttpStatusCode.NotFound or HttpStatusCode.Unauthorized;
}
