using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>The hosts of one application, in this process.</summary>
public sealed class HostGroup : IAsyncDisposable
{
    private readonly List<TestHost> _hosts = [];

    /// <param name="seeds">The number of initial hosts, which are the seed nodes and found the store.</param>
    public HostGroup(int seeds)
    {
        for (var i = 0; i < seeds; i++) Add().Options!.InitialNodes = seeds;
        Seeds = [.. _hosts.Select(host => host.Address)];
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("kv-test-hosting-").FullName;

    public CapturedLog Log { get; } = new();

    public IReadOnlyList<TestHost> Hosts => _hosts;

    public IReadOnlyList<string> Seeds { get; set; }

    /// <summary>The argument of AddKvStoreClient.</summary>
    public string[] ContactPoints { get; init; } = [];

    /// <summary>Runs before WithKvStore.</summary>
    public Action<AkkaConfigurationBuilder> Logging { get; init; } =
        akka => akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory());

    /// <summary>Runs after WithKvStore.</summary>
    public Action<AkkaConfigurationBuilder, TestHost> Application { get; set; } = (_, _) => { };

    public TestHost this[int index] => _hosts[index];

    public TestHost Add(int? port = null)
    {
        _hosts.Add(new TestHost(this, port ?? FreePorts.Next()));
        return _hosts[^1];
    }

    /// <summary>Starts all hosts, and waits for their nodes.</summary>
    public async Task Start()
    {
        await Task.WhenAll(_hosts.Select(host => host.Start()));
        foreach (var host in _hosts.Where(host => host.Options is not null))
            await host.UntilHealth("kvstore-node", HealthStatus.Healthy);
        await UntilLinked();
    }

    /// <summary>Waits until the nodes reach each other. A node is healthy before that, although it has no quorum.</summary>
    public async Task UntilLinked()
    {
        var nodes = await Task.WhenAll(_hosts.Where(host => host.Options is not null).Select(host => host.Node()));
        await HangGuard.Until(
            () => nodes.All(one => nodes.All(other => one.IsReachable(other.Settings.Id))),
            "the nodes reach each other");
    }

    public Task Stop() => Task.WhenAll(_hosts.Select(host => host.Stop()));

    public Task UntilLogged(string text) => HangGuard.Until(() => Log.Has(text), $"the log has '{text}'");

    public async ValueTask DisposeAsync()
    {
        await Stop();
        Directory.Delete(Folder, recursive: true);
    }
}
