using System.Diagnostics;
using System.Text.Json;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Takes one backup of three nodes under load, and tests every use of it.</summary>
[Trait("Part", "operations")]
public sealed class RestoreSpec(ITestOutputHelper output) : IDisposable
{
    private static readonly int Ports = TestPorts.OffsetOf(nameof(RestoreSpec));

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-restore-").FullName;
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private string _buckets = "";
    private int _acknowledged;

    [Fact]
    public async Task A_backup_under_load_brings_back_every_acknowledged_write_and_no_deleted_key()
    {
        await using (var source = await NodeGroup.Up(3, Ports, SettingsOf(TestLength.Partitions)))
        {
            await SavedShop.Fill(source[1]);
            Say("filled");
            await BackUpUnderLoad(source);
            await PutChosenKeysBack(source[2]);
        }
        // Two copies of three have every acknowledged write.
        Damage(copy: 0);
        foreach (var (nodes, partitions) in new[] { (1, 128), (3, 256), (5, 512) }.Take(TestLength.Of(1, 3)))
        {
            await using var target = await NodeGroup.Up(nodes, Ports, SettingsOf(partitions));
            if (nodes == 1) await RefuseWhatNoCopyCovers(target[1]);
            await KillHalfWay(target);
            await Finish(target);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task BackUpUnderLoad(NodeGroup source)
    {
        using var client = await RespClient.Connect(source[2].Ports.Resp);
        for (; _acknowledged < 50; _acknowledged++) await Write(_acknowledged);
        var backup = Programs.Kv("backup", _folder, "--node", PlaceOf(source[1]));
        for (var i = _acknowledged; !backup.IsCompleted; i++) await Write(i);
        Assert.True((await backup).ExitCode == 0, (await backup).Errors);
        _buckets = await BucketsOf(source[1]);
        Say("backed up");

        async Task Write(int i) => Assert.All(
            await client.AskAll([["SET", $"load:{i}", "v"], ["INCR", "hits"], ["KV.PUT", "hits", $"{i + 1}", "BUCKET", "locks"]]),
            reply => Assert.Null(reply.Error));
    }

    private async Task PutChosenKeysBack(RealNode node)
    {
        await SavedShop.Do(
            node, ["DEL", "cart:0", "cart:2"], ["SET", "cart:1", "new"], ["KV.USE", "locks"], ["SET", "door:2", "ben"]);
        var length = (await SavedShop.Do(node, ["LLEN", "queue"], ["DEL", "queue"], ["RPUSH", "queue", "own"]))[0];
        AssertRefused(await Restore(node), "the cluster has keys");
        AssertRefused(await Restore(node, "--key", "cart:2"), "yes was not typed");

        var kept = await Programs.Kv(
            "yes\n", ["restore", _folder, "--node", PlaceOf(node), "--match", "cart:[01]", "--key", "queue"]);
        Assert.EndsWith("1 restored, 0 replaced, 2 kept", kept.Output, StringComparison.Ordinal);
        Assert.Equal([":1"], await SavedShop.Do(node, ["LLEN", "queue"]));
        Assert.Equal(
            ["[$milk, $new, $]", ":1"], await SavedShop.Do(node, ["MGET", "cart:0", "cart:1", "cart:2"], ["DEL", "cart:0"]));

        var replaced = await Restore(
            node, "--bucket", "default", "--bucket", "locks", "--match", "cart:[01]", "--key", "door:2", "--key", "queue",
            "--replace", "--yes");
        Assert.EndsWith("1 restored, 3 replaced, 0 kept", replaced.Output, StringComparison.Ordinal);
        Assert.Equal(
            ["[$milk, $milk]", "[$value, $anna, $version, :5]", length],
            await SavedShop.Do(node, ["MGET", "cart:0", "cart:1"], ["KV.GET", "door:2", "BUCKET", "locks"], ["LLEN", "queue"]));
        Say("chosen keys are back");
    }

    private async Task RefuseWhatNoCopyCovers(RealNode node)
    {
        var files = new[] { LargestFile(1), LargestFile(2), LargestFile(0) };
        var buckets = await BucketsOf(node);
        foreach (var file in files) File.Move(file, $"{file}.away");
        AssertRefused(await Restore(node), "have no complete, readable copy");
        Assert.Equal(buckets, await BucketsOf(node));
        foreach (var file in files) File.Move($"{file}.away", file);
    }

    /// <summary>Kills kv, and a node that has batches in flight, with SIGKILL.</summary>
    private async Task KillHalfWay(NodeGroup target)
    {
        using var line = new StallingProxy(target[1].Ports.Http, SavedShop.PlainKeys * SavedShop.ValueBytes * 2L / 3);
        using var kv = Process.Start(new ProcessStartInfo("dotnet", [Programs.Cli, "restore", _folder, "--node", line.Place])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = kv.StandardError.ReadToEndAsync();
        if (await Task.WhenAny(line.Stalled, errors) == errors) Assert.Fail($"kv restore has ended: {await errors}");
        await target.Nodes[^1].Kill();
        kv.Kill();
        Assert.Contains("Its unreadable parts are skipped", await errors, StringComparison.Ordinal);
        await target.Restart(target.Nodes.Count);
        await target.UntilConnected();
        Say($"{target.Nodes.Count} nodes: killed half way");
    }

    private async Task Finish(NodeGroup target)
    {
        var again = await Restore(target[1], "--json");
        var node = target.Nodes[^1];
        Assert.True(again.ExitCode == 0, again.Errors);
        var report = JsonSerializer.Deserialize<JsonElement>(again.Output);
        Say($"{report.GetProperty("message")}");
        Assert.NotEqual(0, report.GetProperty("partitions_done_before").GetInt32());
        Assert.Equal(report.GetProperty("keys").GetInt64(), report.GetProperty("restored").GetInt64());
        Assert.Contains("already; nothing was changed", (await Restore(node)).Output, StringComparison.Ordinal);

        Assert.Equal(_buckets, await BucketsOf(node));
        await SavedShop.AssertIsAt(node);
        using var client = await RespClient.Connect(node.Ports.Resp);
        Assert.Equal(
            $"{_acknowledged}",
            (await client.Ask(["EXISTS", .. Enumerable.Range(0, _acknowledged).Select(i => $"load:{i}")])).Text);
        Assert.InRange(
            int.Parse(Assert.Single((await client.Ask("KV.GET", "hits"))["siblings"].Items).Text!), _acknowledged, int.MaxValue);
        var strong = await client.Ask("KV.GET", "hits", "BUCKET", "locks");
        Assert.InRange(int.Parse(strong["value"].Text!), _acknowledged, int.MaxValue);
        Assert.Equal(strong["value"].Text, strong["version"].Text);
        Say("all is there");
    }

    private void Damage(int copy)
    {
        var path = LargestFile(copy);
        var bytes = File.ReadAllBytes(LargestFile(copy));
        bytes[bytes.Length / 2] ^= 0xFF;
        File.Delete(path);
        File.WriteAllBytes(path, bytes);
    }

    private string LargestFile(int copy)
    {
        var manifest = JsonSerializer.Deserialize<JsonElement>(
            File.ReadAllText(Directory.GetFiles($"{_folder}/backups", "*.json").Single()));
        var copies = manifest.GetProperty("backup").GetProperty("copies").EnumerateArray()
            .Where(one => !one.GetProperty("is_for_hints").GetBoolean());
        var largest = copies.ElementAt(copy).GetProperty("files").EnumerateArray()
            .MaxBy(file => file.GetProperty("bytes").GetInt64());
        return $"{_folder}/files/{largest.GetProperty("node")}-{largest.GetProperty("sha256")}";
    }

    private Task<Ended> Restore(RealNode node, params string[] more) =>
        Programs.Kv(["restore", _folder, "--node", PlaceOf(node), .. more]);

    private void Say(string what) => output.WriteLine($"{_time.Elapsed.TotalSeconds,6:0.0} s  {what}");

    /// <summary>The long form outlasts the ten minutes after which a deleted strong key may lose its version.</summary>
    private static string SettingsOf(int partitions) =>
        $"kv-store {{ cluster.partitions = {partitions}, anti-entropy.reap-interval = 24h }}";

    private static string PlaceOf(RealNode node) => $"127.0.0.1:{node.Ports.Http}";

    private static void AssertRefused(Ended ended, string words) =>
        Assert.True(ended.ExitCode == 1 && ended.Errors.Contains(words, StringComparison.Ordinal), $"{ended}");

    private static async Task<string> BucketsOf(RealNode node) => string.Join(
        ' ',
        from bucket in (await node.Api.Get("buckets?counts=false")).GetProperty("buckets").EnumerateArray()
        where bucket.GetProperty("name").GetString() != "kv.restore"
        from setting in bucket.EnumerateObject()
        where setting.Name != "created"
        select setting);
}
