using System.Collections.Concurrent;

namespace KvStore.EndToEnd;

/// <summary>
/// Deposits into the accounts of a <see cref="BankCluster"/> through all its nodes. A confirmed deposit is never repeated.
/// </summary>
internal sealed class BankLoad : IAsyncDisposable
{
    private const int Accounts = 24, Nodes = 3;

    private readonly BankCluster _bank;
    private readonly LoadLoop _load = new(Accounts);
    private readonly ConcurrentQueue<string>[] _confirmed =
        [.. Enumerable.Range(0, Accounts).Select(_ => new ConcurrentQueue<string>())];
    private readonly List<int>[] _timedOut = [.. Enumerable.Range(0, Accounts).Select(_ => new List<int>())];

    public BankLoad(BankCluster bank)
    {
        _bank = bank;
        _load.Start(turns => KeepDepositing(turns.Client));
    }

    /// <summary>The deposits that have been confirmed so far, for each account.</summary>
    public string[][] Confirmed => Array.ConvertAll(_confirmed, deposits => deposits.ToArray());

    /// <summary>
    /// Checks that the journal has each confirmed deposit once, and that the accounts and the projection agree with it. Returns
    /// the number of events. No deposit may still take effect: see <see cref="Finish"/>.
    /// </summary>
    public static async Task<long> Verify(BankCluster bank, int node, string[][] confirmed)
    {
        var deposits = 0L;
        var amount = 0L;
        for (var account = 0; account < Accounts; account++)
        {
            var events = (await bank.Get(node, $"accounts/{account}/deposits")).EnumerateArray().ToList();
            var ids = events.ConvertAll(one => one.GetProperty("id").GetString());
            var sum = events.Sum(AmountOf);
            Assert.Empty(confirmed[account].Except(ids));
            Assert.Distinct(ids);
            // If an account ran twice, some node would reach its stale actor.
            for (var via = 1; via <= Nodes; via++)
            {
                var balance = await bank.Get(via, $"accounts/{account}");
                var count = balance.GetProperty("deposits").GetInt32();
                Assert.Equal((account, via, ids.Count, sum), (account, via, count, AmountOf(balance)));
            }
            deposits += ids.Count;
            amount += sum;
        }
        await Waiting.Until(
            async () => (await bank.Get(node, "totals")).GetProperty("deposits").GetInt64() >= deposits,
            "the projection catches up");
        var totals = await bank.Get(node, "totals");
        Assert.Equal((deposits, amount), (totals.GetProperty("deposits").GetInt64(), AmountOf(totals)));
        return deposits;
    }

    /// <summary>Waits until every account has confirmed further deposits.</summary>
    public Task UntilAllProgress(int deposits = 5)
    {
        var before = Array.ConvertAll(_confirmed, confirmed => confirmed.Count);
        return _load.Until(
            () => _confirmed.Zip(before).All(account => account.First.Count >= account.Second + deposits),
            "every account takes deposits");
    }

    /// <summary>
    /// Ends the load, and repeats each deposit that timed out until it is confirmed. A shard region may still buffer its first
    /// attempt, which would otherwise change the account at any later time.
    /// </summary>
    public async Task Finish()
    {
        await _load.Stop();
        await Task.WhenAll(_timedOut.Select(async (numbers, account) =>
        {
            foreach (var number in numbers)
            {
                await Waiting.Until(
                    () => TryDeposit(account, number, CancellationToken.None), $"account {account} confirms deposit {number}");
            }
        }));
    }

    public async ValueTask DisposeAsync() => await _load.Stop();

    private static long AmountOf(System.Text.Json.JsonElement value) => value.GetProperty("amount").GetInt64();

    private async Task KeepDepositing(int account)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var number = 0; !_load.IsStopped && await pace.WaitForNextTickAsync(); number++)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            if (!await TryDeposit(account, number, timeout.Token) && timeout.IsCancellationRequested)
                _timedOut[account].Add(number);
        }
    }

    private async Task<bool> TryDeposit(int account, int number, CancellationToken cancelled)
    {
        var path = $"accounts/{account}/deposits/d{number}?amount={1 + number % 97}";
        if (await _bank.Ask(HttpMethod.Put, 1 + number % Nodes, path, cancelled) is null) return false;
        _confirmed[account].Enqueue($"d{number}");
        return true;
    }
}
