using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using KvStore.Core.Identity;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>Tests callers that block their thread, dispose early, cancel, or obtain the client from a service provider.</summary>
public sealed class CallersSpec(SmallCluster cluster) : IClassFixture<SmallCluster>
{
    private static readonly KvClientOptions Options = SmallCluster.WithLongTimeouts;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public void A_thread_with_a_synchronization_context_may_wait_for_every_call()
    {
        var hung = new List<string>();
        var thread = new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedThread());
            var connecting = KvClient.ConnectAsync([cluster.ContactPoint(0)], Options);
            Waits("ConnectAsync", connecting);
            if (hung.Count > 0) return;
            var client = connecting.Result;
            Waits("OverwriteAsync", client.OverwriteAsync("blocked", "v"));
            Waits("GetAsync", client.GetAsync("blocked"));
            using var off = new CancellationTokenSource();
            Waits("OverwriteAsync that can be called off", client.OverwriteAsync("blocked", "v", cancellationToken: off.Token));
            Waits("GetAsync that can be called off", client.GetAsync("blocked", cancellationToken: off.Token));
            Waits("GetManyAsync", client.GetManyAsync([Key.Of("blocked"), Key.Of("other")]));
            Waits("GetRingAsync", client.GetRingAsync());
            Waits("GetBucketsAsync", client.GetBucketsAsync());
            Waits("CreateBucketAsync", client.CreateBucketAsync(BucketName.Create("blocked")));
            var texts = client.Bucket<string>();
            Waits("EnsureBucketAsync", client.EnsureBucketAsync("blocked"));
            Waits("typed SetAsync", texts.SetAsync("blocked", "v"));
            Waits("typed GetAsync", texts.GetAsync("blocked"));
            Waits("UpdateAsync", texts.UpdateAsync("blocked", text => text + "v"));
            Waits("ListKeysAsync", texts.ListKeysAsync().GetAsyncEnumerator().MoveNextAsync().AsTask());
            var locking = client.AcquireLockAsync("blocked");
            Waits("AcquireLockAsync", locking);
            if (locking.IsCompleted) Waits("releasing a lock", locking.Result.DisposeAsync().AsTask());
            Waits("DisposeAsync", client.DisposeAsync().AsTask());
        });
        thread.Start();
        thread.Join();
        Assert.Empty(hung);

        void Waits(string call, Task task)
        {
            if (!task.Wait(Timeout)) hung.Add(call);
        }
    }

    [Fact]
    public async Task Requests_in_flight_end_with_the_client_and_later_ones_are_refused()
    {
        var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], Options);
        var writes = Enumerable.Range(0, 2000).Select(i => client.OverwriteAsync($"early-{i}", "v")).ToArray();

        await client.DisposeAsync();

        // Every write has already completed, so nothing is left waiting.
        var results = await Task.WhenAll(writes).WaitAsync(Options.RequestTimeout);
        Assert.All(
            results, result => Assert.True(result.Status is WriteStatus.Done or WriteStatus.Unknown or WriteStatus.NotDone));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetAsync("early-1"));
        await Assert.ThrowsAsync<ObjectDisposedException>(client.GetRingAsync);
        await client.DisposeAsync();
    }

    [Fact]
    public void One_call_registers_the_client_and_a_provider_may_be_disposed_of_with_using()
    {
        var services = new ServiceCollection().AddSingleton(_ => KvClient.Connect([cluster.ContactPoint(0)], Options));
        KvClient client;
        using (var provider = services.BuildServiceProvider())
        {
            client = provider.GetRequiredService<KvClient>();
            Assert.Same(client, provider.GetRequiredService<KvClient>());
        }
        Assert.True(client.GetAsync("late").IsFaulted);
    }

    [Fact]
    public void Client_options_are_read_from_the_application_configuration()
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Kv:Bucket"] = "orders", ["Kv:RequestTimeout"] = "00:00:02", ["Kv:HedgeReads"] = "false",
        }).Build().GetSection("Kv");
        Assert.Equal(
            new KvClientOptions
            {
                Bucket = BucketName.Create("orders"),
                RequestTimeout = TimeSpan.FromSeconds(2),
                HedgeReads = false,
            },
            settings.Get<KvClientOptions>());
        settings["Bucket"] = "No Bucket";
        Assert.Throws<InvalidOperationException>(settings.Get<KvClientOptions>);
    }

    [Fact]
    public async Task A_call_that_is_cancelled_before_it_begins_sends_nothing()
    {
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], Options);
        using var off = new CancellationTokenSource();
        await off.CancelAsync();

        var stopped = await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => client.OverwriteAsync("never", "v", cancellationToken: off.Token));

        Assert.Equal(off.Token, stopped.CancellationToken);
        Assert.Equal(ReadStatus.Absent, (await client.GetAsync("never")).Status);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => KvClient.ConnectAsync([cluster.ContactPoint(0)], Options, off.Token));
    }

    [Fact]
    public async Task Connecting_can_be_cancelled_while_no_node_answers()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var off = new CancellationTokenSource();
        var connecting = KvClient.ConnectAsync([$"{silent.LocalEndpoint}"], Options, off.Token);
        using var called = await silent.AcceptTcpClientAsync(CancellationToken.None);

        await off.CancelAsync();

        var stopped = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting.WaitAsync(Timeout));
        Assert.Equal(off.Token, stopped.CancellationToken);
    }

    [Fact]
    public async Task Many_clients_live_in_one_process()
    {
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 12).Select(i => KvClient.ConnectAsync([cluster.ContactPoint(i % 3)], Options)));
        var writes = await Task.WhenAll(clients.Select((client, i) => client.OverwriteAsync($"crowd-{i}", $"{i}")));
        Assert.All(writes, write => Assert.True(write.IsDone, write.Problem));
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task An_actor_system_without_the_client_settings_gets_an_error_that_names_the_fix()
    {
        using var bare = ActorSystem.Create("bare");
        var problem = await Assert.ThrowsAsync<ArgumentException>(() => KvClient.ConnectAsync(bare, [cluster.ContactPoint(0)]));
        Assert.Contains("config.WithFallback(KvClient.Configuration)", problem.Message, StringComparison.Ordinal);
    }

    /// <summary>A context whose thread is blocked, so it never runs posted callbacks.</summary>
    private sealed class BlockedThread : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
