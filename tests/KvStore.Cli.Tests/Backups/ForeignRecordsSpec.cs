using KvStore.Cli.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.TestSupport.Redis;

namespace KvStore.Cli.Backups;

/// <summary>Restores a reserved bucket to which a client has written, as it could in release 0.2.0.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class ForeignRecordsSpec(AccountCommandsSpec.OpenNode node) : IClassFixture<AccountCommandsSpec.OpenNode>
{
    [Fact]
    public async Task The_libraries_are_restored_and_the_other_keys_are_reported()
    {
        using var redis = new RawRedis(node.RedisPort);
        redis.Ask("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)");
        var key = new BucketKey(FunctionBucket.Name, Key.Of("foreign"));
        await node.Spaces.Gateway.RunInternal(key, new Invocation("INCR", [key.Key.Memory]), default);
        string[] where = [Path.Combine(node.Folder, "backups"), "--node", $"127.0.0.1:{node.HttpPort}"];
        Assert.Equal(ExitCode.Done, (await JsonOutputSpec.Kv(["backup", .. where])).Code);
        redis.Ask("FUNCTION", "FLUSH");

        var (code, output, errors) =
            await JsonOutputSpec.Kv(["restore", .. where, "--bucket", "kv.functions", "--replace", "--yes"]);
        Assert.True(code == ExitCode.Done, errors);
        Assert.Contains("keys that the store did not write", output + errors, StringComparison.Ordinal);
        Assert.Equal(":1\r\n", redis.Ask("FCALL", "one", "0"));
    }
}
