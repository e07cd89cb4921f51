using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;
using KvStore.Core.StrongCalls;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The bucket of the DynamoDB tables is closed to the other ports, whatever the account.</summary>
public sealed class TableBucketSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);

    private static readonly TableDefinition Orders = new(0, "orders", new KeySchema(new("pk", AttributeType.S), null));

    [Fact]
    public async Task No_other_port_reads_the_tables_or_changes_their_bucket()
    {
        var tables = node.Node.OpenTables(waitsForIndexes: false);
        await tables.CreateTable(Orders);
        foreach (var account in (string[])["admin", "writer"])
        {
            using var connection = await WireConnection.LogIn(node, account);
            foreach (var request in WireRequests())
            {
                var reply = await connection.Ask(request);
                Assert.True(reply is BadRequest or BucketChanged { Outcome: BucketOutcome.Refused }, $"{request}: {reply}");
            }

            using var http = new HttpCaller(node, account);
            foreach (var request in (string[])
                ["PUT */keys/k", "POST */keys/k?increment=1", "DELETE */keys/k", "PUT *?ttl=1h", "POST */empty", "DELETE *"])
            {
                var line = request.Replace("*", "/v1/buckets/kv.tables", StringComparison.Ordinal);
                var (status, body) = await http.Send(line, request.StartsWith("PUT */", StringComparison.Ordinal) ? "1" : null);
                Assert.True(status is 400 or 403 or 409, $"{request}: {status} {body}");
            }

            using var redis = node.Redis(account);
            Assert.Equal("+OK\r\n", redis.Ask("KV.USE", "kv.tables"));
            foreach (var command in (string[][])[["SET", "k", "1"], ["MSET", "a", "1", "b", "1"], ["INCR", "k"], ["FLUSHDB"]])
                Assert.StartsWith("-", redis.Ask(command), StringComparison.Ordinal);
            foreach (var command in (string[][])[["MULTI"], ["SET", "a", "1"], ["SET", "b", "1"]]) redis.Ask(command);
            Assert.StartsWith("-", redis.Ask("EXEC"), StringComparison.Ordinal);
            var script = "redis.call('SET', KEYS[1], 1) return redis.call('SET', KEYS[2], 1)";
            Assert.StartsWith("-", redis.Ask("EVAL", script, "2", "a", "b"), StringComparison.Ordinal);
            Assert.Equal("*2\r\n$-1\r\n$-1\r\n", redis.Ask("MGET", "a", "b"));
            Assert.Equal("*0\r\n", redis.Ask("KEYS", "*"));
        }
        Assert.Equal([Orders.Name], (await tables.ListTables(after: null, limit: 9)).Names);
    }

    private static IWireMessage[] WireRequests()
    {
        var key = new BucketKey(TableBucket.Name, Key.Of("k"));
        var log = PartitionKeys.Of(default, 64);
        var value = new byte[] { 1 };
        var sequence = 0UL;
        var restored = new RestoreBatch([new RestoredKey(key.Key, [new RestoredValue(value, 0)], Version: 0)], true);
        RowRequest[] rows = [new ListTables("", 9), new CreateTable(Orders with { Name = "other" }), new GetRows(key, [value])];
        return
        [
            new Put(Next(), key, value, Budget),
            new StrongKeyRequest(
                Next(), key, new StrongOperation.CompareAndSet(new StrongExpectation.IsAbsent(), value), Budget),
            new RunCommand(Next(), key, RestoreCodec.Encode(restored), Budget),
            new ChangeBucket(Next(), new BucketChange.Empty(TableBucket.Name)),
            new ChangeBucket(Next(), new BucketChange.Drop(TableBucket.Name)),
            .. from request in rows
               from routedBy in (BucketKey[])[key, log]
               select new RunCommand(Next(), routedBy, request.Encode(), Budget),
            new RunCommand(Next(), new BucketKey(BucketName.Default, key.Key), rows[0].Encode(), Budget),
        ];

        RequestId Next() => new(Session: 41, ++sequence);
    }
}
