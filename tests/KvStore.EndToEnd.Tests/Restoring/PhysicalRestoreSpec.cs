using System.Globalization;

namespace KvStore.EndToEnd.Restoring;

/// <summary>Starts real nodes from the files of a backup.</summary>
[Trait("Part", "operations")]
public sealed class PhysicalRestoreSpec
{
    private const string Secret = "one-secret-for-both-clusters";
    private const string Settings = $"kv-store.listeners.dynamodb.enabled = on\nkv-store.cluster.secret = {Secret}";

    private static readonly int Ports = TestPorts.OffsetOf(nameof(PhysicalRestoreSpec));
    private static readonly int OtherPorts = TestPorts.OffsetOf($"{nameof(PhysicalRestoreSpec)}, restored");

    [Fact]
    public async Task Kv_up_restores_a_time_under_load_from_S3_beside_the_original()
    {
        using var storage = await S3Server.Start();
        await using var original = await NodeGroup.Up(3, Ports, Settings);
        await using var load = new PostingLoad(original);
        DateTimeOffset time;
        using (var follower = new BackupFollower(original, storage.Url, ["env", .. storage.Variables(), "dotnet", Programs.Cli]))
        {
            await follower.CatchUp();
            await load.Start();
            await load.UntilAllSucceed();
            time = DateTimeOffset.UtcNow;
            await follower.CatchUp();
            await load.Stop();
        }
        await original.Redis(1, "SET", "fruit", "later");
        var context = await FieldOf(original, "default", "context");
        var version = await NextVersion(original);
        await using var restored = new RealCluster(3, OtherPorts)
        {
            Variables = [.. storage.Variables(), $"KV_STORE__CLUSTER__SECRET={Secret}"],
        };

        var up = await restored.Kv(
            "up", "--restore", storage.Url, "--at", $"{time:yyyy-MM-ddTHH:mm:ss.fff}Z", "--port-offset", $"{OtherPorts}",
            "--detach");

        up.EnsureSuccess("kv up");
        var books = await PostingLoad.Read(restored);
        Assert.Empty(load.History.Check(books, time.AddSeconds(-1), time.AddSeconds(1)));
        Assert.NotEmpty(books.Fields);
        Assert.Equal("0", await restored.Redis(2, "EXISTS", "fruit"));
        Assert.Matches("not made for this key by this", await restored.Redis(1, "KV.PUT", "fruit", "v", "CONTEXT", context));
        Assert.True(await NextVersion(restored) > version);
        Assert.Empty((await restored.Api(1).Get("status")).GetProperty("backups").EnumerateArray());

        await restored.Redis(1, "SET", "fruit", "restored");
        await restored.Down();
        await restored.Up();
        Assert.Equal("restored", await restored.Redis(3, "GET", "fruit"));
        Assert.Equal("later", await original.Redis(3, "GET", "fruit"));
    }

    [Fact]
    public async Task Kv_up_exits_with_4_once_if_the_backup_has_an_unfinished_import()
    {
        await using var original = await RealCluster.Up(1, Ports, "--policy", "strong");
        var backups = Path.Combine(original.Folder, "backups");
        await original.Redis(1, "SET", "fruit", "apple");
        await original.Redis(1, "SET", "akka-persistence-journal", "format=1 slices=4 all-events=on importing=7");
        (await original.Kv("backup", backups)).EnsureSuccess("kv backup");
        await using var restored = new RealCluster(1, OtherPorts);

        var up = await restored.Kv("up", "--restore", backups, "--port-offset", $"{OtherPorts}", "--detach");

        Assert.Equal(4, up.ExitCode);
        Assert.Matches("(?s)journal in bucket 'default' was being imported.*restored and running", up.Errors);
        Assert.Equal("apple", await restored.Redis(1, "GET", "fruit"));
        await restored.Up();
    }

    [Fact]
    public async Task Nodes_with_their_former_settings_start_from_a_plan_as_another_cluster_and_remove_the_node_without_a_copy()
    {
        await using var cluster = await NodeGroup.Up(3, Ports, Settings);
        string[] node = ["--node", $"127.0.0.1:{cluster.HttpPort(1)}"];
        var backups = Path.Combine(cluster.Folder, "backups");
        var plan = Path.Combine(cluster.Folder, "plan.json");
        var formerId = await ClusterIdOf(cluster);
        await cluster.Redis(1, "SET", "fruit", "saved");
        (await Programs.Kv(["account", "create", "anna", "--role", "read", "--no-password", .. node])).EnsureSuccess("kv");
        await cluster[3].Kill();
        (await Programs.Kv(["backup", backups, .. node])).EnsureSuccess("kv backup");
        RealNode[] survivors = [cluster[1], cluster[2]];
        foreach (var one in survivors) await one.Kill();

        var declined = await Programs.Kv("no\n", ["restore", backups, "--write-plan", plan]);
        Assert.Matches("anna", declined.Output);
        Assert.Matches("lost node", declined.Errors);
        Assert.False(File.Exists(plan));
        Assert.Equal(4, (await Programs.Kv("restore", backups, "--write-plan", plan, "--yes")).ExitCode);
        await using (var local = new RealCluster(2, OtherPorts))
        {
            var up = await local.Kv("up", "--restore", backups, "--port-offset", $"{OtherPorts}", "--detach", "--yes");
            Assert.Equal(4, up.ExitCode);
            Assert.Matches("restored and running, but it has fewer copies", up.Errors);
        }
        var setting = "kv-store.restore.plan = \"../plan.json\"";
        cluster[1].Start(settings: setting);
        Assert.NotEqual(0, await cluster[1].Ended());
        Assert.Matches("has data that is not from the plan", cluster[1].Log);

        foreach (var one in survivors)
        {
            Directory.Delete(one.Data, recursive: true);
            one.Start(settings: setting);
        }
        foreach (var one in survivors) await one.UntilReady();
        await cluster.UntilConnected();

        Assert.NotEqual(formerId, await ClusterIdOf(cluster));
        (await Programs.Kv(["remove", NodeGroup.IdOf(3), .. node])).EnsureSuccess("kv remove");
        await RingChanges.Commit(cluster.Api(1));
        await RingChanges.UntilSettled(cluster.Api(1));
        Assert.Equal("saved", await cluster.Redis(2, "GET", "fruit"));
    }

    private static async Task<string?> ClusterIdOf(NodeGroup cluster) =>
        (await cluster.Api(1).Get("status")).GetProperty("cluster").GetString();

    private static async Task<long> NextVersion(ProcessCluster cluster)
    {
        await cluster.Redis(1, "KV.PUT", "fruit", "v", "BUCKET", "strong");
        return long.Parse(await FieldOf(cluster, "strong", "version"), CultureInfo.InvariantCulture);
    }

    private static async Task<string> FieldOf(ProcessCluster cluster, string bucket, string name) =>
        (await cluster.Redis(1, "KV.GET", "fruit", "BUCKET", bucket)).Split('\n').SkipWhile(line => line != name).ElementAt(1);
}
