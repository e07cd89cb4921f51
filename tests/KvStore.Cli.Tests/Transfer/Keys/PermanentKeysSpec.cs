using KvStore.Cli.Backups;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>A key without an expiry stays so when it is copied back into a bucket with a default time to live.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class PermanentKeysSpec : IAsyncLifetime
{
    private const string Bucket = "sessions";
    private const string OneHour = @"^:3\d\d\d$";

    private static readonly string[] Permanent = ["text", "été", "hash", "large"];

    private CommandNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await CommandNode.Start();
        await _node.Kv($"bucket create {Bucket} --ttl 3600");
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task An_import_and_a_restore_keep_permanent_keys_permanent()
    {
        Fill();
        var lines = _node.PathOf("keys.jsonl");
        var table = _node.PathOf("keys.csv");
        var backup = _node.PathOf("backup");
        await _node.Kv($"export {lines}");
        await _node.Kv($"export {table}");
        await _node.Kv($"backup {backup}");

        string[] commands = [$"restore {backup} --bucket {Bucket}", $"import {lines}", $"import {table} --keep-existing"];
        foreach (var command in commands)
        {
            await _node.Kv($"bucket empty {Bucket} --yes");
            await _node.Kv($"{command} --yes");
            AssertExpiries();
        }
    }

    [Fact]
    public async Task A_bulk_import_keeps_permanent_keys_permanent()
    {
        var lines = _node.PathOf("keys.jsonl");
        var backup = _node.PathOf("backup");
        await _node.Kv($"backup {backup}");
        Fill();
        await _node.Kv($"export {lines}");
        await _node.Kv($"bucket empty {Bucket} --yes");

        await _node.Kv($"import {lines} --into-backup {backup}");

        await _node.Kv($"restore {backup} --bucket {Bucket} --yes");
        AssertExpiries();
    }

    [Fact]
    public async Task A_row_that_says_nothing_about_its_expiry_gets_the_default()
    {
        var file = _node.PathOf("keys.jsonl");
        await File.WriteAllTextAsync(file, """{"key":"text","value":"v"}""");

        await _node.Kv($"import {file} --into {Bucket} --yes");

        Assert.Matches(OneHour, _node.Ask(Bucket, "TTL text"));
    }

    private void Fill()
    {
        _node.Ask(Bucket, "MSET text v été v expiring v");
        _node.Ask(Bucket, "HSET hash field v");
        _node.Send(Bucket, ["RPUSH", "large", .. Enumerable.Repeat(new string('v', 10_000), 40)]);
        foreach (var key in Permanent) Assert.Equal(":1", _node.Ask(Bucket, $"PERSIST {key}"));
    }

    private void AssertExpiries()
    {
        Assert.All(Permanent, key => Assert.Equal(":-1", _node.Ask(Bucket, $"TTL {key}")));
        Assert.Matches(OneHour, _node.Ask(Bucket, "TTL expiring"));
    }
}
