using System.Globalization;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>Increments, conditions and objects of kv, as a script uses them.</summary>
[Collection(nameof(OneNode))]
[Trait("Part", "programs")]
public sealed class KeyVerbsSpec(OneNode node)
{
    [Theory]
    [InlineData("siblings", "--if-unchanged", "context")]
    [InlineData("strong", "--version", "version")]
    public async Task A_key_is_created_once_incremented_and_changed_only_with_a_current_context(
        string policy, string condition, string field)
    {
        await node.Cluster.Api(1).Put($"buckets/{policy}?policy={policy}");
        var made = await Kv(0, "put", "k", "10", "--if-absent", "--ttl", "3600");
        Assert.True((await Kv(1, "put", "k", "20", "--if-absent")).GetProperty("mismatch").GetBoolean());
        Assert.Equal(new Ended(0, "7", ""), await node.Cluster.Kv("increment", "k", "--by", "-3", "--bucket", policy));
        var left = await Programs.Run("redis-cli", ["-p", $"{node.Cluster.RespPort(1)}"], $"KV.USE {policy}\nTTL k\n");
        Assert.InRange(int.Parse(left.Output.Split('\n')[^1], CultureInfo.InvariantCulture), 1, 3600);

        await Kv(1, "delete", "k", condition, $"{made.GetProperty(field)}");
        var read = await Kv(0, "get", "k");
        var written = await Kv(0, "put", "k", "next", condition, $"{read.GetProperty(field)}");
        await Kv(0, "delete", "k", condition, $"{written.GetProperty(field)}");
        Assert.Equal("not found",
            JsonElement.Parse(
                (await Programs.Run("curl", ["-s", $"http://127.0.0.1:{node.Cluster.HttpPort(1)}/v1/buckets/{policy}/keys/k"]))
                    .Output)
                .GetProperty("outcome").GetString());

        async Task<JsonElement> Kv(int code, params string[] arguments)
        {
            var ended = await node.Cluster.Kv([.. arguments, "--bucket", policy, "--json"]);
            Assert.True(ended.ExitCode == code, $"{ended}");
            return JsonElement.Parse(ended.Output);
        }
    }

