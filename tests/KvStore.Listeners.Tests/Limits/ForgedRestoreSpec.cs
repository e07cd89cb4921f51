using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.SortedRows;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Redis.Commands.Scripts;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Limits;

/// <summary>Sends the routes of kv restore what no backup contains.</summary>
public sealed class ForgedRestoreSpec(LimitedNode node) : IClassFixture<LimitedNode>
{
    [Theory]
    [InlineData("kv.functions", "libraries", "reserved")]
    [InlineData("kv.functions", "digest", "reserved")]
    [InlineData("kv.functions", "other", "reserved")]
    [InlineData("kv.restore", "other", "reserved")]
    [InlineData("kv.transactions", "d/1", "no bucket")]
    public async Task A_key_that_the_store_would_not_write_is_refused(string bucket, string key, string error) =>
        Assert.Contains(error, await node.Restore(bucket, key, "forged"), StringComparison.Ordinal);

    [Fact]
    public async Task The_bucket_of_tables_takes_no_keys_or_rows_and_no_reserved_bucket_is_dropped()
    {
        if (node.Node.Ring.Buckets.Find(TableBucket.Name) is null)
            Assert.Null(await Post("buckets", RestoreCodec.Encode(TableBucket.CreationIn(node.Node.Ring.Buckets))));
        Assert.Contains(
            "reserved", await Post("keys?bucket=kv.tables", LimitedNode.Batch("strong", "k", "v")), StringComparison.Ordinal);
        var rows = new WriteRows(new BucketKey(TableBucket.Name, Key.Of("k")), [], [new SortedRow([1], [2])]);
        Assert.NotNull(await Post("rows", rows.Encode()));
        Assert.NotNull(await Post("buckets", RestoreCodec.Encode(new BucketChange.Drop(TableBucket.Name))));
    }

    [Fact]
    public async Task Restored_libraries_replace_those_that_a_node_has_cached()
    {
        node.Redis("default", ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)"]);
        Assert.Equal(":1\r\n", node.Redis("default", ["FCALL", "one", "0"]));
        var none = new RestoredKey(FunctionBucket.Libraries.Key, [new(FunctionCatalogue.Empty.ToBytes())]);
        Assert.Null(await Post("keys?bucket=kv.functions", RestoreCodec.Encode(new RestoreBatch([none], Replaces: true))));
        Assert.StartsWith("-ERR", node.Redis("default", ["FCALL", "one", "0"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_that_clients_could_not_use_is_refused()
    {
        var table = new TableDefinition(0, "orders", new KeySchema(new KeyAttribute("id", AttributeType.S), null));
        var index = new IndexDefinition(1, "twice", IsGlobal: true, table.Key, ProjectionType.All);
        TableDefinition[] forged =
        [
            table with { Name = "no name" }, table with { Indexes = [index, index] },
            table with { Settings = new Dictionary<string, string> { ["BillingMode"] = "{" } },
        ];
        foreach (var one in forged) Assert.NotNull(await Post("items", new ItemBatch(one, ItemBatchMode.Keep, []).Encode()));
        Assert.Null(await Post("items", new ItemBatch(table, ItemBatchMode.Keep, []).Encode()));
    }

    private Task<string?> Post(string route, ReadOnlyMemory<byte> body) =>
        node.Send(HttpMethod.Post, $"/v1/restore/{route}", body.ToArray());
}
