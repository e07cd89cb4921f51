using KvStore.Backups.Full;
using KvStore.Cli.Nodes;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>Backups, restores and exports that leave something out do not exit with 0.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class IncompleteBackupSpec
{
    [Fact]
    public async Task A_backup_that_may_lack_writes_is_restored_only_if_the_risk_is_accepted()
    {
        await using var node = await CommandNode.Start();
        node.Ask("default", "SET a 1");
        var folder = new BackupFolder(node.PathOf("backups"), RealFileSystem.Instance);
        await node.Kv($"backup {folder.Path}");

        // With a cut, the restore would derive the doubts from the copies.
        var made = folder.Read();
        var doubtful = made with
        {
            Cut = null,
            Copies = [.. made.Copies.Select(copy => copy with { Log = null })],
            Doubts = ["There are too few copies."],
        };
        await File.WriteAllBytesAsync(folder.ManifestPath(doubtful.Name), ManifestFile.Write(doubtful));
        node.Ask("default", "DEL a");

        await node.Refuses($"restore {folder.Path} --key a --yes", "--accept-risk");
        await node.Says($"restore {folder.Path} --key a --yes --accept-risk", "1 restored");
    }

    [Fact]
    public async Task A_restore_changes_nothing_if_the_backup_lacks_one_of_the_named_keys()
    {
        await using var node = await CommandNode.Start();
        node.Ask("default", "SET a 1");
        await node.Kv($"backup {node.PathOf("backups")}");
        node.Ask("default", "DEL a");

        await node.Kv($"restore {node.PathOf("backups")} --key a --key typo --yes", ExitCode.Absent);

        await node.Says($"restore {node.PathOf("backups")} --key a --yes", "1 restored");
    }

    [Fact]
    public async Task The_check_of_a_backup_fails_if_a_file_is_missing()
    {
        await using var node = await CommandNode.Start();
        var folder = new BackupFolder(node.PathOf("backups"), RealFileSystem.Instance);
        await node.Kv($"backup {folder.Path}");
        await node.Kv($"backup {folder.Path} --list");

        File.Delete(folder.PathOf(folder.Read().Files.First()));

        await node.Kv($"backup {folder.Path} --list", ExitCode.Failed);
    }

    [Fact]
    public async Task A_backup_that_cannot_remove_the_old_files_is_kept_and_does_not_succeed()
    {
        await using var node = await CommandNode.Start();
        var folder = new BackupFolder(node.PathOf("backups"), RealFileSystem.Instance);
        await node.Kv($"backup {folder.Path}");
        await File.WriteAllTextAsync(folder.ManifestPath(folder.Read().Name), "damaged");

        await node.IsIncomplete($"backup {folder.Path} --keep 1");

        Assert.Equal(2, folder.Names().Count);
    }

    [Fact]
    public async Task An_RDB_export_of_all_keys_is_incomplete_without_those_of_a_named_bucket()
    {
        await using var node = await CommandNode.Start();
        var export = $"export {node.PathOf("all.rdb")} --overwrite";
        await node.Kv("bucket create carts");
        await node.Kv(export);
        node.Ask("carts", "SET a 1");

        await node.IsIncomplete(export);
        await node.Kv($"{export} --bucket default");
    }

    [Fact]
    public async Task Only_an_RDB_export_has_the_function_libraries_and_it_drops_siblings_only_on_request()
    {
        const string library = "#!lua name=answers\nredis.register_function('answer', function() return 42 end)";
        await using var node = await CommandNode.Start();
        var rows = $"export {node.PathOf("all.jsonl")} --overwrite";
        var rdb = $"export {node.PathOf("all.rdb")}";
        node.Send("default", "FUNCTION", "LOAD", library);
        node.Ask("default", "KV.PUT cart milk");
        node.Ask("default", "KV.PUT cart tea");

        Assert.Contains("function libraries (answers)", await node.Kv(rows, ExitCode.Unknown), StringComparison.Ordinal);
        await node.Kv($"{rows} --match *");
        await node.Refuses(rdb, "has siblings");
        await node.Kv($"{rdb} --resume --latest-sibling");
        Assert.Contains(library, await File.ReadAllTextAsync(node.PathOf("all.rdb")), StringComparison.Ordinal);
        await node.Refuses($"import {node.PathOf("all.rdb")} --yes", "has function libraries");
        await node.Kv($"import {node.PathOf("all.rdb")} --yes --skip-refused");

        node.Ask("default", "FUNCTION FLUSH");
        await node.Kv(rows);
    }

    [Fact]
    public async Task An_export_of_everything_is_incomplete_without_the_tables()
    {
        await using var node = await CommandNode.Start();
        var export = $"export {node.PathOf("all.jsonl")} --overwrite";
        await File.WriteAllTextAsync(node.PathOf("items.json"), """{"Item":{"id":{"S":"1"}}}""");
        await node.Kv($"import {node.PathOf("items.json")} --table orders --partition-key id:S");

        await node.IsIncomplete(export);
        await node.Kv($"{export} --bucket default");
        await node.Kv($"{export} --match *");
    }

    [Fact]
    public async Task An_export_of_a_whole_bucket_is_incomplete_without_its_journal()
    {
        await using var node = await CommandNode.Start();
        var export = $"export {node.PathOf("all.jsonl")} --overwrite";
        await node.Kv("bucket create journal --policy strong");
        await node.Kv(export);
        await using var client = await DataAccess.Connect(node.AsContext(), KvClientOptions.Default.RequestTimeout);
        var marked = await client.Strong(BucketName.Create("journal"))
            .WriteAsync(JournalLayout.MarkerKey, "1"u8.ToArray(), new StrongPutOptions());
        Assert.True(marked.IsDone, marked.Problem);

        await node.IsIncomplete(export);
        await node.Kv($"{export} --bucket journal", ExitCode.Unknown);
        await node.Kv($"{export} --match *");
    }
}
