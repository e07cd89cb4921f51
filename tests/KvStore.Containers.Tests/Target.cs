namespace KvStore.Containers;

/// <summary>
/// The Docker engine and the Kubernetes cluster that the tests were given. The tests delete volumes and drain nodes, so they have
/// variables of their own, and never fall back to DOCKER_HOST, KUBECONFIG or a current context.
/// </summary>
internal static class Target
{
    public static string DockerHost => Required("KV_TEST_DOCKER_HOST");

    public static string Kubeconfig => Required("KV_TEST_KUBECONFIG");

    public static string Context => Required("KV_TEST_KUBE_CONTEXT");

    /// <summary>A command that copies an image, named in its last argument, from the engine into the cluster.</summary>
    public static string LoadImage => Required("KV_TEST_LOAD_IMAGE");

    /// <summary>An image on the engine to test instead of building one, or null.</summary>
    public static string? Image => Optional("KV_TEST_IMAGE");

    private static string? Optional(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } set ? set : null;

    private static string Required(string name) => Optional(name)
        ?? throw new InvalidOperationException($"{name} is not set. Nothing was run. See 'Container tests' in CONTRIBUTING.md.");
}
