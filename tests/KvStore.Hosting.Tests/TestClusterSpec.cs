using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Testing;

namespace KvStore.Hosting.Tests;

/// <summary>Tests <see cref="KvTestCluster"/> as an application's tests use it.</summary>
public sealed class TestClusterSpec
{
    private static readonly KvClientOptions Impatient =
        new() { ConnectTimeout = HangGuard.Timeout, RequestTimeout = TimeSpan.FromSeconds(2) };

    /// <summary>A failover and a stall together can outlast the default timeout. The attempts are the default ones.</summary>
    private static readonly KvClientOptions Patient = new()
    {
        ConnectTimeout = HangGuard.Timeout,
        RequestTimeout = HangGuard.Timeout,
    };

    [Theory]
    [InlineData(0)]
    [InlineData(KvTestCluster.MaxNodes + 1)]
    public async Task The_number_of_nodes_is_checked(int nodes) =>
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => KvTestCluster.StartAsync(nodes));

    [Fact]
    public async Task Invalid_calls_are_refused_and_change_nothing()
    {
        await using var cluster = await KvTestCluster.StartAsync(options: HangGuard.ClientOptions);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cluster.StopAsync(1));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cluster.RestartAsync(-1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.RestartAsync(0));
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Freeze(1));
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.CutOff(0, 1));
        await cluster.Client.Bucket<string>().SetAsync("fruit", "apple");

        await cluster.StopAsync(0);
        Assert.Throws<InvalidOperationException>(() => cluster.Freeze(0));
        await cluster.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => cluster.RestartAsync(0));
    }

    [Fact]
    public async Task One_node_keeps_its_data_through_a_restart_and_does_not_answer_while_it_is_frozen()
    {
        await using var cluster = await KvTestCluster.StartAsync(1, Patient);
        var keys = cluster.Client.Bucket<string>();
        await keys.SetAsync("fruit", "apple");
        await cluster.StopAsync(0);
        await cluster.RestartAsync(0);
        Assert.Equal("apple", await keys.GetAsync("fruit"));

        await using var impatient = await KvClient.ConnectAsync(cluster.ContactPoints, Impatient);
        cluster.Freeze(0);
        await Assert.ThrowsAsync<KvException>(() => impatient.Bucket<string>().GetAsync("fruit"));
        await cluster.HealAsync();
        Assert.Equal("apple", await keys.GetAsync("fruit"));
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task Five_nodes_serve_strong_keys_immediately_after_each_fault_of_one_and_each_recovery()
    {
        await using var cluster = await KvTestCluster.StartAsync(5, Patient);
        await cluster.Client.EnsureBucketAsync("counts", BucketPolicy.Strong);
        var counts = cluster.Client.Bucket<int>("counts");
        var round = 0;
        await Count();
        await cluster.StopAsync(0);
        await Count();
        await cluster.RestartAsync(0);
        await Count();
        cluster.Freeze(1);
        await Count();
        await cluster.HealAsync();
        await Count();
        cluster.CutOff(2);
        await Count();
        await cluster.HealAsync();
        await Count();

        async Task Count()
        {
            round++;
            var values = await Task.WhenAll(Enumerable.Range(0, 20).Select(key => counts.UpdateAsync($"{key}", old => old + 1)));
            Assert.All(values, value => Assert.Equal(round, value));
        }
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_network_partition_outlasts_a_restart_and_leaves_no_majority_until_it_heals()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, Patient);
        await cluster.Client.EnsureBucketAsync("strong", BucketPolicy.Strong);
        var keys = cluster.Client.Bucket<string>("strong");
        await keys.SetAsync("fruit", "apple");
        await using var impatient = await KvClient.ConnectAsync(cluster.ContactPoints, Impatient);

        cluster.CutOff(0);
        await cluster.StopAsync(0);
        await cluster.RestartAsync(0);
        await cluster.StopAsync(1);
        await Assert.ThrowsAsync<KvException>(() => impatient.Bucket<string>("strong").SetAsync("other", "pear"));
        await cluster.HealAsync();
        Assert.Equal("apple", await keys.GetAsync("fruit"));
    }
}
