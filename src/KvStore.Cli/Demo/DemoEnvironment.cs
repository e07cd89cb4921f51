using System.Net;

namespace KvStore.Cli.Demo;

/// <summary>Shields the demo, and the nodes that inherit its environment, from variables meant for another cluster.</summary>
internal static class DemoEnvironment
{
    /// <summary>The prefixes of kv's credentials and of a node's settings, which override its file.</summary>
    private static readonly string[] Prefixes = ["KV_", "AKKA__", "CLUSTER_"];

    /// <summary>These describe the installation.</summary>
    private static readonly string[] Kept = ["KV_ROOT", "KV_COMMAND", "KV_PORTABLE"];

    public static void Isolate()
    {
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (var name in names.Where(ConfiguresCluster).Except(Kept)) Environment.SetEnvironmentVariable(name, null);
        // .NET would send even loopback requests to HTTP_PROXY.
        HttpClient.DefaultProxy = new WebProxy();
        // A killed process would leave its diagnostic socket and pipes in the temporary directory.
        Environment.SetEnvironmentVariable("DOTNET_EnableDiagnostics", "0");
    }

    private static bool ConfiguresCluster(string variable) =>
        Prefixes.Any(prefix => variable.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
}
