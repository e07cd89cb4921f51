using System.Text;
using KvStore.Core.Identity;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer.Servers;

/// <summary>Tests the URLs of servers, the layouts of clusters, and the buckets of their keys.</summary>
public sealed class SourceOptionsSpec
{
    private static readonly KeySelection Everything = new([], []);

    [Theory]
    [InlineData("redis://old", "old:6379", null, null, null, false)]
    [InlineData("rediss://secret@old:6380/2", "old:6380", null, "secret", 2, true)]
    [InlineData("valkey://:p%40ss@[::1]:7000/", "[::1]:7000", null, "p@ss", null, false)]
    [InlineData("redis://app:a:b@old", "old:6379", "app", "a:b", null, false)]
    public void A_URL_is_read_as_by_redis_cli(string url, string place, string? user, string? password, int? database, bool isTls)
    {
        Assert.True(RedisAddress.TryParse(url, out var address));

        Assert.Equal((place, user, password, database), ($"{address}", address.User, address.Password, address.Database));
        Assert.Equal(isTls, address.TlsName is not null);
    }

    [Theory]
    [InlineData("redis://")]
    [InlineData("redis://old:port")]
    [InlineData("redis://old/cache")]
    [InlineData("redis://old?ssl=true")]
    [InlineData("http://old")]
    public void A_malformed_URL_is_refused(string url) => Assert.False(RedisAddress.TryParse(url, out _));

    [Fact]
    public void A_server_that_has_too_many_clients_is_tried_again() => Assert.True(
        RedisException.Of(new RedisAddress("old", 1), "INFO", new("ERR", "max number of clients reached")).IsTemporary);

    [Fact]
    public void A_layout_has_the_primaries_that_serve_or_may_receive_slots()
    {
        const string Nodes = """
            a 10.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-8191 [8191->-c]
            b 10.0.0.2:7000@17000,two.example master - 0 0 2 connected 8192 8193-16383
            c 10.0.0.3:7000@17000 master - 0 0 3 connected
            d 10.0.0.4:7000@17000 master,fail - 0 0 1 disconnected
            e 10.0.0.5:7000@17000 slave b 0 0 2 connected
            """;

        var layout = RedisLayout.OfCluster(Nodes, new RedisAddress("seed", 1));

        Assert.Equal(["10.0.0.1:7000", "two.example:7000", "10.0.0.3:7000"], layout.Shards.Select(shard => $"{shard.Primary}"));
        Assert.Equal(["e"], layout.OwnerOf("foo"u8).ReplicaIds);
        Assert.Equal("a", layout.OwnerOf("bar"u8).PrimaryId);
    }

    [Theory]
    [InlineData(0, "stock:1", "stock")]
    [InlineData(0, "cart:1", "shop")]
    [InlineData(3, "stock:1", "db3")]
    public void The_first_matching_rule_gives_the_bucket_and_leads_back_to_the_key(int database, string name, string bucket)
    {
        var mapping = new KeyMapping(Everything, Database: null, [new("stock:*", "stock"), new("*", "shop")]);
        var key = new SourceKey(database, Encoding.UTF8.GetBytes(name));

        Assert.Equal(BucketName.Create(bucket), mapping.BucketOf(key));
        Assert.Equal(key, mapping.SourceOf(BucketName.Create(bucket), Key.Of(name)));
        Assert.Null(mapping.SourceOf(BucketName.Default, Key.Of(name)));
    }

    [Fact]
    public void Two_databases_are_never_merged()
    {
        Assert.NotNull(new KeyMapping(Everything, Database: null, [new("*", "db3")]).Conflict());
        Assert.Null(new KeyMapping(Everything, Database: 0, [new("*", "db3")]).Conflict());
    }
}
