using KvStore.Cli.Accounts;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Cli.Backups;

/// <summary>Runs kv backup and kv restore on the DynamoDB tables of nodes in this process.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class TableBackupSpec : IAsyncLifetime
{
    private readonly AccountCommandsSpec.OpenNode _source = new();
    private readonly AccountCommandsSpec.OpenNode _target = new();

    private string Folder => Path.Combine(_source.Folder, "backups");

    public async Task InitializeAsync()
    {
        await _source.InitializeAsync();
        await _target.InitializeAsync();
    }

    public async Task DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task A_restore_has_the_definitions_items_and_indexes_of_all_tables_or_of_selected_ones()
    {
        var table = On(_source);
        var restored = On(_target);
        await On(_source, "deleted").Create();
        await On(_source, "deleted").Put(Key("a"));
        await On(_source, "deleted").Drop();
        await On(_source, "empty").Create(StreamView.KeysOnly);
        await table.Create(Local, Global);
        await table.Service.UpdateTable(Things, definition => definition with
        {
            TimeToLiveAttribute = "t", DeletionProtection = true, Tags = new Dictionary<string, string> { ["team"] = "shop" },
            Settings = new Dictionary<string, string> { ["BillingMode"] = "\"PAY_PER_REQUEST\"" },
        });
        await Task.WhenAll(Enumerable.Range(0, 200).Select(number => table.Put(
            $"{Key($"p{number % 20}", number)},'g':{{'S':'g{number % 3}'}},'l':{{'S':'l'}},'t':{{'N':'4000000000'}}")));
        var saved = (await table.Find())!;
        var items = await table.Scan();
        await Kv(_source, $"backup {Folder}");

        var report = await Kv(_target, $"restore {Folder}");
        Assert.Contains("DynamoDB tables: 2.", report, StringComparison.Ordinal);
        Assert.Contains("warning: the stream of table empty is not restored", report, StringComparison.Ordinal);
        Assert.Equal(["empty", Things], (await restored.Service.ListTables(null, 9)).Names);
        Assert.Equal(WithoutIdentity(saved), WithoutIdentity((await restored.Find())!));
        Assert.Equal(Sorted(items), Sorted(await restored.Scan()));
        Assert.Equal(EntriesOf(Local, items), Sorted(await restored.Scan(Local)));
        await SynchronizeGlobalIndex(restored);
        Assert.Equal(EntriesOf(Global, items), Sorted(await restored.Scan(Global)));

        Assert.Contains(
            "in bucket 'kv.tables'", await Kv(_source, $"restore {Folder}", ExitCode.Failed), StringComparison.Ordinal);
        await table.Delete(Key("p0"));
        await On(_source, "empty").Drop();
        Assert.Contains(
            "1 restored, 0 replaced, 199 kept", await Kv(_source, $"restore {Folder} --bucket kv.tables --key {Things} --yes"),
            StringComparison.Ordinal);
        Assert.Equal(Sorted(items), Sorted(await table.Scan()));
        Assert.Null(await On(_source, "empty").Find());

        var beside = $"restore {Folder} --table {Things} --as copy --yes";
        await Kv(_source, beside);
        Assert.Equal(Sorted(items), Sorted(await On(_source, "copy").Scan()));
        Assert.Contains("table 'copy' exists", await Kv(_source, beside, ExitCode.Failed), StringComparison.Ordinal);
        await Kv(_source, $"restore {Folder} --table deleted --yes", ExitCode.Absent);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_repeated_restore_fills_a_table_that_has_lost_its_items_and_mixes_none_with_other_items()
    {
        var restore = $"restore {Folder}";
        var restored = On(_target);
        await On(_source, "empty").Create();
        await On(_source).Create();
        await On(_source).Put(Key("a"));
        await Kv(_source, $"backup {Folder}");
        await Kv(_target, restore);

        await restored.Drop();
        await restored.Create();
        Assert.Contains("1 restored", await Kv(_target, restore), StringComparison.Ordinal);
        Assert.Contains("already", await Kv(_target, $"{restore} --yes"), StringComparison.Ordinal);

        await restored.Delete(Key("a"));
        Assert.Contains("--yes restores them again", await Kv(_target, restore), StringComparison.Ordinal);
        Assert.Empty(await restored.Scan());
        Assert.Contains("1 restored", await Kv(_target, $"{restore} --yes"), StringComparison.Ordinal);

        await restored.Drop();
        await restored.Create();
        await restored.Put(Key("b"));
        Assert.Contains("was created again", await Kv(_target, restore, ExitCode.Failed), StringComparison.Ordinal);
    }

    private static TableRequests On(AccountCommandsSpec.OpenNode node, string table = Things) =>
        new(node.Node.OpenTables(waitsForIndexes: false), table);

    private static byte[] WithoutIdentity(TableDefinition table) =>
        DefinitionCodec.Encode(table with { Id = 0, Version = 0, SchemaVersion = 0, CreatedAt = 0 }).ToArray();

    /// <summary>A new index becomes active only after all that the partitions' outboxes held has been delivered.</summary>
    private static async Task SynchronizeGlobalIndex(TableRequests table)
    {
        await table.AddIndex(Late);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while ((await table.Find())!.FindIndex(Late.Name)!.Status != IndexStatus.Active)
            timeout.Token.ThrowIfCancellationRequested();
    }

    private static async Task<string> Kv(AccountCommandsSpec.OpenNode node, string line, int expected = ExitCode.Done)
    {
        var (code, output, errors) = await JsonOutputSpec.Kv([.. line.Split(' '), "--node", $"127.0.0.1:{node.HttpPort}"]);
        Assert.True(code == expected, $"kv {line}: {output}{errors}");
        return output + errors;
    }
}
