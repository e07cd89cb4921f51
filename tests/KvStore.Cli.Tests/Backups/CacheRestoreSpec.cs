using KvStore.Cli.Accounts;
using KvStore.TestSupport.Redis;

namespace KvStore.Cli.Backups;

[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class CacheRestoreSpec(AccountCommandsSpec.OpenNode node) : IClassFixture<AccountCommandsSpec.OpenNode>
{
    [Fact]
    public async Task A_restore_keeps_the_size_limits_and_the_keys_of_a_cache_unless_they_are_declined()
    {
        var folder = Path.Combine(node.Folder, "backups");
        await Kv("bucket", "create", "pages", "--max-bytes", "1MiB", "--when-full", "evict", "--split-brain-protection", "false");
        await Kv("bucket", "change", "pages", "--evict-by", "lfu");
        Assert.Equal(("+OK", "+OK"), (Ask("pages", "SET", "k", "v"), Ask("default", "SET", "k", "v")));
        // This bucket is saved above its limit.
        await Kv("bucket", "change", "default", "--max-bytes", "1");
        await Kv("backup", folder);

        await Clear();
        Assert.Contains("bucket 'pages' is a cache", await Kv("restore", folder, "--without-caches"));
        Assert.Equal((":0", ":1"), (Ask("pages", "EXISTS", "k"), Ask("default", "EXISTS", "k")));
        Assert.Matches(@"(?s)\t1\trefuse\tyes\t\n.*\t1048576\tevict\tno\tlfu\n", await Kv("bucket", "list"));
        await Kv("restore", folder, "--bucket", "pages", "--yes");
        Assert.Equal(":1", Ask("pages", "EXISTS", "k"));

        await Clear();
        Assert.DoesNotContain("is a cache", await Kv("restore", folder));
        Assert.Equal(":1", Ask("pages", "EXISTS", "k"));
    }

    private async Task Clear()
    {
        await Kv("bucket", "drop", "pages", "--yes");
        await Kv("bucket", "empty", "default", "--yes");
        await Kv("bucket", "change", "default", "--max-bytes", "2MB", "--when-full", "evict");
    }

    private string Ask(string bucket, params string[] command)
    {
        using var redis = new RawRedis(node.RedisPort);
        Assert.Equal("+OK\r\n", redis.Ask("KV.USE", bucket));
        return redis.Ask(command).TrimEnd();
    }

    private async Task<string> Kv(params string[] arguments)
    {
        var (code, output, errors) = await JsonOutputSpec.Kv([.. arguments, "--node", $"127.0.0.1:{node.HttpPort}"]);
        Assert.True(code == ExitCode.Done, errors);
        return output + errors;
    }
}
