using KvStore.Core.Termination;

namespace KvStore.Server.Kubernetes;

/// <summary>A request to the Kubernetes API has failed.</summary>
/// <param name="message">A clause that names the request and the cause.</param>
/// <param name="failure">What the failure says about the cluster.</param>
internal sealed class KubernetesException(string message, ApiFailure failure = ApiFailure.Unavailable) : Exception(message)
{
    public ApiFailure Failure => failure;
}
