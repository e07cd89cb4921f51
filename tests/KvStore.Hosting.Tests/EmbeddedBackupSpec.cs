using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Backups.S3;
using KvStore.Data.Tests;
using KvStore.Hosting.Backups;
using KvStore.Storage.Vfs;
using KvStore.TestSupport.Processes;

namespace KvStore.Hosting.Tests;

/// <summary>Tests the option with which an embedded cluster backs itself up.</summary>
[Trait("Run", "Release")]
public sealed class EmbeddedBackupSpec
{
    [Fact]
    public async Task The_backup_needs_no_HTTP_port_and_continues_without_a_gap_when_its_node_stops()
    {
        using var server = await S3Server.Start();
        server.UseInThisProcess();
        var archive = new BackupFolder(S3Storage.Open(server.Url, CancellationToken.None));
        // It needs several frames of remoting.
        var large = new Random(1).GetHexString(300_000);
        await using (var group = new HostGroup(3))
        {
            foreach (var host in group.Hosts) host.Options!.Backup = new(server.Url);
            await group.Start();
            await Until(catalog => catalog.Runs.Count(run => run is { Bases.Count: > 0, Sealed: not null }) == 3);
            var nodes = await Task.WhenAll(group.Hosts.Select(host => host.Node()));
            var hosts = group.Hosts.Zip(nodes).OrderBy(pair => pair.Second.Settings.Id).Select(pair => pair.First).ToList();
            var first = archive.ReadCatalog().Writer;
            await hosts[0].Stop();
            await hosts[1].Client.Bucket<string>("default").SetAsync("k", large);
            var written = DateTimeOffset.UtcNow;
            await Until(catalog => catalog.LastRestorable?.Time > written);
            Assert.NotEqual(first, archive.ReadCatalog().Writer);
            Assert.Single(archive.ReadCatalog().Intervals);
        }

        await using var fresh = new HostGroup(1);
        var port = fresh[0].Options!.HttpPort = FreePorts.Next();
        await fresh.Start();
        await KvCommand.Succeeds(fresh, "restore", server.Url, "--node", $"127.0.0.1:{port}");
        Assert.Equal(large, await fresh[0].Client.Bucket<string>("default").GetAsync("k"));

        Task Until(Func<Catalog, bool> holds) =>
            Waiting.Until(() => Task.FromResult(holds(archive.ReadCatalog())), "the backup advances");
    }

    [Fact]
    public async Task An_image_is_copied_over_remoting_without_a_new_base()
    {
        await using var group = new HostGroup(1);
        var folder = Path.Combine(group.Folder, "backups");
        group[0].Options!.Backup = new(folder);
        await group.Start();
        var archive = new BackupFolder(folder, RealFileSystem.Instance);
        await UntilRestorable();
        using var source = new ImageSource("m"u8.ToArray(), "n"u8.ToArray());
        source.Fill(1000);

        source.ReplaceIn((await group[0].Node()).Disk.Store);
        await UntilRestorable();

        var catalog = archive.ReadCatalog();
        Assert.Single(catalog.Bases);
        var plan = CutPlan.AtStamp(archive, catalog, catalog.LastStored!.Value.Stamp)!;
        using var copy = ImageSource.NewStore();
        await new HistoryReplay(archive, plan.Nodes[0], plan.Latest.Stamp).Apply(copy, _ => { }, CancellationToken.None);
        Assert.Equal("+1000", source.Describe(copy));

        Task UntilRestorable()
        {
            var now = DateTimeOffset.UtcNow;
            return Waiting.Until(() => Task.FromResult(archive.ReadCatalog().LastRestorable?.Time > now), "the backup advances");
        }
    }

    [Fact]
    public async Task An_empty_node_starts_from_a_plan_and_keeps_its_later_writes()
    {
        await using var original = new HostGroup(1);
        var port = original[0].Options!.HttpPort = FreePorts.Next();
        await original.Start();
        await original[0].Client.Bucket<string>("default").SetAsync("k", "saved");
        var backups = Path.Combine(original.Folder, "backups");
        await KvCommand.Succeeds(original, "backup", backups, "--node", $"127.0.0.1:{port}");
        await using var restored = new HostGroup(1);
        var plan = Path.Combine(restored.Folder, "plan.json");
        await KvCommand.Succeeds(restored, "restore", backups, "--write-plan", plan, "--address", restored[0].Address);
        Directory.Move(backups, $"{backups}-moved");
        restored[0].Options!.RestorePlan = plan;
        restored[0].Options!.RestoreSource = $"{backups}-moved";

        // The original node has set its data aside. That must not make the new one skip the restore and start empty.
        var leftover = Directory.CreateDirectory(Path.Combine(restored[0].Options!.DataDirectory, "former"));
        var refusal = await Assert.ThrowsAnyAsync<Exception>(restored[0].Start);
        Assert.Contains("Move former and RETIRED out of it", $"{refusal}", StringComparison.Ordinal);
        leftover.Delete();

        await restored.Start();

        Assert.Equal("saved", await restored[0].Client.Bucket<string>("default").GetAsync("k"));
        await restored[0].Client.Bucket<string>("default").SetAsync("k", "later");
        await restored.Stop();
        await restored.Start();
        Assert.Equal("later", await restored[0].Client.Bucket<string>("default").GetAsync("k"));
    }

    [Fact]
    public async Task A_copy_of_a_folder_is_followed_under_a_name_of_its_own()
    {
        await using var group = new HostGroup(1);
        var original = Path.Combine(group.Folder, "original");
        var copy = Directory.CreateDirectory(Path.Combine(group.Folder, "copy")).FullName;
        await group.Start();
        var node = await group[0].Node();
        using (var writer = BackupWriter.Open(original, node.Ring.Cluster)) writer.BeginFollowing("follow-a");
        foreach (var file in Directory.GetFiles(original)) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        using var copied = BackupWriter.Open(copy, node.Ring.Cluster);

        var remark = new EmbeddedDestination(copy, openS3: null).BeginFollowing(node, copied, CancellationToken.None);

        Assert.Contains("is a copy of the backup follow-a", remark, StringComparison.Ordinal);
        Assert.NotEqual("follow-a", copied.Catalog.Reader);
    }

    [Theory]
    [InlineData("", false, "needs a folder")]
    [InlineData("gs://bucket", false, "needs a folder")]
    [InlineData("backups", true, "InMemory")]
    public async Task Invalid_options_fail_the_start(string destination, bool isInMemory, string words)
    {
        await using var group = new HostGroup(1);
        group[0].Options!.Backup = new KvStoreBackupOptions(destination);
        group[0].Options!.InMemory = isInMemory;
        Assert.Contains(words, $"{await Assert.ThrowsAnyAsync<Exception>(group[0].Start)}", StringComparison.Ordinal);
    }
}
