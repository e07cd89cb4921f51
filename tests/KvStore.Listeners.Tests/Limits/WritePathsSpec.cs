using System.Text;
using System.Web;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Limits;

/// <summary>
/// Every way to write has the same limit, and none reaches an internal bucket. The "coordinator" paths send the messages of the
/// .NET client, of ClusterClient and of a program that embeds a node.
/// </summary>
public sealed class WritePathsSpec(LimitedNode node) : IClassFixture<LimitedNode>
{
    private static readonly string[] StringPaths =
    [
        "SET", "SETNX", "MSET", "KV.PUT", "APPEND", "SETRANGE", "MULTI", "EVAL", "RESTORE",
        "HTTP", "HTTP conditional", "coordinator write", "coordinator command",
    ];

    private static readonly string[] MemberPaths = ["HSET", "RPUSH", "SADD", "ZADD", "HTTP field"];

    public static TheoryData<string, string> UserBuckets =>
        Matrix(("default", [.. StringPaths, .. MemberPaths]), ("strong", [.. StringPaths, .. MemberPaths]));

    public static TheoryData<string, string> AllPaths => Matrix(
        ("default", [.. StringPaths, .. MemberPaths, "import", "restore"]),
        ("strong", [.. StringPaths, .. MemberPaths, "import", "restore"]));

    public static TheoryData<string, string> InternalBuckets =>
        Matrix(("kv.functions", [.. StringPaths, .. MemberPaths, "import"]), ("kv.restore", ["SET", "HSET", "import"]));

    [Theory]
    [MemberData(nameof(UserBuckets))]
    public async Task The_longest_key_takes_a_value_at_the_limit_and_not_one_byte_more(string bucket, string path)
    {
        Assert.Null(await Write(path, bucket, KeyFor(path, 'a'), LimitedNode.Limit));
        var refused = await Write(path, bucket, KeyFor(path, 'b'), LimitedNode.Limit + 1);
        Assert.Contains("kv-store.limits.value-bytes", refused, StringComparison.Ordinal);
        Assert.Equal(":0\r\n", node.Redis(bucket, ["EXISTS", KeyFor(path, 'b')]));
    }

