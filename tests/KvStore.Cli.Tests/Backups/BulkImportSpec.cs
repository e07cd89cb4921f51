using KvStore.Backups.Full;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Cli.Backups;

/// <summary>Adds files to the backup of one empty node. A logical restore then shows what the new backup has.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class BulkImportSpec : IAsyncLifetime
{
    private const string Small = """
        {"key":"plain","value":"first"}
        {"key":"plain","value":"second"}
        {"key":"cart","value":"older","sibling":1}
        {"key":"cart","value":"newer","sibling":2}
        {"key":"session","value":"s","expires_at":"2099-01-01T00:00:00.000Z"}
        {"key":"gone","value":"s","expires_at":"2020-01-01T00:00:00.000Z"}
        {"key":"user","value":{"age":"31","name":"Anna"},"type":"hash"}
        {"key":"jobs","value":["wash","dry"],"type":"list"}
        {"bucket":"own","key":"scores","value":{"anna":1.5},"type":"zset"}
        """;

    private CommandNode _node = null!;

    private string Folder => _node.PathOf("backups");

    public async Task InitializeAsync() => _node = await CommandNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task The_new_backup_has_what_an_ordinary_import_writes()
    {
        // In the order of their numbers, the members of each part are spread over the pages of the earlier parts.
        var members = string.Join(',', Enumerable.Range(0, 30_000).Select(number => $"\"member {number}\""));
        var large = $$"""{"key":"large","value":[{{members}}],"type":"set"}""";
        var file = Write($"{Small}\n{large}");
        await _node.Kv($"backup {Folder}");

        await _node.Says($"import {file} --into-backup {Folder}", "imported: 7 keys");

        Assert.Equal(ExitCode.Done, (await JsonOutputSpec.Kv("verify", Folder)).Code);
        await _node.Kv($"restore {Folder} --yes");
        Assert.Equal("$5\r\nnewer", _node.Ask("default", "GET cart"));
        var restored = await Export();
        Assert.Equal(":30000", _node.Ask("default", "SCARD large"));
        await _node.Kv($"import {file} --yes");
        Assert.Equal(await Export(), restored);
    }

    [Fact]
    public async Task Each_primary_has_seen_the_imported_dots_and_the_last_flush()
    {
        await _node.Kv("bucket empty default --yes");
        await _node.Kv($"backup {Folder}");

        await _node.Kv($"import {Write(Small)} --into-backup {Folder}");

        var folder = BackupFolder.Open(Folder);
        var backup = folder.Read();
        using var copy = folder.OpenCopy(Assert.Single(backup.Copies));
        using var records = copy.NewIterator(new IterateOptions());
        var keys = 0;
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (!DataKeys.TryReadState(records.Key, out var partition, out _)) continue;
            Assert.True(SiblingSetCodec.TryRead(records.Value.ToArray(), out var state));
            Assert.True(ReplicaMetaCodec.TryRead(copy.Get(DataKeys.Meta(partition)), out var meta));
            Assert.True(meta.Watermarks.Covers(state.Context) && meta.Origins.Covers(state.Context));
            Assert.Equal(backup.Ring.Epoch, meta.Fence);
            keys++;
        }
        Assert.Equal(6, keys);
        Assert.Equal(6, backup.Counts.Sum(count => count.Keys));
    }

    [Fact]
    public async Task Only_the_last_occurrence_of_a_key_counts_even_if_it_is_expired_or_refused()
    {
        var members = string.Join(',', Enumerable.Range(0, 10_000).Select(number => $"\"member {number}\""));
        var file = Write($$"""
            {"key":"replaced","value":[{{members}}],"type":"set"}
            {"key":"expired","value":"old"}
            {"key":"refused","value":"old"}
            {"key":"grown","value":"old"}
            {"key":"replaced","value":"new"}
            {"key":"expired","value":"new","expires_at":"2020-01-01T00:00:00.000Z"}
            {"key":"refused","value":"one","sibling":1}
            {"key":"refused","value":"two","sibling":2}
            {"key":"grown","value":[{{members}}],"type":"set"}
            """);
        await _node.Kv("bucket create single --policy lww");
        await _node.Kv($"backup {Folder}");
        var import = $"import {file} --into single --skip-refused";

        var printed = await _node.Kv($"{import} --into-backup {Folder}");

        string[] lines =
            ["imported: 2 keys with 10,001 values", "1 key, expired", "4 keys, again in a later row", "skipping line 7"];
        Assert.All(lines, line => Assert.Contains(line, printed, StringComparison.Ordinal));
        await _node.Kv($"restore {Folder} --yes");
        var restored = await Export();
        await _node.Kv($"{import} --yes");
        Assert.Equal(await Export(), restored);
    }

    [Fact]
    public async Task A_large_partition_has_its_tree_and_complete_indexes()
    {
        const int keys = 3000;
        var value = new string('v', 1000);
        var rows = Enumerable.Range(0, keys).Select(number => $$"""{"key":"{tag}{{number}}","value":"{{value}}"}""");
        await _node.Kv($"backup {Folder}");

        await _node.Kv($"import {Write(string.Join('\n', rows))} --into-backup {Folder}");

        var folder = BackupFolder.Open(Folder);
        var backup = folder.Read();
        var bucket = backup.Ring.Buckets.Find(BucketName.Default)!;
        var partition = backup.Ring.PartitionOf(bucket.TokenOf(Key.Of("{tag}")));
        using var copy = folder.OpenCopy(Assert.Single(backup.Copies));
        var expected = new HashTree(HashTree.DepthFor(keys));
        for (var number = 0; number < keys; number++)
        {
            var name = new BucketKey(bucket.Name, Key.Of($"{{tag}}{number}"));
            Assert.True(SiblingSetCodec.TryRead(copy.Get(DataKeys.State(partition, name)), out var state));
            expected.Update(Token.Of(name), before: 0, state.Hash);
            Assert.Equal(NameEntry.Of(state).ToBytes(), copy.Get(DataKeys.Name(partition, name, bucket.TokenOf(name.Key))));
        }
        var saved = SavedTree.Read(copy, partition, copy.Get(DataKeys.Tree(partition)), out _);
        Assert.Equal(SavedTree.BytesOf(expected), SavedTree.BytesOf(saved!.Tree));
        Assert.Equal(keys, LeafIndex.NamesBelow(copy, snapshot: null, partition, level: 0, nodes: [0]).Count());
        Assert.Equal(NameEntry.IndexMark.ToArray(), copy.Get(DataKeys.NameIndexMark(partition)));
        Assert.NotNull(copy.Get(DataKeys.DueIndexMark(partition)));
    }

    [Fact]
    public async Task A_refused_import_adds_nothing_to_the_folder()
    {
        await _node.Kv("bucket create locks --policy strong");
        await _node.Kv("bucket change own --max-bytes 10");
        await _node.Kv("bucket change other --max-bytes 10 --when-full evict");
        await _node.Kv($"backup {Folder}");
        var before = Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order().ToList();
        var import = $"import {Write("""{"key":"k","value":"more than ten bytes"}""")} --into-backup {Folder}";

        await _node.Refuses($"{import} --into locks", "cannot fill the strong bucket 'locks'");
        await _node.Refuses($"{import} --into own --dry-run", "its limit is 10");
        await _node.Refuses($"{import} --into missing", "There is no bucket 'missing'");
        await _node.Refuses($"{import} --into own", "its limit is 10");
        await _node.Kv($"{import} --keep-existing", ExitCode.Usage);
        await _node.Says($"{import} --into other --dry-run", "It will evict keys");
        await _node.Refuses($"import {Write($"{Small}\n{{")} --into-backup {Folder}", "line 10: The JSON is wrong");

        Assert.Equal(before, Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order());
    }

    [Fact]
    public async Task The_files_of_an_interrupted_import_are_deleted_by_the_next()
    {
        await _node.Kv($"backup {Folder}");
        var node = BackupFolder.Open(Folder).Read().Copies[0].Node;
        var left = Path.Combine(Folder, "files", $"{node}-{Checksum.Of("table"u8)}");
        await File.WriteAllTextAsync(left, "table");

        await _node.Kv($"import {Write(Small)} --into-backup {Folder}");

        Assert.False(File.Exists(left));
        Assert.Equal(2, BackupFolder.Open(Folder).Names().Count);
    }

    [Fact]
    public async Task A_backup_with_a_key_is_refused()
    {
        _node.Ask("own", "SET k v");
        await _node.Kv($"backup {Folder}");

        await _node.Refuses($"import {Write(Small)} --into-backup {Folder}", "bucket 'own' has keys");
    }

    private string Write(string rows)
    {
        File.WriteAllText(_node.PathOf("keys.jsonl"), rows);
        return _node.PathOf("keys.jsonl");
    }

    private async Task<string[]> Export()
    {
        await _node.Kv($"export {_node.PathOf("export.jsonl")} --overwrite");
        return [.. (await File.ReadAllLinesAsync(_node.PathOf("export.jsonl"))).Order(StringComparer.Ordinal)];
    }
}
