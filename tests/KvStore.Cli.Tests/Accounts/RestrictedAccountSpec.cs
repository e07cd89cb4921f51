using KvStore.Cli.LocalCluster;
using KvStore.Core.Accounts;
using KvStore.TestSupport.Redis;
using KvStore.Transport.Processes;

namespace KvStore.Cli.Accounts;

/// <summary>Runs kv under accounts that lack some rights.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class RestrictedAccountSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private readonly string _file = Path.Combine(node.Folder, $"{Guid.NewGuid():N}.jsonl");

    [Fact]
    public async Task An_export_has_exactly_what_the_account_may_read_and_says_so()
    {
        await node.Create("shop", Rights.Of(Role.Read) with { Buckets = new(["default", "locks"]), Keys = new(["cart:*"]) });
        Assert.Equal(ExitCode.Done, (await Kv("admin", "bucket create locks --policy strong")).Code);
        Redis("MSET cart:1 milk pay:1 private", "HSET cart:2 tea 1", "SELECT 1", "SET cart:3 private");
        Redis("KV.USE locks", "SET cart:4 held EX 1000");
        await Expect(ExitCode.Failed, "may not use bucket 'other'", "shop", $"export {_file} --bucket other");
        await Expect(ExitCode.Done, "only the keys that account shop may read", "shop", $"export {_file}");
        var rows = await File.ReadAllLinesAsync(_file);
        Assert.Equal(3, rows.Count(row => row.Contains("cart:", StringComparison.Ordinal)));
        Assert.DoesNotContain(rows, row => row.Contains("private", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("reader", """{"key":"b","value":"1"}""", "does not have the role write")]
    [InlineData("key-writer", """{"key":"b","value":"1"}""", "may not write this key")]
    [InlineData("bucket-writer", """{"bucket":"other","key":"b","value":"1"}""", "may not use bucket 'other'")]
    [InlineData("writer", """{"key":"b","type":"set","value":["1"]}""", "Only an admin")]
    public async Task An_import_that_lacks_a_right_writes_nothing(string account, string row, string error)
    {
        await File.WriteAllLinesAsync(_file, ["""{"key":"own:first","value":"1"}""", row]);
        await Expect(ExitCode.Failed, error, account, $"import {_file}");
        Assert.Equal(":0\r\n", Redis("EXISTS own:first"));
    }

    [Fact]
    public async Task A_writer_imports_a_permanent_string_into_a_bucket_with_a_default_time_to_live()
    {
        Assert.Equal(ExitCode.Done, (await Kv("admin", "bucket create sessions --ttl 3600")).Code);
        await File.WriteAllTextAsync(_file, """{"bucket":"sessions","key":"a","value":"1","expires_at":"never"}""");

        await Expect(ExitCode.Failed, "Only an admin", "writer", $"import {_file} --keep-existing");
        await Expect(ExitCode.Done, "1 key", "writer", $"import {_file}");

        Assert.Equal(":-1\r\n", Redis("KV.USE sessions", "TTL a"));
    }

    [Fact]
    public async Task A_writer_imports_a_string_over_an_object_and_can_skip_the_keys_of_others()
    {
        Redis("HSET own:object field 1");
        await File.WriteAllLinesAsync(_file, ["""{"key":"own:object","value":"1"}""", """{"key":"b","value":"1"}"""]);
        await Expect(ExitCode.Done, "1 key, refused", "key-writer", $"import {_file} --skip-refused");
        Assert.Equal("$1\r\n1\r\n", Redis("GET own:object"));
    }

    [Theory]
    [InlineData(ExitCode.Done, "only the quorums of this account's buckets", "upgrade --check --accept-risk")]
    [InlineData(ExitCode.Done, "", "status")]
    [InlineData(ExitCode.Done, "", "stats")]
    [InlineData(ExitCode.Done, "own", "bucket list")]
    [InlineData(ExitCode.Done, "", "put fruit apple --bucket own")]
    [InlineData(ExitCode.Failed, "may not use bucket", "get fruit --bucket other")]
    [InlineData(ExitCode.Failed, "may not use bucket", "watch fruit --bucket other")]
    [InlineData(ExitCode.Failed, "role admin", "repair")]
    [InlineData(ExitCode.Failed, "role admin", "compact")]
    [InlineData(ExitCode.Failed, "role admin", "audit")]
    [InlineData(ExitCode.Failed, "role admin", "backup FOLDER")]
    public Task A_command_works_or_names_the_missing_right(int code, string text, string line) =>
        Expect(code, text, "bucket-writer", line.Replace("FOLDER", _file, StringComparison.Ordinal));

    [Fact]
    public async Task Kv_up_needs_no_login()
    {
        var directory = ClusterDirectory.At(_file);
        var layout = ClusterLayout.New(1, portOffset: 0, hasTls: false);
        var started = ProcessIdentity.Of(Environment.ProcessId)!.Value.Started;
        var entry = layout.Nodes[0] with { Id = $"{node.Node.Settings.Id}", HttpPort = node.HttpPort };
        directory.Save(layout.With(entry with { Pid = Environment.ProcessId, ProcessStarted = started }));
        var (code, _, errors) = await JsonOutputSpec.Kv("up", "--detach", "--data", _file);
        Assert.True(code == ExitCode.Done, errors);
        Assert.Contains("their status cannot be read", errors, StringComparison.Ordinal);
    }

    private async Task Expect(int code, string text, string account, string line)
    {
        var (actual, output, errors) = await Kv(account, line);
        Assert.True(actual == code && (output + errors).Contains(text, StringComparison.Ordinal), $"{actual}: {output}{errors}");
    }

    private async Task<(int Code, string Output, string Errors)> Kv(string account, string line)
    {
        Environment.SetEnvironmentVariable("KV_USER", account);
        Environment.SetEnvironmentVariable("KV_PASSWORD", AccountsFixture.PasswordOf(account));
        try
        {
            return await JsonOutputSpec.Kv([.. line.Split(' '), "--node", $"127.0.0.1:{node.HttpPort}"]);
        }
        finally
        {
            Environment.SetEnvironmentVariable("KV_USER", null);
            Environment.SetEnvironmentVariable("KV_PASSWORD", null);
        }
    }

    /// <summary>Runs commands as an admin, and returns the last reply.</summary>
    private string Redis(params string[] commands)
    {
        using var redis = new RawRedis(node.RedisPort);
        redis.Ask("AUTH", AccountsFixture.PortPassword);
        return Array.ConvertAll(commands, command => redis.Ask(command.Split(' ')))[^1];
    }
}
