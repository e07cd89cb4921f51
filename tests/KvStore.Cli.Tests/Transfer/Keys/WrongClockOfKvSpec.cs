using KvStore.Backups.Full;
using KvStore.Cli.Backups;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>kv on a machine whose clock differs from the node's by ten hours. The test moves the clock of the node.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class WrongClockOfKvSpec
{
    private const string OneHour = @"^:3\d\d\d$";

    [Fact]
    public async Task A_fast_clock_loses_no_live_key()
    {
        await using var node = await CommandNode.StartWith(ShiftedClock.AheadBy(hours: -10));
        var file = node.PathOf("keys.jsonl");
        var backup = node.PathOf("backup");
        node.Ask("default", "SET session anna EX 3600");
        node.Ask("default", "SADD cart tea");
        node.Ask("default", "EXPIRE cart 3600");

        await node.Kv("get session --json");
        await node.Says($"export {file}", "exported: 2 keys");
        await node.Kv($"backup {backup}");

        foreach (var command in (string[])[$"import {file} --yes", $"restore {backup} --match * --yes"])
        {
            Assert.Equal(":2", node.Ask("default", "DEL session cart"));
            await node.Kv(command);
            Assert.Matches(OneHour, node.Ask("default", "TTL session"));
            Assert.Matches(OneHour, node.Ask("default", "TTL cart"));
        }
    }

    [Fact]
    public async Task A_clock_that_has_jumped_ahead_removes_no_recent_backup()
    {
        await using var node = await CommandNode.StartWith(ShiftedClock.AheadBy(hours: -10));
        await node.Kv($"backup {node.PathOf("backups")}");
        var folder = BackupFolder.Open(node.PathOf("backups"));
        var first = folder.Read();
        var beforeTheJump = first with { BegunAt = first.BegunAt.AddHours(-10) };
        await File.WriteAllBytesAsync(folder.ManifestPath(first.Name), ManifestFile.Write(beforeTheJump));

        await node.Kv($"backup {folder.Path} --keep 1h --yes");

        Assert.Equal(2, folder.Names().Count);
    }

    [Fact]
    public async Task A_slow_clock_shortens_no_time_to_live()
    {
        await using var node = await CommandNode.StartWith(ShiftedClock.AheadBy(hours: 10));
        await File.WriteAllTextAsync(node.PathOf("keys.jsonl"), """{"key":"imported","value":"v","ttl":3600}""");

        await node.Kv("put token v --ttl 3600");
        await node.Kv($"import {node.PathOf("keys.jsonl")} --yes");

        Assert.Matches(OneHour, node.Ask("default", "TTL token"));
        Assert.Matches(OneHour, node.Ask("default", "TTL imported"));
    }
}
