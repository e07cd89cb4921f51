using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>Runs the commands of the manual's section on undoing FLUSHALL and DeleteTable, as they are printed there.</summary>
[Trait("Part", "operations")]
public sealed partial class UndoSpec : IAsyncLifetime
{
    private const int Keys = 200, Items = 20;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-undo-").FullName;
    private readonly string _manual = File.ReadAllText(Path.Combine(Programs.Root, "docs/operations/backup.md"));
    private RealCluster _cluster = null!;
    private volatile bool _isOver;

    public async Task InitializeAsync() => _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(UndoSpec)));

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Every_earlier_write_returns_under_a_new_name_and_the_old_one_while_other_buckets_serve()
    {
        (await _cluster.Kv("bucket", "create", "locks", "--policy", "strong")).EnsureSuccess("kv bucket create");
        using var client = await RespClient.Connect(_cluster.RespPort(1));
        await Table("CreateTable", "orders", """
            ,"BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]
            """);
        await SetKeys(client, "in the base");
        using var follower = Process.Start(
            new ProcessStartInfo("dotnet", [Programs.Cli, "backup", _folder, "--follow", "--data", _cluster.Folder]))!;
        var serving = Serve();
        try
        {
            await Listed("intervals", 1, follower);
            await SetKeys(client, "in the log");
            Assert.Null((await client.Ask("FLUSHALL")).Error);
            for (var i = 0; i < Items; i++) await Table("PutItem", "orders", $$$""","Item":{"id":{"S":"{{{i}}}"}}""");
            await Table("DeleteTable", "orders");
            Assert.Null((await client.Ask("MSET", "key:0", "later", "new", "later")).Error);

            var events = await Listed("events", 2, follower);
            Assert.Equal(["flush", "delete-table"], events.Select(one => one.GetProperty("kind").GetString()));
            await UndoFlush(client, events[0].GetProperty("time").GetString()!);
            await UndoDeletion(events[1].GetProperty("time").GetString()!);
        }
        finally
        {
            _isOver = true;
            follower.Kill();
            await follower.WaitForExitAsync();
        }
        var (acknowledged, sent) = await serving;
        Assert.NotEqual(0, acknowledged);
        // No temporary directory can be created under a file.
        string[] kv = [$"TMPDIR={_folder}/KV-BACKUPS", "dotnet", Programs.Cli, "restore", _folder, "--data", _cluster.Folder];
        (await Programs.Run("env", [.. kv, "--bucket", "locks", "--as", "copy", "--yes"])).EnsureSuccess("kv restore");
        Assert.InRange(await NextVersion("locks"), acknowledged + 1, sent + 1);
        Assert.InRange(await NextVersion("copy"), sent + 1, long.MaxValue);

        async Task<long> NextVersion(string bucket)
        {
            Assert.Null((await client.Ask("KV.PUT", "door", "next", "BUCKET", bucket)).Error);
            return long.Parse((await client.Ask("KV.GET", "door", "BUCKET", bucket))["version"].Text!);
        }
    }

    private async Task UndoFlush(RespClient client, string time)
    {
        var earlier = Enumerable.Repeat("in the log", Keys).ToArray();
        await Step("kv restore DEST --at TIME --bucket default --as before", time, "restoring the state at");
        Assert.Equal([.. earlier, ""], await Values(client, "before"));
        await Step("kv restore DEST --at TIME --bucket default", time, "bucket 'default' has keys", exitCode: 1);
        await Step("kv restore DEST --at TIME --bucket default --merge", time, $"{Keys - 1} restored, 0 replaced, 1 kept");
        Assert.Equal(["later", .. earlier[1..], "later"], await Values(client, "default"));
        await Step("kv bucket empty default", time, "");
        await Step("kv restore DEST --at TIME --bucket default", time, $"{Keys} restored");
        Assert.Equal([.. earlier, ""], await Values(client, "default"));
    }

    private async Task UndoDeletion(string time)
    {
        await Step("kv restore DEST --at TIME --table orders --as orders-before", time, $"{Items} restored");
        await Step("kv restore DEST --at TIME --table orders", time, $"{Items} restored");
        foreach (var table in (string[])["orders-before", "orders"])
            Assert.Contains($"\"Count\":{Items}", await Table("Scan", table), StringComparison.Ordinal);
    }

    private async Task Step(string line, string time, string words, int exitCode = 0)
    {
        Assert.Contains(line, Command().Matches(_manual).Select(match => match.Value));
        var arguments = line.Split(' ').Skip(1).Select(word => word switch { "DEST" => _folder, "TIME" => time, _ => word });
        var ended = await _cluster.KvTyped("yes\n", [.. arguments]);
        Assert.True(ended.ExitCode == exitCode && $"{ended}".Contains(words, StringComparison.Ordinal), $"{line}: {ended}");
    }

    private async Task<JsonElement[]> Listed(string what, int count, Process follower)
    {
        JsonElement[] found = [];
        await Waiting.Until(async () =>
        {
            Assert.False(follower.HasExited, "kv backup --follow has ended.");
            if (await Programs.Kv("restore", _folder, "--list", "--json") is { ExitCode: 0 } listed)
                found = [.. JsonSerializer.Deserialize<JsonElement>(listed.Output).GetProperty(what).EnumerateArray()];
            return found.Length >= count;
        }, $"{count} {what} are listed");
        return found;
    }

    /// <summary>Writes to another bucket until the test is over, and counts the writes.</summary>
    private async Task<(long Acknowledged, long Sent)> Serve()
    {
        using var client = await RespClient.Connect(_cluster.RespPort(2));
        var acknowledged = 0L;
        var sent = 0L;
        await Waiting.Until(async () =>
        {
            if ((await client.Ask("KV.PUT", "door", $"{++sent}", "BUCKET", "locks")).Error is not { } error) acknowledged++;
            else Assert.True(TransientErrors.Includes(error), error);
            return _isOver;
        }, "the test is over", everyMilliseconds: 20);
        return (acknowledged, sent);
    }

    private static async Task SetKeys(RespClient client, string value) => Assert.All(
        await client.AskAll([.. Enumerable.Range(0, Keys).Select(i => (string[])["SET", $"key:{i}", value])]),
        reply => Assert.Null(reply.Error));

    private static async Task<List<string>> Values(RespClient client, string bucket)
    {
        Assert.Null((await client.Ask("KV.USE", bucket)).Error);
        var reply = await client.Ask(["MGET", .. Enumerable.Range(0, Keys).Select(i => $"key:{i}"), "new"]);
        return [.. reply.Items.Select(item => item.Text ?? "")];
    }

    private Task<string> Table(string operation, string table, string members = "") =>
        DynamoDbRequest.Send(_cluster, operation, members, table);

    [GeneratedRegex(@"kv( [\w-]+)+")]
    private static partial Regex Command();
}
