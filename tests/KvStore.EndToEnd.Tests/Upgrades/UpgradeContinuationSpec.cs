using System.Text.Json;
using KvStore.Core.Placement;
using KvStore.Releases;

namespace KvStore.EndToEnd;

/// <summary>
/// Checks that current nodes continue what an earlier release had begun: a continuous backup, the import of a journal, a
/// projection and the eviction from a cache. The steps share one test, because starting the cluster is expensive.
/// </summary>
[Trait("Part", "upgrades")]
public sealed class UpgradeContinuationSpec : IAsyncLifetime
{
    /// <summary>A siblings bucket and a strong one, in each of which the key "moment" names the state.</summary>
    private static readonly string[] MarkedBuckets = ["default", "locks"];

    private StoredCluster _stored = null!;
    private RealCluster _cluster = null!;

    private string Backup => Path.Combine(_cluster.Folder, "continuous");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public async Task The_backup_the_import_the_projection_and_the_cache_continue(string release)
    {
        _stored = StoredCluster.Of(release);
        _cluster = await RealCluster.Of(_stored);
        await Waiting.Until(
            async () => await _cluster.Api(1).Number("status", "level") == ClusterVersion.Highest, "the level has risen");
        await SitesKeepTheirOrder();
        await TheImportIsFinishedAndTheProjectionResumes();
        await TheCacheEvicts();

        var upgradedAt = await ContinueTheBackup();
        await RestoresTheAnswersOfTheRelease();
        await RestoresTheStateAfterTheUpgrade(upgradedAt);
    }

    private async Task SitesKeepTheirOrder()
    {
        var table = (await _cluster.Kv("sites")).EnsureSuccess("kv sites");
        Assert.Equal(["b", "a", "c"], table.Split('\n').Skip(1).Select(row => row.Split('\t')[0]));
    }

    private async Task TheImportIsFinishedAndTheProjectionResumes()
    {
        var import = await _cluster.Kv("journal", "import", "--bucket", "journal-sql", "--files", _stored.SqlFolder, "--finish");
        import.EnsureSuccess("kv journal import");

        // Its output names the events that the projection has handled: only those after the stored offset.
        var shop = new EarlierProgram("Shop");
        await shop.PrintsWhatItDid(_cluster.Contact(1), "report");
        Assert.Equal(new Ended(0, "till: event 7", ""), await shop.Run(_cluster.Contact(1), "sell", "apple"));
        Assert.Equal(
            new Ended(0, "sales handled events 1 2 3 4 5 6 7\nprojection-sales: total 7, apple 4", ""),
            await shop.Run(_cluster.Contact(1), "rebuild"));
    }

    /// <summary>The value exceeds the limit of 64 KiB by itself, so it must be evicted whatever the order of use.</summary>
    private async Task TheCacheEvicts()
    {
        using var client = await RespClient.Connect(_cluster.RespPort(1));
        Assert.Null((await client.Ask("KV.USE", "cache")).Error);
        Assert.Null((await client.Ask("SET", "large", new string('x', 70_000))).Error);
        await Waiting.Until(
            async () => await StoredReplies.Ask(_cluster, 1, "KV.USE cache\nEXISTS large") == "OK\n(integer) 0",
            "the large value is evicted");
    }

    /// <summary>Returns a restorable time between the marks "upgraded" and "latest".</summary>
    private async Task<string> ContinueTheBackup()
    {
        _stored.UnpackContinuousBackupTo(Backup);
        var before = Assert.Single(await RestorableIntervals());
        // The default retention would prune the release's base once the files are more than a week old.
        using var follower = new ChildProcess(
            ["dotnet", Programs.Cli, "backup", Backup, "--follow", "--keep", "36500d", "--data", _cluster.Folder],
            Path.Combine(_cluster.Folder, "follower.log"));

        await Mark("upgraded");
        var upgradedAt = await CatchUp(follower);
        await Mark("latest");
        await CatchUp(follower);
        follower.Signal(Posix.SigTerm);
        await follower.Exited();

        // There is no gap, although the nodes were killed and the third had been stopped earlier.
        var after = Assert.Single(await RestorableIntervals());
        Assert.Equal(before.GetProperty("from").GetString(), after.GetProperty("from").GetString());
        (await Programs.Kv("verify", Backup)).EnsureSuccess("kv verify");
        return upgradedAt;
    }

    private async Task RestoresTheAnswersOfTheRelease()
    {
        foreach (var bucket in MarkedBuckets)
        {
            var copy = $"{bucket}-answered";
            await Restore(bucket, _stored.AnsweredAt, copy);
            Assert.Equal("OK\n\"answered\"", await StoredReplies.Ask(_cluster, 1, $"KV.USE {copy}\nGET moment"));

            var selection = $"KV.USE {bucket}\n";
            var answers = _stored.Answers.Where(read => read.Command.StartsWith(selection, StringComparison.Ordinal)).ToList();
            Assert.NotEmpty(answers);
            foreach (var (command, answer) in answers)
            {
                var reply = await StoredReplies.Ask(_cluster, 1, $"KV.USE {copy}\n{command[selection.Length..]}");
                Assert.Equal((command, answer), (command, reply));
            }
        }
    }

    private async Task RestoresTheStateAfterTheUpgrade(string time)
    {
        foreach (var bucket in MarkedBuckets)
        {
            var copy = $"{bucket}-upgraded";
            await Restore(bucket, time, copy);
            var reply = await StoredReplies.Ask(_cluster, 1, $"KV.USE {copy}\nMGET moment string");
            Assert.Equal("OK\n1) \"upgraded\"\n2) \"round:2\"", reply);
        }
    }

    private async Task Restore(string bucket, string time, string copy)
    {
        var ended = await _cluster.Kv("restore", Backup, "--at", time, "--bucket", bucket, "--as", copy, "--yes");
        ended.EnsureSuccess("kv restore");
    }

    private async Task Mark(string state)
    {
        foreach (var bucket in MarkedBuckets)
            Assert.Equal("OK\nOK", await StoredReplies.Ask(_cluster, 1, $"KV.USE {bucket}\nSET moment {state}"));
    }

    /// <summary>Waits until the time of this call is restorable, and returns the last restorable time.</summary>
    private async Task<string> CatchUp(ChildProcess follower)
    {
        var now = DateTimeOffset.UtcNow;
        await follower.Until(async () => await RestorableThrough() > now, "the backup has caught up");
        return (await RestorableIntervals())[^1].GetProperty("to").GetString()!;
    }

    private async Task<DateTimeOffset> RestorableThrough()
    {
        var backup = Assert.Single((await _cluster.Api(1).Get("status")).GetProperty("backups").EnumerateArray());
        return backup.GetProperty("restorable_through").GetDateTimeOffset();
    }

    private async Task<JsonElement[]> RestorableIntervals()
    {
        var listing = (await Programs.Kv("restore", Backup, "--list", "--json")).EnsureSuccess("kv restore --list");
        return [.. JsonSerializer.Deserialize<JsonElement>(listing).GetProperty("intervals").EnumerateArray()];
    }
}
