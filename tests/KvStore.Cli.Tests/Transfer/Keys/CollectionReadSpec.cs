using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Redis.Commands.Calls;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>A client changes a collection on a real node, between the first two pages of an export.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class CollectionReadSpec : IAsyncLifetime
{
    private const int Count = ExportPage.UsualCount + 10;
    private const string Name = "{k}", Other = "{k}other";

    private CommandNode _node = null!;
    private KvClient _client = null!;

    public async Task InitializeAsync()
    {
        _node = await CommandNode.Start();
        await _node.Kv("bucket create exact --policy strong");
        _client = await DataAccess.Connect(_node.AsContext(), ClusterReader.RequestTimeout);
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("default")]
    [InlineData("exact")]
    public async Task Only_a_replacement_or_a_move_of_members_spoils_a_read(string bucket)
    {
        (string Fill, string Change)[] spoiling =
        [
            ("RPUSH", $"RENAME {Other} {Name}"), ("RPUSH", $"DEL {Name}"), ("RPUSH", $"PEXPIREAT {Name} 1"),
            ("RPUSH", $"SET {Name} text"), ("RPUSH", $"RPOPLPUSH {Name} {Name}"), ("RPUSH", $"SORT {Name} DESC STORE {Name}"),
            ("RPUSH", $"DEL {Name};{Filling("RPUSH", Name)}"), ("ZADD", $"ZUNIONSTORE {Name} 1 {Other}"),
            ("ZADD", $"ZUNIONSTORE {Name} 1 {Name} WEIGHTS 2"),
        ];
        foreach (var (fill, change) in spoiling)
        {
            using var read = await ReadDuring(bucket, fill, change, ClusterVersion.V7);
            Assert.False(read.IsComplete, change);
        }

        using var list = await ReadDuring(
            bucket, "RPUSH", $"LPOP {Name} 5;LPUSH {Name} a;RPOP {Name};EXPIRE {Name} 1000", ClusterVersion.V7);
        Assert.True(list.IsComplete);
        Assert.Equal(Enumerable.Range(0, Count - 1), list.Members.Select(member => int.Parse(member.Value.Span, provider: null)));

        using var scores = await ReadDuring(bucket, "ZADD", $"ZADD {Name} 5000 0;ZADD {Name} -1 999", ClusterVersion.V7);
        Assert.True(scores.IsComplete);
        Assert.Equal(Enumerable.Range(0, Count), scores.Members.Select(one => int.Parse(one.Name.Span, provider: null)).Order());

        // Without ids, a write cannot be told from a replacement.
        using var written = await ReadDuring(bucket, "RPUSH", $"LPOP {Name}", ClusterVersion.V6);
        Assert.False(written.IsComplete);
        using var unchanged = await ReadDuring(bucket, "RPUSH", $"LLEN {Name}", ClusterVersion.V6);
        Assert.True(unchanged.IsComplete);

        using var again = await ReadDuring(bucket, "RPUSH", $"DEL {Name}", ClusterVersion.V7, attempt: 2);
        Assert.True(again.IsComplete);
        Assert.Equal(Count, again.Members.Count());
    }

    [Fact]
    public async Task A_collection_that_changes_after_its_first_page_is_exported_as_it_is_then()
    {
        var cluster = new ClusterReader(_client, new RetryPolicy(TimeSpan.FromMinutes(1), default), default);
        var bucket = (await _client.GetRingAsync()).Buckets.Find(BucketName.Default)!;
        (string, int)[] changes = [($"DEL {Name}", 0), ($"SET {Name} text", 1), ($"DEL {Name};RPUSH {Name} a b", 2)];
        foreach (var (change, values) in changes)
        {
            Run("default", $"DEL {Name};{Filling("RPUSH", Name)}");
            var rows = await cluster.Rows(bucket, Key.Of(Name));
            Run("default", change);
            var exported = 0;
            await foreach (var row in rows) exported += row.Values;
            Assert.Equal(values, exported);
        }
    }

    private static string Filling(string command, string key) =>
        $"{command} {key} {string.Join(' ', Enumerable.Range(0, Count).Select(i => command == "ZADD" ? $"{i} {i}" : $"{i}"))}";

    private void Run(string bucket, string commands) =>
        Assert.All(commands.Split(';'), command => Assert.NotEqual('-', _node.Ask(bucket, command)[0]));

    private async Task<CollectionRead> ReadDuring(string bucket, string fill, string change, int level, int attempt = 1)
    {
        Run(bucket, $"DEL {Name} {Other};{Filling(fill, Name)};{Filling(fill, Other)}");
        var name = new BucketKey(BucketName.Create(bucket), Key.Of(Name));
        var read = new CollectionRead(name.Key, level, attempt, TemporaryFile.Create);
        var hasChanged = false;
        while (read.Next is { } request)
        {
            read.Take((await _client.Invoke(name, request, CancellationToken.None)).Read());
            if (hasChanged || read.LastPage is null) continue;
            Run(bucket, change);
            hasChanged = true;
        }
        return read;
    }
}
