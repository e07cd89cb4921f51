using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Simulator.Tables;
using static KvStore.Node.Tests.Tables.CatalogueSpec;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>Scans and queries beside a transaction that creates x and y in different partitions, and which y decides.</summary>
public sealed class ReadsOfIntentsSpec : IAsyncLifetime
{
    private const ulong Id = 1;

    private static readonly string[] Names = MemoryTables.KeysApart(Id, 2);
    private static readonly string X = Names[0], Y = Names[1];

    private readonly MemoryTables _cluster = new();
    private TableRequests _table = null!;

    public Task InitializeAsync()
    {
        _table = _cluster.Open();
        return _table.Create(Local);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_consistent_scan_has_all_items_of_a_transaction_of_which_one_was_read()
    {
        await CommitWithoutApplyingX();
        _cluster.Unreachable.Clear();
        Assert.Equal(2, (await Scan()).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consistent_query_fails_until_the_intent_is_applied(bool usesIndex)
    {
        await CommitWithoutApplyingX();
        await AssertFails(ErrorType.Throttling, () => Query(X, usesIndex ? Local : null));
        _cluster.Unreachable.Clear();
        Assert.Single(await Query(X, usesIndex ? Local : null));
    }

    [Fact]
    public async Task Default_reads_and_queries_of_other_items_do_not_wait()
    {
        var neighbor = Enumerable.Range(0, 9999).Select(number => $"n{number}")
            .First(name => MemoryTables.PartitionOf(Id, name) == MemoryTables.PartitionOf(Id, X));
        await CommitWithoutApplyingX();
        Assert.Single(await _table.Scan());
        Assert.Empty(await Query(neighbor));
        Assert.Empty(await Query(neighbor, Local));
    }

    [Fact]
    public async Task A_consistent_scan_starts_the_recovery_of_a_transaction_whose_coordinator_has_died()
    {
        _cluster.Before<DecideTransaction>(() => throw new IOException("killed"));
        await Assert.ThrowsAsync<IOException>(CreateBoth);
        _cluster.Now += TimeSpan.FromSeconds(2);
        Assert.Empty(await Scan());
        await _table.Put(Key(X));
    }

    private async Task CommitWithoutApplyingX()
    {
        await _table.Delete(Key(X));
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(Id, X));
        await AssertFails(ErrorType.InternalServerError, CreateBoth);
        Assert.NotNull(await _table.Get(Key(Y)));
    }

    private async Task CreateBoth() => await _table.Transact(null, Put(Y), Put(X));

    private static PutItemRequest Put(string name) => new(Things, ItemOf($"{Key(name)},'l':{{'S':'1'}}"));

    private Task<List<Item>> Scan() => _table.ReadAll(_table.ScanOf() with { IsConsistent = true });

    private Task<List<Item>> Query(string name, IndexDefinition? index = null) =>
        _table.ReadAll(_table.QueryOf(name, index) with { IsConsistent = true });
}
