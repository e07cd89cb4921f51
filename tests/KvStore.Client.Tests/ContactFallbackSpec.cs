using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>Tests a client that reaches its contact points, and not the addresses that the nodes advertise.</summary>
[Collection(nameof(SharedNodes))]
public sealed class ContactFallbackSpec(SmallCluster cluster)
{
    private const string Published = "published:4053";

    private static readonly KvClientOptions Options = SmallCluster.WithLongTimeouts with { HedgeReads = false };

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task One_forwarded_port_serves_every_key_and_every_kind_of_request(int node)
    {
        await using var network = new OutsideNetwork();
        network.Forward(Published, () => cluster.ContactPoint(node));
        await using var client = await network.Connect(Options, Published);
        var keys = Enumerable.Range(0, 20).Select(number => $"outside-{node}-{number:00}").ToList();
        await using var changes = client.Bucket<string>().WatchAsync(keys[0]).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());

        foreach (var key in keys)
        {
            Assert.True((await client.OverwriteAsync(key, key)).IsDone);
            Assert.Equal(key, (await client.GetAsync(key)).Text);
        }
        await client.EnsureBucketAsync($"outside-{node}", BucketPolicy.Strong);
        await client.Bucket<string>($"outside-{node}").SetAsync("door", "anna");

        Assert.Equal("anna", await client.Bucket<string>($"outside-{node}").GetAsync("door"));
        Assert.Equal(1, (await client.IncrementAsync($"outside-visits-{node}")).Value);
        Assert.Equal(keys, (await client.Bucket<string>().ListKeysAsync($"outside-{node}-").ToListAsync()).Order());
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal(KeyChangeKind.Changed, changes.Current.Kind);
    }

    [Fact]
    public async Task A_load_balancer_may_choose_another_node_for_each_connection()
    {
        var connections = 0;
        await using var network = new OutsideNetwork();
        network.Forward(Published, () => cluster.ContactPoint(Interlocked.Increment(ref connections) % 3));
        await using var client = await network.Connect(Options, Published);
        Assert.True((await client.OverwriteAsync("outside-balanced", "apple")).IsDone);

        network.CutConnections();

        Assert.Equal("apple", (await client.GetAsync("outside-balanced")).Text);
    }

    [Fact]
    public async Task A_client_that_cannot_reach_any_member_does_not_connect_and_names_the_cause()
    {
        var connections = 0;
        await using var network = new OutsideNetwork();
        network.Forward(Published, () => Interlocked.Increment(ref connections) == 1 ? cluster.ContactPoint(0) : null);

        var failure = await Assert.ThrowsAsync<KvConnectException>(
            () => network.Connect(Options with { ConnectTimeout = TimeSpan.FromSeconds(4) }, Published));

        Assert.Matches(@"cannot reach the advertised address 127\.0\.0\.1:\d+: No route\.", failure.Message);
        Assert.Contains("contact point published:4053 takes no requests: No route.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_names_the_cause_after_the_forwarded_port_has_closed()
    {
        await using var network = new OutsideNetwork();
        network.Forward(Published, () => cluster.ContactPoint(0));
        await using var client = await network.Connect(Options, Published);
        network.Forward(Published, () => null);
        network.CutConnections();

        var read = await client.GetAsync("outside-closed", new GetOptions { Timeout = TimeSpan.FromSeconds(1) });

        Assert.Equal(ReadStatus.Timeout, read.Status);
        Assert.StartsWith("This client has no connection to any node. It cannot reach", read.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Advertised_addresses_that_answer_need_no_second_connection_to_the_contact_point()
    {
        var connections = 0;
        await using var network = new OutsideNetwork();
        network.Forward(Published, () => Interlocked.Increment(ref connections) == 1 ? cluster.ContactPoint(0) : null);
        foreach (var advertised in cluster.Nodes.ContactPoints) network.Forward(advertised, () => advertised);

        await using var client = await network.Connect(Options, Published);

        Assert.True((await client.OverwriteAsync("outside-direct", "apple")).IsDone);
    }
}
