using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Storage.Vfs;

namespace KvStore.Client.Tests;

/// <summary>Clients that exist before their cluster does, and after it has stopped.</summary>
public sealed class ClientLifetimeSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>A timeout of one tick passes before the request is sent.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(200 * TimeSpan.TicksPerMillisecond)]
    public async Task Requests_of_a_client_that_finds_no_node_fail_at_their_timeout_and_name_the_contact_point(long ticks)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var contact = $"{silent.LocalEndpoint}";
        await using var client = KvClient.Create([contact], new() { RequestTimeout = TimeSpan.FromTicks(ticks) });
        var texts = client.Bucket<string>();

        var written = client.OverwriteAsync("k", "v");
        Task[] typed =
        [
            texts.GetAsync("k"), texts.SetAsync("k", "v"), texts.UpdateAsync("k", _ => "v"),
            texts.ListKeysAsync().ToListAsync().AsTask(), client.EnsureBucketAsync("b"), client.AcquireLockAsync("k"),
        ];

        Assert.Equal(WriteStatus.NotDone, (await written).Status);
        foreach (var call in typed)
        {
            var problem = await Assert.ThrowsAsync<KvException>(() => call);
            Assert.Equal(WriteStatus.NotDone, problem.Status);
            Assert.Contains(contact, problem.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Early_requests_wait_for_the_node_and_a_lock_is_lost_when_the_node_stops()
    {
        var port = FreePorts.Next();
        using var system = NewSystem(port, SmallCluster.WithLongTimeouts);
        await using var client = KvClient.Create([$"127.0.0.1:{port}"], SmallCluster.WithLongTimeouts);
        var early = client.Bucket<string>().SetAsync("early", "remote");

        var local = Kv.Get(system).Client.Bucket<string>();
        await local.SetAsync("first", "local");
        await early;

        Assert.Equal(("remote", "local"), (await local.GetAsync("early"), (await client.GetAsync("first")).Text));
        var held = await client.AcquireLockAsync("door", new LockOptions { Duration = TimeSpan.FromSeconds(1) });
        var lost = new TaskCompletionSource();
        held.Lost.Register(lost.SetResult);
        await system.Terminate();
        await lost.Task.WaitAsync(Timeout);
        Assert.False(held.IsHeld);
    }

    [Fact]
    public async Task The_client_of_an_embedded_node_has_its_setup_and_ends_only_with_its_actor_system()
    {
        using var system = NewSystem(FreePorts.Next(), SmallCluster.WithLongTimeouts with { MaxValueBytes = 100 });
        var client = Kv.Get(system).Client;
        await client.DisposeAsync();
        var bytes = client.Bucket<byte[]>();
        var buffer = new byte[] { 1 };

        await bytes.SetAsync("buffer", buffer);
        buffer[0] = 2;

        Assert.Same(client, Kv.Get(system).Client);
        Assert.Equal([1], await bytes.GetAsync("buffer"));
        Assert.Equal(["buffer"], await bytes.ListKeysAsync().ToListAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => bytes.SetAsync("large", new byte[101]));
        var held = await client.AcquireLockAsync("door");
        var waiting = client.AcquireLockAsync("door");
        var reading = ReadForever();
        await system.Terminate();
        await held.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(Timeout));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading.WaitAsync(Timeout));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => bytes.GetAsync("buffer"));

        async Task ReadForever()
        {
            while (true) await client.GetAsync("buffer");
        }
    }

    private static ActorSystem NewSystem(int port, KvClientOptions options)
    {
        var id = new NodeId(1, 1);
        var config = ConfigurationFactory.ParseString($$"""
            kv-store {
              node.id = "{{id}}"
              cluster { members = ["{{id}}@127.0.0.1:{{port}}"], partitions = 64 }
              storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 4 MiB, reserve-bytes = 0 b }
            }
            akka { loglevel = OFF, remote.dot-netty.tcp.port = {{port}} }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            """).WithFallback(Kv.DefaultConfig());
        var startup = new NodeStartup(id) { Init = true, FileSystem = new MemoryFileSystem() };
        return ActorSystem.Create("kv", ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(config), new KvSetup { Startup = startup }, new KvClientSetup(options)));
    }
}
