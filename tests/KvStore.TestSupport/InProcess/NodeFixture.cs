using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Core.Buckets;
using KvStore.Node;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace KvStore.TestSupport.InProcess;

/// <summary>
/// A single-node cluster in this process, with its listeners on loopback. Subclasses add settings, buckets and client helpers.
/// </summary>
public class NodeFixture : IAsyncLifetime
{
    public const string ClusterSecret = "a secret of the whole cluster";

    private ActorSystem? _system;
    private WebApplication? _listeners;

    /// <summary>Further settings, as <c>path=value</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public KvNode Node { get; private set; } = null!;

    public int RedisPort => PortOf(0);

    public int HttpPort => PortOf(1);

    /// <summary>A client of the HTTP port, without TLS or credentials.</summary>
    public HttpClient Http { get; } = new();

    internal IServiceProvider Services => _listeners!.Services;

    internal KeySpaces Spaces => Services.GetRequiredService<KeySpaces>();

    public virtual async Task InitializeAsync()
    {
        (Node, _listeners) = await Start();
        Http.BaseAddress = new Uri($"http://127.0.0.1:{HttpPort}");
    }

    public virtual async Task DisposeAsync()
    {
        Http.Dispose();
        if (_listeners is not null) await _listeners.DisposeAsync();
        if (_system is not null) await _system.Terminate();
    }

    internal async Task ChangeBuckets(params BucketChange[] changes)
    {
        foreach (var change in changes) Assert.Null(await Spaces.Changes.Make(change, CancellationToken.None));
    }

    /// <summary>By default, the node has its files in memory and no remoting port.</summary>
    protected virtual async Task<(KvNode Node, WebApplication Listeners)> Start()
    {
        var settings = string.Join('\n', Settings);
        var node = await TestNodes.Start(NewSystem("kv", TestNodes.ConfigOf($"{TestNodes.Alone}\n{settings}")));
        return (node, await TestListeners.Open(node, settings));
    }

    /// <summary>Creates the node's actor system, which ends with the fixture.</summary>
    protected ActorSystem NewSystem(string name, Config config, params Setup[] setups) =>
        _system = TestNodes.NewSystem(name, config, setups);

    protected int PortOf(int listener) => TestListeners.PortOf(_listeners!, listener);
}
