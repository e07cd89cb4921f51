using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Node.Tables;
using KvStore.Simulator.Tables;
using static KvStore.Node.Tests.Tables.CatalogueSpec;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Node.Tests.Tables;

/// <summary>Sequences that transactions must survive. x and y are in different partitions. In a transfer, y decides.</summary>
public sealed class TableTransactionSpec : IAsyncLifetime
{
    private const ulong Id = 1;

    private static readonly string[] Names = MemoryTables.KeysApart(Id, 2);
    private static readonly string X = Key(Names[0]), Y = Key(Names[1]);

    private readonly MemoryTables _cluster = new();
    private TableRequests _first = null!, _second = null!;

    public async Task InitializeAsync()
    {
        _first = _cluster.Open();
        _second = _cluster.Open();
        await _first.Create();
        await _first.Transact(null, _first.Add(X, 10), _first.Add(Y, 10));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_condition_check_locks_its_item_so_that_two_transactions_cannot_skew()
    {
        _cluster.Before<DecideTransaction>(async () =>
        {
            var refusal = await Assert.ThrowsAsync<TableException>(() => _second.Transact(null, _second.Add(X, -10)));
            Assert.Equal([TableError.Locked], refusal.Error.Reasons);
        });
        var check = _first.Parse(
            ConditionCheckRequest.Parse,
            $"'Key':{{{X}}},'ConditionExpression':'n = :n','ExpressionAttributeValues':{{':n':{{'N':'10'}}}}");
        await _first.Transact(null, _first.Add(Y, -10), check);
        await AssertBalances(10, 0);
    }

    [Fact]
    public async Task A_locked_item_refuses_writes_and_transactional_reads_but_shows_its_old_value()
    {
        _cluster.Before<DecideTransaction>(async () =>
        {
            await AssertFails(ErrorType.TransactionConflict, () => _second.Delete(X));
            await AssertFails(ErrorType.TransactionCanceled, () => _second.Numbers(X));
            Assert.Equal(10, Number(await _second.Get(X)));
            await _second.Put(Key(Names[0], sort: 1));
        });
        await Transfer();
        await AssertBalances(9, 11);
    }

    [Theory]
    [InlineData("write")]
    [InlineData("read")]
    [InlineData("none")]
    public async Task The_partitions_release_the_locks_of_a_coordinator_that_has_died(string blockedRequest)
    {
        _cluster.Before<DecideTransaction>(() => throw new IOException("killed"));
        await Assert.ThrowsAsync<IOException>(() => Transfer("token"));
        await AssertFails(ErrorType.TransactionInProgress, () => Transfer("token"));
        _cluster.Settle(seconds: blockedRequest == "none" ? 60 : 6);
        if (blockedRequest == "write") await AssertFails(ErrorType.TransactionConflict, () => _second.Delete(X));
        if (blockedRequest == "read") await AssertFails(ErrorType.TransactionCanceled, () => _second.Numbers(X));
        _cluster.DeliverAll();
        await AssertBalances(10, 10);
        await Transfer("token");
        await AssertBalances(9, 11);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(86_400)]
    public async Task A_slow_coordinator_cannot_commit_what_recovery_has_aborted(int seconds)
    {
        _cluster.Before<DecideTransaction>(() => Settle(seconds));
        await AssertFails(ErrorType.Throttling, () => Transfer());
        await AssertBalances(10, 10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_abandoned_transaction_cannot_commit_after_its_retry_was_canceled(bool isBeforeItsFirstAttempt)
    {
        var check = _first.Parse(ConditionCheckRequest.Parse, $"'Key':{{{X}}},'ConditionExpression':'attribute_exists(paid)'");
        var other = Key(Names[0], sort: 1);
        var abandoned = _cluster.Open();
        if (isBeforeItsFirstAttempt) _cluster.Before<FindTable>(RetryAndPay);
        else _cluster.Before<DecideTransaction>(RetryAndPay);

        await AssertFails(ErrorType.Throttling, () => Send(abandoned));
        Assert.Null(await _first.Get(other));

        await Send(_second);
        Assert.Equal(1, Number(await _first.Get(other)));

        Task Send(TableRequests requests) => requests.Transact("token", check, requests.Add(other, 1));

        async Task RetryAndPay()
        {
            _cluster.Now += TimeSpan.FromMilliseconds(1);
            await AssertFails(ErrorType.TransactionCanceled, () => Send(_second));
            await _second.Put($"{X},'paid':{{'BOOL':true}}");
        }
    }

    [Fact]
    public async Task A_repeat_of_a_committed_transaction_succeeds_although_a_new_index_forbids_its_item()
    {
        var put = new PutItemRequest(Things, ItemOf($"{X},'x':{{'N':'1'}}"));
        await _first.Transact("token", put, _first.Add(Y, 1));
        await _first.AddIndex(Late);
        _cluster.Settle();

        await _first.Transact("token", put, _first.Add(Y, 1));

        Assert.Equal(11, Number(await _first.Get(Y)));
        await Assert.ThrowsAsync<TableException>(() => _first.Transact("another", put, _first.Add(Y, 1)));
    }

    [Fact]
    public async Task A_partition_that_returns_after_a_day_applies_its_committed_intent()
    {
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(Id, Names[0]));
        await AssertFails(ErrorType.InternalServerError, () => Transfer("token"));
        // No repeat may claim that nothing was changed, whether or not it reaches the items.
        await AssertFails(ErrorType.InternalServerError, () => Transfer("token"));
        _cluster.BeforeCall = call => _ = call is PrepareItems ? throw TableFailures.TimedOut() : 0;
        await AssertFails(ErrorType.InternalServerError, () => Transfer("token"));
        _cluster.BeforeCall = null;
        _cluster.Settle(seconds: 86_400);
        _cluster.Unreachable.Clear();
        _cluster.Settle();
        await AssertBalances(9, 11);
    }

    [Fact]
    public async Task A_token_is_remembered_although_its_leader_had_a_slow_clock()
    {
        _cluster.ClockLead = TimeSpan.FromHours(-1);
        await Transfer("token");
        _cluster.ClockLead = TimeSpan.Zero;
        _cluster.Settle();

        await Transfer("token");

        _cluster.Settle();
        await AssertBalances(9, 11);
    }

    [Fact]
    public async Task A_repeated_decision_whose_reply_has_expired_waits_for_its_commits()
    {
        var decisions = new List<DecideTransaction>();
        _cluster.BeforeCall = call => decisions.AddRange(call is DecideTransaction decide ? [decide] : []);
        var away = MemoryTables.PartitionOf(Id, Names[0]);
        _cluster.Unreachable.Add(away);
        await AssertFails(ErrorType.InternalServerError, () => Transfer("token"));
        await Settle(seconds: 3600);

        var repeat = new CallIdentity(new RequestId(1, 1000), Settled: 0, IsRepeat: true);
        var result = _cluster.Run(MemoryTables.PartitionOf(Id, Names[1]), decisions[0], repeat);

        Assert.Equal(CallOutcome.Aborted, new CallReply(result.EncodedReply()).Outcome);
        Assert.Equal(away, Assert.Single(Assert.IsType<ReplyHold.UntilDelivered>(result.Hold).Marks).Destination);
    }

    [Fact]
    public async Task A_lock_from_a_clock_that_was_ahead_is_recovered_after_the_correction()
    {
        _cluster.Now += TimeSpan.FromDays(1);
        _cluster.Before<DecideTransaction>(() => throw new IOException("killed"));
        await Assert.ThrowsAsync<IOException>(() => Transfer());
        _cluster.Now -= TimeSpan.FromDays(1);
        await AssertFails(ErrorType.TransactionConflict, () => _second.Delete(X));
        _cluster.DeliverAll();
        await AssertBalances(10, 10);
    }

    [Fact]
    public async Task A_prepare_that_arrives_after_the_commit_is_released()
    {
        var prepares = new List<PrepareItems>();
        _cluster.BeforeCall = call => prepares.AddRange(call is PrepareItems prepare ? [prepare] : []);
        await Transfer();
        await _cluster.Send(MemoryTables.PartitionOf(Id, Names[0]), prepares[0], _cluster.NewDeadline());
        await AssertFails(ErrorType.TransactionConflict, () => _second.Delete(X));
        _cluster.Settle(seconds: 60);
        await AssertBalances(9, 11);
    }

    [Fact]
    public async Task A_prepare_that_only_locks_is_recorded_for_its_repeat()
    {
        var repeats = 0;
        _cluster.BeforeRepeat = () => repeats++;
        await _first.Transact(null, _first.Add(Y, 1), _first.Add(X, 0));
        // The prepare and the decision.
        Assert.Equal(2, repeats);
    }

    [Fact]
    public async Task An_item_whose_commit_might_not_fit_into_a_batch_is_refused_beforehand()
    {
        var item = ItemOf($"{X},'l':{{'L':[{string.Join(',', Enumerable.Repeat("{'SS':['']}", 400_000))}]}}");
        var refusal = await Assert.ThrowsAsync<TableException>(() => _first.Transact(null, PutItemRequest.Of(Things, item)));
        Assert.Contains("too many elements", refusal.Error.Reasons![0]!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_failure_in_the_first_phase_the_locks_are_released_and_nothing_has_changed()
    {
        _cluster.Before<ClaimToken>(() => throw TableFailures.Unknown());
        await AssertFails(ErrorType.Throttling, () => Transfer("token"));
        await AssertBalances(10, 10);
    }

    [Fact]
    public async Task A_token_is_valid_for_ten_minutes_and_then_leaves_no_row()
    {
        await Transfer("token");
        _cluster.Settle(seconds: 598);
        await Transfer("token");
        await AssertBalances(9, 11);
        _cluster.Settle(seconds: 2);
        await Transfer("token");
        await AssertBalances(8, 12);
        _cluster.Settle(seconds: 3600);
        Assert.Equal(0, _cluster.CountRows(new RowRange(MemoryTables.Keys.LedgerPeriod(0).Begin, MemoryTables.Keys.StreamsHead)));
    }

    [Fact]
    public async Task Of_two_requests_with_one_token_and_different_items_only_one_commits()
    {
        _cluster.Before<DecideTransaction>(
            () => AssertFails(ErrorType.IdempotentParameterMismatch, () => _second.Transact("token", _second.Add(Y, 1))));
        await _first.Transact("token", _first.Add(X, 1));
        await AssertBalances(11, 10);
    }

    [Fact]
    public async Task A_read_notices_an_item_that_has_changed_and_changed_back()
    {
        // x is read as 10 and y as 11, which they never are together. Then x is 10 at its second visit, and y 11 at its own.
        _cluster.Before<ReadItems>(Alternate(times: 3, amount: 1), skip: 1);
        Assert.Equal((long[])[9, 11], await _second.Numbers(X, Y));

        Func<Task> Alternate(int times, int amount) => async () =>
        {
            await _first.Transact(null, _first.Add(X, -amount), _first.Add(Y, amount));
            if (times > 1) _cluster.Before<ReadItems>(Alternate(times - 1, -amount));
        };
    }

    [Fact]
    public async Task Changes_of_other_items_do_not_disturb_a_read()
    {
        var number = 0;
        _cluster.BeforeCall = call =>
        {
            if (call is ReadItems) _second.Put(Key(Names[0], ++number)).GetAwaiter().GetResult();
        };
        await AssertBalances(10, 10);
        Assert.Equal(4, number);
    }

    [Fact]
    public async Task An_index_that_is_added_before_the_commit_gets_the_item()
    {
        var decider = _cluster.Open("another");
        await decider.Create();
        _cluster.Before<DecideTransaction>(async () =>
        {
            await _second.AddIndex(Late);
            _cluster.Settle(seconds: 0);
        });
        await _first.Transact(null, decider.Add(Y, 0), new PutItemRequest(Things, ItemOf($"{X},'x':{{'S':'v'}}")));
        _cluster.Settle();
        Assert.Single(await _first.Query("v", Late));
    }

    [Fact]
    public async Task Expiry_waits_for_a_transaction_that_renews_the_item()
    {
        await _first.SetTimeToLive("t");
        await _first.Put($"{X},'t':{{'N':'{_cluster.Seconds}'}}");
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(Id, Names[0]));
        await AssertFails(
            ErrorType.InternalServerError, () => _first.Transact(null, _first.Add(Y, 0), new PutItemRequest(Things, ItemOf(X))));
        _cluster.Settle(seconds: 200);
        Assert.NotNull(await _first.Get(X));
        _cluster.Unreachable.Clear();
        _cluster.Settle(seconds: 200);
        Assert.Equal(Show(ItemOf(X)), Show((await _first.Get(X))!));
    }

    [Fact]
    public async Task A_table_that_is_deleted_keeps_no_intent_and_its_successor_is_found()
    {
        var decider = _cluster.Open("another");
        await decider.Create();
        await decider.Put(Y);
        _cluster.Before<DecideTransaction>(async () =>
        {
            await _second.Drop();
            _cluster.DeliverAll();
        });
        await _first.Transact(null, decider.Add(Y, 1), _first.Add(X, 1));
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Fragment(Id)));
        await _second.Create();
        await Transfer();
        await AssertBalances(-1, 1);
    }

    [Fact]
    public async Task A_transaction_on_one_partition_key_is_one_call()
    {
        var calls = _cluster.Calls;
        await _first.Transact(null, _first.Add(X, 1), _first.Add(Key(Names[0], sort: 1), 1));
        Assert.Equal(calls + 1, _cluster.Calls);
        Assert.Equal((long[])[11, 1], await _first.Numbers(X, Key(Names[0], sort: 1)));
    }

    [Fact]
    public async Task A_fragment_takes_a_limited_number_of_locks()
    {
        _cluster.Unreachable.Add(MemoryTables.PartitionOf(Id, Names[0]));
        for (var round = 1; round <= (ItemLimits.LockedItems / 99) + 1; round++)
        {
            await AssertFails(
                99 * round <= ItemLimits.LockedItems ? ErrorType.InternalServerError : ErrorType.Throttling,
                () => _first.Transact(
                    null, [_first.Add(Y, 1), .. Enumerable.Range(99 * round, 99).Select(i => _first.Add(Key(Names[0], i), 1))]));
        }
    }

    private Task<ConsumedCapacity?[]> Transfer(string? token = null) =>
        _first.Transact(token, _first.Add(Y, 1), _first.Add(X, -1));

    /// <summary>The second pass runs the sweeps that the first has scheduled.</summary>
    private Task Settle(int seconds)
    {
        _cluster.Settle(seconds);
        _cluster.Settle(seconds);
        return Task.CompletedTask;
    }

    private async Task AssertBalances(long x, long y)
    {
        Assert.Equal((long[])[x, y], await _first.Numbers(X, Y));
        Assert.Equal(0, _cluster.CountRows(MemoryTables.Keys.Intents(Id)));
    }
}
