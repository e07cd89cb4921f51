using KvStore.Backups.Full;
using KvStore.Cli.Backups;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Transfer.Journals;

namespace KvStore.Cli.Transfer.Journals;

/// <summary>The marker of a journal counts only for the source from which the journal has come.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class JournalOriginSpec
{
    [Fact]
    public async Task A_journal_is_not_continued_from_other_files_or_from_another_bucket_of_a_backup()
    {
        await using var node = await CommandNode.Start();
        await node.Kv($"{Import(node, "AA")} --bucket first");

        await node.Refuses($"{Import(node, "BB", "CC")} --bucket first --finish", "differs from the one");
        await node.Says($"{Import(node, "AA", "CC")} --bucket first --finish", "the journal has 2 events");

        await node.Kv($"{Import(node, "BB")} --bucket second --finish");
        await node.Kv($"backup {node.PathOf("backups")}");
        var restore = $"restore {node.PathOf("backups")} --as copy --yes";
        await node.Kv($"{restore} --bucket first");
        await node.Says($"{restore} --bucket first", "restored from this backup already");
        await node.Refuses($"{restore} --bucket second", "two journals cannot be merged");
    }

    [Fact]
    public async Task A_restore_under_another_name_that_release_0_4_0_has_begun_is_finished()
    {
        await using var node = await CommandNode.Start();
        await node.Kv($"{Import(node, "AA")} --bucket first --finish");
        await node.Kv($"backup {node.PathOf("backups")}");
        await node.Kv("bucket create copy --policy strong");
        var begun = new JournalLayout(JournalImport.DefaultSlices, true)
        {
            Restoring = (1, BackupFolder.Open(node.PathOf("backups")).Find(name: null)),
        };
        var marker = new RestoredKey(JournalLayout.MarkerKey, [new RestoredValue(begun.Encode())], 1);
        using var target = await node.AsTarget();
        await target.Write(BucketName.Create("copy"), new RestoreBatch([marker], Replaces: false), CancellationToken.None);
        var restore = $"restore {node.PathOf("backups")} --bucket first --as copy --merge --yes";

        await node.Says(restore, "also gets an event journal");
        await node.Says(restore, "restored from this backup already");
    }

    /// <summary>Saves the events of one entity, and returns the command that imports them.</summary>
    private static string Import(CommandNode node, params string[] payloads)
    {
        var folder = Directory.CreateDirectory(node.PathOf("files")).FullName;
        File.WriteAllLines(Path.Combine(folder, "journal.csv"),
        [
            "ordering,deleted,persistence_id,sequence_number,created,message,identifier,manifest,tags",
            .. payloads.Select((payload, index) => $"{index + 1},0,anna,{index + 1},99,{payload},1,,"),
        ]);
        return $"journal import --files {folder} --map snapshot= --map journal_metadata=";
    }
}
