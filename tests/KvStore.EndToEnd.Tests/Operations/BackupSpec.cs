using System.Diagnostics;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests kv backup and kv verify with real nodes. All checks share one cluster, because starting it dominates the run time.
/// </summary>
[Trait("Part", "operations")]
public sealed class BackupSpec : IAsyncLifetime
{
    private static readonly int Keys = TestLength.Of(300, 30_000);

    private readonly string _directory = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private NodeGroup _nodes = null!;

    private string Folder => $"{_directory}/my backups";

    private string[] Backup => ["backup", Folder, "--node", $"127.0.0.1:{_nodes[1].Ports.Http}"];

    public async Task InitializeAsync() =>
        _nodes = await NodeGroup.Up(3, TestPorts.OffsetOf(nameof(BackupSpec)), "kv-store.cluster.partitions = 64");

    public async Task DisposeAsync()
    {
        await _nodes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_backup_outlives_the_death_of_kv_and_of_a_node_and_verify_finds_its_damage()
    {
        await Write("first");
        await KvIsKilledAndComesAgain();
        await Write("second");
        await ANodeIsKilledWhileItIsCopied();
        await DamageIsFoundAndRepaired();
        await AFollowerContinuesTheFolderAndIsEnded();
    }

    private async Task KvIsKilledAndComesAgain()
    {
        await WhileCopying(async () =>
            Assert.StartsWith(
                "Another kv backup is writing", (await Kv(1, Backup)).GetProperty("message").GetString(),
                StringComparison.Ordinal));
        Assert.Contains(
            "has no finished backup", (await Kv(1, "verify", Folder)).GetProperty("message").GetString(),
            StringComparison.Ordinal);
        Assert.Equal(1, (await _nodes[2].Api.Get("checkpoints")).GetProperty("checkpoints").GetArrayLength());

        await Waiting.Until(
            async () => $"{(await _nodes[1].Api.Get("buckets")).GetProperty("buckets")[0].GetProperty("keys")}" == $"{Keys}",
            "all is counted");
        var made = await Kv(0, Backup);
        Assert.Equal(Keys, made.GetProperty("backup").GetProperty("keys").GetInt32());
        Assert.Equal(3, CopiedNodes(made));
        Assert.All(_nodes.Nodes, node => Assert.False(Directory.Exists($"{node.Data}/checkpoints")));
        Assert.Equal("", (await Programs.Run("find", [Folder, "-perm", "/077"])).Output);
    }

    private async Task ANodeIsKilledWhileItIsCopied()
    {
        await WhileCopying(_nodes[3].Kill);
        var made = await Kv(0, [.. Backup, "--strict"]);
        Assert.Equal(2, CopiedNodes(made));
        Assert.True(Directory.Exists($"{_nodes[3].Data}/checkpoints"));
        await _nodes.Restart(3);
        Assert.False(Directory.Exists($"{_nodes[3].Data}/checkpoints"));
    }

    private async Task DamageIsFoundAndRepaired()
    {
        var file = new DirectoryInfo($"{Folder}/files").GetFiles().MaxBy(stored => stored.Length)!;
        await File.WriteAllBytesAsync(file.FullName, new byte[file.Length]);
        var found = await Programs.Kv("verify", Folder);
        Assert.Equal(1, found.ExitCode);
        Assert.StartsWith($"DAMAGED: {file.FullName}: its checksum is wrong.", found.Output, StringComparison.Ordinal);
        Assert.Contains("It can be restored from the other nodes' copies.", found.Output, StringComparison.Ordinal);

        var made = await Kv(0, [.. Backup, "--keep", "1"]);
        Assert.Equal((3, 2), (CopiedNodes(made), made.GetProperty("removed").GetArrayLength()));
        Assert.Equal($"[{made.GetProperty("backup")}]", $"{(await Kv(0, "backup", Folder, "--list")).GetProperty("backups")}");
        await Kv(0, "verify", Folder);
    }

    private async Task AFollowerContinuesTheFolderAndIsEnded()
    {
        using (var follower = new ChildProcess(["dotnet", Programs.Cli, .. Backup, "--follow"], $"{_directory}/log"))
        {
            await follower.Until(
                () => Task.FromResult(follower.Log.Contains("can be restored", StringComparison.Ordinal)), "it has a base");
        }
        await _nodes[3].Kill();
        await Kv(1, [.. Backup, "--stop"]);
        Assert.Equal(0, (await _nodes[2].Api.Get("log")).GetProperty("readers").GetArrayLength());
        Assert.Equal(1, (await Kv(0, "backup", Folder, "--list")).GetProperty("intervals").GetArrayLength());
    }

    /// <summary>Runs an action during a backup that is throttled to take 15 minutes, and then kills kv.</summary>
    private async Task WhileCopying(Func<Task> meanwhile)
    {
        using var kv = Process.Start(
            new ProcessStartInfo("dotnet", [Programs.Cli, .. Backup, "--rate", "1K"]) { RedirectStandardError = true })!;
        try
        {
            await Waiting.Until(
                () => Task.FromResult(
                    kv.HasExited
                    || (Directory.Exists($"{Folder}/partial") && Directory.GetFiles($"{Folder}/partial").Length > 0)),
                "a file is on its way");
            if (kv.HasExited) Assert.Fail(await kv.StandardError.ReadToEndAsync());
            await meanwhile();
        }
        finally
        {
            kv.Kill();
            await kv.WaitForExitAsync();
        }
    }

    private async Task Write(string prefix)
    {
        using var client = await RespClient.Connect(_nodes[1].Ports.Resp);
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(20))
            Assert.All(
                await client.AskAll([.. keys.Select(key => new[] { "SET", $"{prefix}{key}", new('x', 1000) })]),
                reply => Assert.Null(reply.Error));
    }

    private static int CopiedNodes(JsonElement made) =>
        made.GetProperty("backup").GetProperty("nodes").EnumerateArray().Count(node => node.GetProperty("copied").GetBoolean());

    private static async Task<JsonElement> Kv(int exitCode, params string[] arguments)
    {
        var ended = await Programs.Kv([.. arguments, "--json"]);
        Assert.True(ended.ExitCode == exitCode, $"{ended}");
        return JsonElement.Parse(ended.Output);
    }
}