    [Theory]
    [InlineData("put k v --if-absent --sibling")]
    [InlineData("delete k --if-unchanged AQ --w 1")]
    public async Task A_condition_cannot_be_combined_with_other_write_options(string line)
    {
        var ended = await node.Cluster.Kv(line.Split(' '));
        Assert.Equal(2, ended.ExitCode);
        Assert.Contains("cannot be used together; nothing was done.", ended.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sibling_is_refused_in_a_bucket_that_keeps_only_the_latest_value()
    {
        await node.Cluster.Api(1).Put("buckets/latest?policy=lww");
        (await node.Cluster.Kv("put", "k", "old", "--bucket", "latest")).EnsureSuccess("kv put");

        Assert.Equal(2, (await node.Cluster.Kv("put", "k", "new", "--sibling", "--bucket", "latest")).ExitCode);

        Assert.Equal("old", (await node.Cluster.Kv("get", "k", "--bucket", "latest")).Output);
    }

    [Fact]
    public async Task Keys_are_listed_whole_or_in_pages_and_a_missing_bucket_is_an_error()
    {
        await Redis("MSET listed:a 1 listed:b 2 \"listed:\\n\" 3 unlisted 4");

        var all = (await node.Cluster.Kv("keys", "listed:")).Output.Split('\n');
        var first = await node.Cluster.Kv("keys", "listed:", "--limit", "2");
        var rest = await node.Cluster.Kv("keys", "listed:", "--limit", "2", "--cursor", first.Errors.Split(' ')[^1]);

        Assert.Equal(["0x6c69737465643a0a", "listed:a", "listed:b"], all.Order(StringComparer.Ordinal));
        Assert.Equal(all[..2], first.Output.Split('\n'));
        Assert.Equal(new Ended(0, all[2], ""), rest);
        Assert.Equal(1, (await node.Cluster.Kv("keys", "--bucket", "missing")).ExitCode);
    }

    [Fact]
    public async Task A_watch_begins_with_look_again_and_prints_the_changes_of_its_prefix()
    {
        var watching = node.Cluster.Kv("watch", "watched:", "--prefix", "--count", "1", "--json");
        while (!watching.IsCompleted) await Redis("SET unwatched 1\nSET watched:k 1");
        Assert.Equal(
            new Ended(
                0,
                """
                {"schema":1,"event":"look-again","key":null,"hex":null}
                {"schema":1,"event":"changed","key":"watched:k","hex":"776174636865643a6b"}
                """,
                ""),
            await watching);
        var missing = await node.Cluster.Kv("watch", "k", "--bucket", "missing");
        Assert.Equal((1, true), (missing.ExitCode, missing.Errors.Contains("no bucket 'missing'", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Objects_are_printed_one_item_per_line_however_many_pages_they_have()
    {
        var numbers = Enumerable.Range(0, 2100).ToList();
        await Redis($"""
            HSET shown:hash name Anna "a\tb" "\x1b[2J\xff\n"
            RPUSH shown:list {string.Join(' ', numbers)}
            ZADD shown:zset {string.Join(' ', numbers.Select(number => $"{number}.5 m{number}"))}
            """);
        Assert.Equal("a\\tb\t\\x1b[2J\\xff\\n\nname\tAnna", (await node.Cluster.Kv("get", "shown:hash")).Output);
        Assert.Equal(string.Join('\n', numbers), (await node.Cluster.Kv("get", "shown:list")).Output);
        Assert.Equal(
            numbers.Select(number => $"m{number}\t{number}.5"), (await node.Cluster.Kv("get", "shown:zset")).Output.Split('\n'));
        Assert.Contains("(list of 2100)", (await node.Cluster.Kv("explain", "shown:list")).Output, StringComparison.Ordinal);
        await Redis("DEL shown:hash shown:list shown:zset");
    }

    [Fact]
    public async Task A_stream_is_printed_one_entry_per_line_without_its_groups()
    {
        await Redis("""
            EVAL "for i = 1, 2100 do redis.call('XADD', KEYS[1], i, 'n', i, 'a\\tb', '') end" 1 shown:stream
            XGROUP CREATE shown:stream g 0
            """);
        var shown = await node.Cluster.Kv("get", "shown:stream");
        Assert.Equal(
            Enumerable.Range(1, 2100).Select(i => $"{i}-0\tn\t{i}\ta\\tb"),
            shown.Output.Split('\n').Select(line => line.TrimEnd()));
        await Redis("XTRIM shown:stream MAXLEN 1");
        Assert.Contains(
            """
            "type":"stream","size":1,"items":[{"id":"2100-0","fields":[{"field":{"text":"n"},"value":{"text":"2100"}},
            """,
            (await node.Cluster.Kv("get", "shown:stream", "--json")).Output, StringComparison.Ordinal);
        await Redis("DEL shown:stream");
    }

    [Fact]
    public async Task An_object_of_a_strong_bucket_is_printed_as_JSON_and_deleted()
    {
        await node.Cluster.Api(1).Put("buckets/shown?policy=strong");
        await Redis("KV.USE shown\nSADD colours red \"\\xff\"");
        Assert.Equal(
            """{"schema":1,"found":true,"type":"set","size":2,"items":["""
            + """{"member":{"text":"red"}},{"member":{"base64":"/w=="}}],"known":true,"message":""}""",
            (await node.Cluster.Kv("get", "colours", "--bucket", "shown", "--json")).Output);
        Assert.Equal(new Ended(0, "OK", ""), await node.Cluster.Kv("delete", "colours", "--bucket", "shown"));
        Assert.Equal("OK\n0", (await Redis("KV.USE shown\nEXISTS colours")).Output);
    }

    [Fact]
    public async Task A_counter_is_explained_with_its_count_and_can_be_watched()
    {
        await Redis("INCRBY shown:sum 6\nSET shown:sum 10\nINCR shown:sum");
        Assert.Contains("\t11 (total +7)\t", (await node.Cluster.Kv("explain", "shown:sum")).Output, StringComparison.Ordinal);
        Assert.Equal("OK\nOK\nQUEUED\n1", (await Redis("WATCH shown:sum\nMULTI\nDEL shown:sum\nEXEC")).Output);
    }

    private Task<Ended> Redis(string lines) => Programs.Run("redis-cli", ["-p", $"{node.Cluster.RespPort(1)}"], $"{lines}\n");
}
