using System.Net;
using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Restoring;
using KvStore.Listeners;
using KvStore.Listeners.Http;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Resp;
using KvStore.Node.Tests;
using KvStore.Server.Tests.Resp;
using KvStore.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Server.Tests.Limits;

/// <summary>A single node with a small limit on values, both listeners, a strong bucket and the internal buckets.</summary>
public sealed class LimitedNode : IAsyncLifetime
{
    public const int Limit = 4096;

    private readonly ActorSystem _system =
        ActorSystem.Create("limited-node", TestNodes.ConfigOf($"{TestNodes.Alone}\nkv-store.limits.value-bytes = {Limit}"));

    private WebApplication? _app;
    private ListenOptions? _redis, _http;

    public HttpClient Http { get; } = new();

    internal KeyValueGateway Gateway { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var node = await TestNodes.Start(_system);
        var changes = new BucketChanges(node.RingOwner);
        var strong = new BucketChange.Create(BucketName.Create("strong"), BucketPolicy.Strong,
            Quorum.OfMajorities(1, sloppy: false));
        BucketChange[] buckets =
            [strong, FunctionBucket.CreationIn(node.Ring.Buckets), RestoreBucket.CreationIn(node.Ring.Buckets)];
        foreach (var change in buckets) Assert.Null(await changes.Make(change, default));
        Gateway = new KeyValueGateway(node.Coordinator, node.Settings);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting().AddSingleton<ListenerMetrics>().AddSingleton(RespLimits.Of(Gateway))
            .AddSingleton(services =>
                new KeySpaces(Gateway, changes, () => node.Ring, services.GetRequiredService<ListenerMetrics>()))
            .AddSingleton(services => new RespListener(
                services.GetRequiredService<KeySpaces>(), new RespConnections(max: 100),
                TestAccounts.Open(), () => []));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, listen => _http = listen);
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                (_redis, listen.Protocols) = (listen, HttpProtocols.None);
                listen.UseConnectionHandler<RespConnectionHandler>();
            });
        });
        _app = builder.Build();
        var access = new AccessMiddleware(node.Accounts, portPassword: "");
        _app.Use(next => context => access.Check(context, next));
        BucketEndpoints.Map(_app, node);
        ValueEndpoints.Map(_app, _app.Services.GetRequiredService<KeySpaces>());
        RestoreEndpoints.Map(_app, _app.Services.GetRequiredService<KeySpaces>(), node.OpenTableRestore());
        await _app.StartAsync();
        Http.BaseAddress = new Uri($"http://{_http!.IPEndPoint}");
    }

    /// <summary>Sends the commands on one connection, and returns the first error, or else the last reply.</summary>
    public string Redis(string bucket, params string[][] commands)
    {
        using var redis = new RawRedis(_redis!.IPEndPoint!.Port);
        Assert.Equal("+OK\r\n", redis.Ask("KV.USE", bucket));
        var replies = Array.ConvertAll(commands, redis.Ask);
        return Array.Find(replies, reply => reply[0] == '-') ?? replies[^1];
    }

    /// <summary>Returns the body of an error, or null for success.</summary>
    public async Task<string?> Send(HttpMethod method, string url, byte[]? body = null, bool ifAbsent = false)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body is null ? null : new ByteArrayContent(body) };
        if (ifAbsent) request.Headers.Add("If-None-Match", "*");
        using var response = await Http.SendAsync(request);
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }

    /// <summary>Writes a key as <c>kv restore</c> does. Returns the error, or null for success.</summary>
    public Task<string?> Restore(string bucket, string key, string value) =>
        Send(HttpMethod.Post, $"/v1/restore/keys?bucket={bucket}", Batch(bucket, key, value));

    public static byte[] Batch(string bucket, string key, string value) => RestoreCodec.Encode(new RestoreBatch(
        [new RestoredKey(Key.Of(key), [new(Encoding.ASCII.GetBytes(value))], Version: bucket == "strong" ? 1u : 0u)],
        Replaces: true));

    public async Task DisposeAsync()
    {
        Http.Dispose();
        if (_app is not null) await _app.DisposeAsync();
        await _system.Terminate();
    }
}
