using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.Simulator.Tables;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>An SDK's attempts at one write, each through another node.</summary>
public sealed class ReceiptsSpec : IAsyncLifetime
{
    private static readonly RowRange Rows = RowRange.WithPrefix(MemoryTables.Keys.ReceiptsHead);

    private readonly MemoryTables _cluster = new();

    public Task InitializeAsync() => _cluster.Open().Create();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_receipt_lasts_ten_minutes_and_leaves_no_rows()
    {
        await Increment("first");
        _cluster.Settle(seconds: 598);
        Assert.Equal(2, await Increment("second"));
        _cluster.Settle(seconds: 4);
        _cluster.Settle(seconds: 594);
        Assert.Equal(2, await Increment("second"));

        _cluster.Settle(seconds: 1400);
        Assert.Equal(0, _cluster.CountRows(Rows));
    }

    [Fact]
    public async Task Large_replies_displace_only_the_oldest_receipts()
    {
        const int size = 400_000, kept = Receipts.GenerationBytes / size;
        await _cluster.Open().Put($"{Key("k")},'v':{{'S':'{new string('x', size)}'}}");
        for (var number = 1; number <= 3 * kept; number++)
        {
            Assert.Equal(number, await Increment($"{number}"));
            if (number > kept) Assert.Equal(number - kept, await Increment($"{number - kept}"));
            Assert.InRange(_cluster.CountRows(Rows), 2, (2 * (kept + 1)) + 1);
        }
    }

    [Fact]
    public async Task A_delayed_attempt_does_not_pass_a_condition_that_has_failed()
    {
        Assert.NotNull((await Attempt("late").Update(Key("k"), "REMOVE n", condition: "attribute_exists(n)")).Error);
        await Increment("other");
        Assert.NotNull((await Attempt("late").Update(Key("k"), "REMOVE n", condition: "attribute_exists(n)")).Error);
    }

    [Fact]
    public async Task A_retry_is_recognized_after_a_change_of_the_schema()
    {
        await Increment("call");
        await _cluster.Open().AddIndex(Late);
        _cluster.Settle();
        Assert.Equal(1, await Increment("call"));
    }

    private TableRequests Attempt(string id) => _cluster.Open().Invoked(id);

    private async Task<long> Increment(string id) =>
        Number((await Attempt(id).Update(Key("k"), "ADD n :one", "':one':{'N':'1'}")).Attributes);
}