    [Theory]
    [InlineData("default", "restore")]
    public async Task Stored_data_of_any_permitted_size_is_restored_and_can_be_read_everywhere(string bucket, string path)
    {
        Assert.Null(await Write(path, bucket, path, RestoreBatch.MaxValueBytes));
        Assert.NotNull(await Write(path, bucket, path, RestoreBatch.MaxValueBytes + 1));

        Assert.StartsWith($"${RestoreBatch.MaxValueBytes}\r\n", node.Redis(bucket, ["EXPIRE", path, "900"], ["GET", path]),
            StringComparison.Ordinal);
        var read = await node.Http.GetByteArrayAsync(new Uri($"/v1/buckets/{bucket}/keys/{path}", UriKind.Relative));
        Assert.Equal(RestoreBatch.MaxValueBytes, read.Length);
        var description = await node.Http.GetStringAsync(new Uri("/v1/restore", UriKind.Relative));
        Assert.Contains($"\"value_bytes\":{RestoreBatch.MaxValueBytes}", description, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("default", "import")]
    [InlineData("strong", "restore")]
    [InlineData("strong", "import")]
    public Task The_largest_value_is_restored_on_the_other_paths(string bucket, string path) =>
        Stored_data_of_any_permitted_size_is_restored_and_can_be_read_everywhere(bucket, path);

    [Theory]
    [MemberData(nameof(InternalBuckets))]
    public async Task A_client_cannot_write_to_an_internal_bucket(string bucket, string path)
    {
        Assert.Contains("reserved", await Write(path, bucket, "new", length: 1), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", node.Redis(bucket, ["EXISTS", "new"]));
    }

    /// <summary>Listings, exports and restores leave out such a key, so it would be lost.</summary>
    [Theory]
    [MemberData(nameof(AllPaths))]
    public async Task A_client_cannot_write_a_key_whose_name_is_reserved_for_renames(string bucket, string path)
    {
        var key = $"\u00ff\u00fe\u00fdkv.rename.{path.Replace(' ', '-')}";
        Assert.Contains("reserved", await Write(path, bucket, key, length: 1), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", node.Redis(bucket, ["EXISTS", key]));
    }

    [Theory]
    [InlineData("kv.functions", "digest")]
    [InlineData("kv.restore", "note")]
    public async Task Data_restored_to_an_internal_bucket_can_be_read_but_not_removed(string bucket, string key)
    {
        var value = new string('0', 40);
        Assert.Null(await node.Restore(bucket, key, value));
        string[] commands =
            [$"DEL {key}", $"UNLINK {key} other", $"GETDEL {key}", $"EXPIRE {key} 0", $"RENAME {key} other", "FLUSHDB"];
        string?[] replies =
        [
            .. commands.Select(command => node.Redis(bucket, command.Split(' '))),
            await node.Send(HttpMethod.Delete, $"/v1/buckets/{bucket}/keys/{key}"),
            await node.Send(HttpMethod.Post, $"/v1/buckets/{bucket}/empty"),
            await node.Send(HttpMethod.Delete, $"/v1/buckets/{bucket}"),
        ];
        Assert.All(replies, reply => Assert.Contains("reserved", reply, StringComparison.Ordinal));
        Assert.Equal($"*2\r\n$40\r\n{value}\r\n$-1\r\n", node.Redis(bucket, ["MGET", key, "other"]));
        Assert.Equal($"$40\r\n{value}\r\n", node.Redis(bucket, ["EVAL_RO", "return redis.call('GET', KEYS[1])", "1", key]));
    }

    [Fact]
    public void Functions_are_loaded_and_survive_an_attempt_to_overwrite_them()
    {
        node.Redis("default", ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)"]);
        node.Redis("kv.functions", ["SET", "libraries", "x"], ["SET", "digest", "y"]);
        Assert.Equal(":1\r\n", node.Redis("default", ["FCALL", "one", "0"]));
    }

    private static TheoryData<string, string> Matrix(params (string Bucket, string[] Paths)[] rows)
    {
        var matrix = new TheoryData<string, string>();
        foreach (var (bucket, paths) in rows)
        {
            foreach (var path in paths) matrix.Add(bucket, path);
        }
        return matrix;
    }

    private static string KeyFor(string path, char padding) => path.Replace(' ', '-').PadRight(Key.MaxLength, padding);

    /// <summary>Returns the error, or null if the value was written.</summary>
    private async Task<string?> Write(string path, string bucket, string key, int length)
    {
        var value = new string('v', length);
        var bytes = Encoding.ASCII.GetBytes(value);
        var name = new BucketKey(BucketName.Create(bucket), Key.Create(Encoding.Latin1.GetBytes(key)));
        var inUrl = HttpUtility.UrlEncode(key, Encoding.Latin1);
        return path switch
        {
            "SET" or "SETNX" or "MSET" or "KV.PUT" or "RPUSH" or "SADD" => Redis([path, key, value]),
            "HSET" or "ZADD" => Redis([path, key, "1", value]),
            "APPEND" => Redis(["APPEND", key, value]),
            "SETRANGE" => Redis(["SETRANGE", key, $"{length - 1}", "v"]),
            "MULTI" => Redis(["MULTI"], ["SET", key, value], ["EXEC"]),
            "EVAL" => Redis(["EVAL", $"return redis.call('SET', KEYS[1], string.rep('v', {length}))", "1", key]),
            "RESTORE" => Redis(["RESTORE", key, "0", await Dump(value)]),
            "HTTP" => await node.Send(HttpMethod.Put, $"/v1/buckets/{bucket}/keys/{inUrl}", bytes),
            "HTTP conditional" => await node.Send(HttpMethod.Put, $"/v1/buckets/{bucket}/keys/{inUrl}", bytes, ifAbsent: true),
            "HTTP field" => await node.Send(HttpMethod.Put, $"/v1/buckets/{bucket}/hashes/{inUrl}?field=f", bytes),
            "coordinator write" when bucket == "strong" => await Ask(node.Gateway.Strong(name, new StrongOperation.Put(bytes))),
            "coordinator write" => await Ask(node.Gateway.Put(name, bytes)),
            "coordinator command" => await Run(name, InvocationCodec.Encode(new Invocation("SET", [name.Key.Memory, bytes]))),
            "import" => await Run(name, LimitedNode.Batch(bucket, key, value)),
            "restore" => await node.Restore(bucket, key, value),
            _ => throw new ArgumentOutOfRangeException(nameof(path)),
        };

        string? Redis(params string[][] commands) => node.Redis(bucket, commands) is ['-', ..] error ? error : null;
    }

    private async Task<string> Dump(string value)
    {
        Assert.Null(await node.Restore("default", "dumped", value));
        return node.Redis("default", ["DUMP", "dumped"]).Split("\r\n", 2)[1][..^2];
    }

    private Task<string?> Run(BucketKey key, ReadOnlyMemory<byte> command) =>
        Ask(new ClientProtocol.RunCommand(node.Gateway.Get(key).Request, key, command, node.Gateway.MaxBudget));

    private async Task<string?> Ask(ClientProtocol.IClientRequest request) => await node.Gateway.Ask(request, default) switch
    {
        ClientProtocol.BadRequest refused => refused.Text,
        ClientProtocol.CommandDone done when ReplyCodec.TryRead(done.Answer, out var answer) && answer is Reply.Error error =>
            error.Text,
        ClientProtocol.CommandDone { Result: RequestResult.Done } => null,
        ClientProtocol.PutDone { Result: RequestResult.Done } => null,
        ClientProtocol.StrongKeyDone { Outcome: StrongOutcome.Done } => null,
        var other => $"unexpected reply: {other}",
    };
}
