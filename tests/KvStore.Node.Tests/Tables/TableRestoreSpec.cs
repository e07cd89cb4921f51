using KvStore.Core.Calls;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.Node.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

public sealed class TableRestoreSpec
{
    private readonly MemoryTables _source = new();
    private readonly MemoryTables _target = new();

    [Fact]
    public async Task A_restore_has_every_item_and_builds_the_indexes_that_were_incomplete()
    {
        var table = _source.Open();
        var deleted = _source.Open("deleted");
        await deleted.Create();
        await deleted.Put(Key("a"));
        await table.Create(Local, Global);
        await table.Put(Key("older") + ",'x':{'N':'1'}");
        for (var number = 0; number < 20; number++) await table.Put(Key($"p{number}") + ",'x':{'S':'v'},'l':{'S':'v'}");
        await table.AddIndex(Late);
        await table.DropIndex(Global);
        await deleted.Drop();

        Assert.Equal(Enumerable.Repeat(RestoreOutcome.Restored, 21), await Restore(ItemBatchMode.Keep));
        _target.Settle();
        var restored = _target.Open();
        var items = await table.Scan();
        Assert.Equal([Things], (await restored.Service.ListTables(null, 9)).Names);
        Assert.Equal([Local.Name, Late.Name], (await restored.Find())!.Indexes.Select(index => index.Name));
        Assert.Equal(Sorted(items), Sorted(await restored.Scan()));
        foreach (var index in (IndexDefinition[])[Local, Late])
            Assert.Equal(EntriesOf(index, items), Sorted(await restored.Scan(index)));
    }

    [Fact]
    public async Task Existing_items_are_kept_or_replaced_and_a_check_changes_nothing()
    {
        var table = _source.Open();
        var restored = _target.Open();
        await table.Create();
        await table.Put(Key("a") + ",'v':{'S':'saved'}");
        Assert.Empty(await Restore(ItemBatchMode.Check));
        Assert.Null(await restored.Find());
        await restored.Create();
        await restored.Put(Key("a") + ",'v':{'S':'new'}");
        Assert.Equal([RestoreOutcome.Kept], await Restore(ItemBatchMode.Keep));
        Assert.Equal("new", Text(await restored.Get(Key("a")), "v"));
        Assert.Equal([RestoreOutcome.Replaced], await Restore(ItemBatchMode.Replace));
        Assert.Equal("saved", Text(await restored.Get(Key("a")), "v"));
    }

    [Fact]
    public async Task A_table_with_another_key_is_refused()
    {
        await _source.Open().Create();
        await _target.Open().Service.CreateTable(new TableDefinition(0, Things, Late.Key));
        await CatalogueSpec.AssertFails(ErrorType.Validation, () => Restore(ItemBatchMode.Check));
    }

    [Fact]
    public async Task An_empty_table_is_not_taken_for_restored_while_its_namesake_is_being_deleted()
    {
        await _source.Open().Create();
        var namesake = _target.Open();
        await namesake.Create();
        await namesake.Put(Key("a"));
        await namesake.Drop();
        await CatalogueSpec.AssertFails(ErrorType.ResourceInUse, () => Restore(ItemBatchMode.Keep));
        _target.Settle();
        await Restore(ItemBatchMode.Keep);
        Assert.Empty(await namesake.Scan());
    }

    [Fact]
    public async Task A_restore_applies_the_intents_of_committed_transactions_and_no_others_and_leaves_out_the_stream()
    {
        var table = _source.Open();
        var id = (await table.Create(StreamView.KeysOnly)).Id;
        var names = MemoryTables.KeysApart(id, 5);
        var keys = Array.ConvertAll(names, name => Key(name));
        await table.Transact(null, [.. keys.Select(key => table.Add(key, 10))]);
        _source.Unreachable.UnionWith(names[1..].Select(name => MemoryTables.PartitionOf(id, name)));
        await CatalogueSpec.AssertFails(ErrorType.InternalServerError, () => table.Transact(
            null, table.Add(keys[0], 7), table.Add(keys[1], 3), new DeleteItemRequest(Things, ItemOf(keys[2]))));
        _source.Before<DecideTransaction>(() => Restore(ItemBatchMode.Keep));
        await CatalogueSpec.AssertFails(
            ErrorType.InternalServerError, () => table.Transact(null, table.Add(keys[3], 1), table.Add(keys[4], -1)));

        Assert.Equal((long[])[17, 13, 0, 10, 10], await _target.Open().Numbers(keys));
        Assert.Null((await _target.Open().Find())!.Stream);
    }

    private Task<RestoreOutcome[]> Restore(ItemBatchMode mode)
    {
        var saved = _source.Partitions.Select(rows => new SavedRows(rows, MemoryTables.Bucket)).ToList();
        var table = Assert.Single(saved.SelectMany(rows => rows.Definitions()));
        var commits = saved.SelectMany(rows => rows.Commits()).ToHashSet();
        var items = saved.SelectMany(rows => rows.Items(id => id == table.Id, commits)).Select(one => one.Item);
        return new TableRestore(new TableService(_target, waitsForIndexes: false))
            .Write(ItemBatch.Decode(new ItemBatch(table, mode, [.. items]).Encode())!);
    }
}
