using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Node.Tables;
using KvStore.Wire;
using static KvStore.Node.Tests.Tables.CatalogueSpec;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>The errors for a write that is too large for the log.</summary>
public sealed class TableFailuresSpec
{
    private readonly MemoryTables _cluster = new();

    [Fact]
    public async Task A_write_that_can_never_succeed_gets_an_error_that_no_SDK_retries()
    {
        var table = _cluster.Open();
        await table.Create();
        _cluster.Before<WriteItem>(Refuse);
        await AssertFails(ErrorType.Validation, () => table.Put(Key("k")));
        _cluster.Before<DecideTransaction>(Refuse);
        await AssertFails(ErrorType.Validation, () => table.Transact("token", table.Add(Key("k"), 1)));
    }

    [Fact]
    public async Task An_import_that_fails_in_part_does_not_claim_that_nothing_has_changed()
    {
        await _cluster.Open().Create();
        _cluster.Before<WriteItem>(Refuse);
        var import = new TableImport(new TableService(_cluster, waitsForIndexes: false));

        var failure = await Assert.ThrowsAsync<TableException>(
            () => import.Write(Things, [ItemOf(Key("a")), ItemOf(Key("b"))], keepsExisting: false, checksIndexes: true));

        Assert.NotNull(await _cluster.Open().Get(Key("b")));
        Assert.DoesNotContain("Nothing was", failure.Message, StringComparison.Ordinal);
    }

    private static Task Refuse() => throw TableFailures.NotDone(
        new ClientProtocol.CommandDone(RequestId.None, RequestResult.NotDone, CommandFailure.OverBudget, default));
}
