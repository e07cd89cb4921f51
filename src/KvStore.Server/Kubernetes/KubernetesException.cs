using System.Net;

namespace KvStore.Server.Kubernetes;

/// <summary>A request to the Kubernetes API has failed.</summary>
/// <param name="message">A clause that names the request and the cause.</param>
/// <param name="status">The status of the response, or null if there was none.</param>
internal sealed class KubernetesException(string message, HttpStatusCode? status = null) : Exception(message)
{
    /// <summary>Whether the object or the right to read it is gone, as after <c>helm uninstall</c>.</summary>
    public bool IsGoneOrDenied => status is HttpStatusCode.NotFound or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
}
