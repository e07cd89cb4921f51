// Three resources instead of three replicas, because each node needs its own data directory. None waits for another: they become
// healthy together, when the store has formed.
var builder = DistributedApplication.CreateBuilder(args);
for (var node = 1; node <= 3; node++)
{
    var webUi = $"http://localhost:{8079 + node}/page/";
    builder.AddDotnetProject($"bank-{node}", "../Bank/Bank.csproj")
        .WithArgs($"--node={node}")
        .WithHttpEndpoint(5000 + node, isProxied: false)
        .WithHttpHealthCheck("/health")
        .WithUrl(webUi, "KvStore");
}
await builder.Build().RunAsync();
