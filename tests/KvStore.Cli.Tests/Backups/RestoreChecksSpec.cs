using KvStore.Backups.Full;

namespace KvStore.Cli.Backups;

/// <summary>A restore does the work that was asked for, or refuses it before its first change.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class RestoreChecksSpec
{
    [Theory]
    [InlineData("strong", "siblings")]
    [InlineData("lww", "strong")]
    public async Task An_empty_cluster_adopts_the_policy_of_the_default_bucket(string saved, string founded)
    {
        await using var source = await CommandNode.Start(saved);
        await using var target = await CommandNode.Start(founded);
        var restore = $"restore {source.PathOf("backups")}";
        source.Ask("default", "SET k v");
        source.Ask("db3", "HSET h f v");
        await source.Kv($"backup {source.PathOf("backups")}");

        target.Ask("db3", "SET own v");
        await target.Refuses($"{restore} --bucket default --yes", $"has the policy {saved} in the backup");
        await target.Refuses($"{restore} --bucket db3 --dry-run", "bucket 'db3' cannot be restored");
        target.Ask("db3", "DEL own");
        await target.Says(restore, "2 restored");

        Assert.Contains($"\ndefault\t{saved}\t", await target.Kv("bucket list"), StringComparison.Ordinal);
        Assert.Equal(":2", target.Ask("default", "APPEND k w"));
        Assert.Equal(":1", target.Ask("db3", "HLEN h"));
        await target.Kv("put later v --bucket db3");
    }

    [Fact]
    public async Task A_repeated_restore_writes_only_what_the_cluster_lacks()
    {
        await using var node = await CommandNode.Start();
        var restore = $"restore {node.PathOf("backups")}";
        await node.Kv("bucket create pages --max-bytes 1MiB --when-full evict");
        foreach (var bucket in (string[])["default", "own", "other", "pages"]) node.Ask(bucket, "MSET a 1 b 2");
        await node.Kv($"backup {node.PathOf("backups")}");
        foreach (var bucket in (string[])["default", "own", "other", "pages"]) await node.Kv($"bucket empty {bucket} --yes");
        await node.Says($"{restore} --without-caches", "6 restored");
        node.Ask("default", "DEL a");
        await node.Says(restore, "already; nothing was changed");

        await node.Kv("bucket empty own --yes");
        await node.Kv("bucket drop other --yes");
        await node.Says(restore, "4 restored, 0 replaced, 0 kept");
        node.Ask("own", "DEL a b");
        await node.Says(restore, "--yes restores them again");
        Assert.Equal(":0", node.Ask("own", "EXISTS a b"));
        await node.Says($"{restore} --yes", "2 restored, 0 replaced, 0 kept");
        node.Ask("pages", "SET fresh 1");
        await node.Says($"{restore} --with-caches", "2 restored, 0 replaced, 0 kept");
        await node.Says($"{restore} --with-caches", "already; nothing was changed");
        Assert.Equal(":0", node.Ask("default", "EXISTS a"));

        await node.Kv("bucket empty own --yes");
        node.Ask("own", "SET new 1");
        await node.Refuses(restore, "bucket 'own' was emptied after");
    }

    [Fact]
    public async Task A_restore_without_expiry_makes_keys_and_fields_permanent()
    {
        await using var node = await CommandNode.Start();
        var restore = $"restore {node.PathOf("backups")} --bucket default --yes";
        node.Ask("default", "SET session v EX 3600");
        node.Ask("default", "HSET h f v");
        node.Ask("default", "HEXPIRE h 3600 FIELDS 1 f");
        await node.Kv($"backup {node.PathOf("backups")}");

        await node.Says($"{restore} --as before --without-expiry", "the data will go into bucket 'before'");

        Assert.Equal(":-1", node.Ask("before", "TTL session"));
        Assert.Equal("*1\r\n:-1", node.Ask("before", "HTTL h FIELDS 1 f"));
    }

    [Fact]
    public async Task A_restore_without_expiry_leaves_out_what_expired_between_the_start_and_the_cut_of_its_backup()
    {
        await using var node = await CommandNode.Start();
        var path = node.PathOf("backups");
        node.Ask("default", "SET session v EX 3600");
        node.Ask("default", "HSET h kept v gone v");
        node.Ask("default", "HEXPIRE h 3600 FIELDS 1 gone");
        await node.Kv($"backup {path}");
        var backup = BackupFolder.Open(path).Read();
        var slow = backup with { Cut = backup.Cut!.Value with { Time = backup.BegunAt.AddHours(2) } };
        await File.WriteAllBytesAsync(Path.Combine(path, BackupFolder.ManifestName(backup.Name)), ManifestFile.Write(slow));

        await node.Kv($"restore {path} --bucket default --as before --without-expiry --yes");

        Assert.Equal("*1\r\n$4\r\nkept", node.Ask("before", "HKEYS h"));
        Assert.Equal(":0", node.Ask("before", "EXISTS session"));
    }
}
