using Akka.Cluster.Hosting;
using KvStore.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests applications that have no node.</summary>
public sealed class SeparateClusterSpec
{
    [Fact]
    public async Task The_client_the_journal_and_the_leases_of_shards_use_a_separate_cluster()
    {
        await using var store = await ClusterFixture.Start(1);
        var cluster = new KvStoreClusterOptions { ContactPoints = store.ContactPoints };
        var lease = new KvStoreLeaseOptions { Cluster = cluster };
        await using var group = new HostGroup(1) { ContactPoints = [.. store.ContactPoints] };
        group[0].Options = null;
        group.Application = (akka, _) => Counter.AddRegion(
            akka.WithKvStorePersistence(new() { Cluster = cluster }).WithKvStoreLease(lease),
            new ShardOptions { LeaseImplementation = lease });
        await group.Start();

        Assert.Equal(1, (await Counter.Ask(group[0], "a", Counter.Add)).Events);
        Assert.Single(await group[0].Client.Bucket<string>("leases").ListKeysAsync().ToListAsync());
        Assert.Equal(HealthStatus.Healthy, (await group[0].Health("kvstore-journal")).Status);
    }

    [Fact]
    public async Task A_client_that_is_bound_to_configuration_is_healthy_only_while_its_cluster_answers()
    {
        await using var store = await ClusterFixture.Start(1);
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("ContactPoints:0", store.ContactPoints[0]), new("Client:RequestTimeout", "0:0:2")]);
        await using var services = new ServiceCollection().AddLogging()
            .AddKvStoreClient().Bind(configuration.Build()).Services.BuildServiceProvider();
        var client = services.GetRequiredService<KvClient>();
        var health = services.GetRequiredService<HealthCheckService>();
        Assert.Equal(TimeSpan.FromSeconds(2), client.Options.RequestTimeout);
        // The client connects in the background, which can take longer than the two seconds of a check.
        using var tooLong = new CancellationTokenSource(HangGuard.Timeout);
        while ((await health.CheckHealthAsync()).Status != HealthStatus.Healthy)
            Assert.False(tooLong.IsCancellationRequested, "The client has not become healthy.");

        await store.StopAsync(0);
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
    }
}
