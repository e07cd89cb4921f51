using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>A caller may reuse its buffers as soon as a method returns, although the request is sent later.</summary>
[Collection(nameof(SharedNodes))]
public sealed class CallerBuffersSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Fact]
    public async Task A_write_that_waits_for_the_connection_sends_the_key_and_value_that_it_was_given()
    {
        await using var connecting = KvClient.Create([Cluster.ContactPoint(0)], Options);
        var key = "reused-1"u8.ToArray();
        var value = "first"u8.ToArray();

        var written = connecting.OverwriteAsync(Key.Create(key), value);
        key[^1] = (byte)'2';
        "later"u8.CopyTo(value);

        (await written).EnsureDone();
        Assert.Equal("first", await Client.Bucket<string>().GetAsync("reused-1"));
        Assert.Null(await Client.Bucket<string>().GetAsync("reused-2"));
    }

    [Fact]
    public async Task A_transaction_writes_what_the_buffer_held_at_each_put()
    {
        var values = await BucketOf<byte[]>(BucketPolicy.Strong);
        var buffer = new byte[1];

        await values.TransactAsync(keys =>
        {
            for (buffer[0] = 1; buffer[0] <= 2; buffer[0]++) keys.Put($"{{buffer}}{buffer[0]}", buffer);
            return Task.CompletedTask;
        });

        Assert.Equal([1], await values.GetAsync("{buffer}1"));
        Assert.Equal([2], await values.GetAsync("{buffer}2"));
    }
}
