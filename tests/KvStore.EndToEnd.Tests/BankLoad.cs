using System.Collections.Concurrent;

namespace KvStore.EndToEnd;

/// <summary>Deposits into the accounts of a <see cref="BankCluster"/> through all its nodes. No deposit is repeated.</summary>
internal sealed class BankLoad : IAsyncDisposable
{
    private const int Accounts = 24;

    private readonly BankCluster _bank;
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentQueue<string>[] _confirmed =
        [.. Enumerable.Range(0, Accounts).Select(_ => new ConcurrentQueue<string>())];
    private readonly Task _running;

    public BankLoad(BankCluster bank)
    {
        _bank = bank;
        _running = Task.WhenAll(Enumerable.Range(0, Accounts).Select(Deposit));
    }

    /// <summary>The deposits that have been confirmed so far, for each account.</summary>
    public string[][] Confirmed => Array.ConvertAll(_confirmed, deposits => deposits.ToArray());

    /// <summary>
    /// Checks that the journal has each confirmed deposit once, and that the accounts and the projection agree with it. Returns
    /// the number of events.
    /// </summary>
    public static async Task<long> Verify(BankCluster bank, int node, string[][] confirmed)
    {
        var (deposits, amount) = (0L, 0L);
        for (var account = 0; account < Accounts; account++)
        {
            // The account answers after its last write has ended.
            var balance = await bank.Get(node, $"accounts/{account}");
            var events = (await bank.Get(node, $"accounts/{account}/deposits")).EnumerateArray().ToList();
            var (ids, sum) = (events.ConvertAll(one => one.GetProperty("id").GetString()), events.Sum(AmountOf));
            Assert.Empty(confirmed[account].Except(ids));
            Assert.Distinct(ids);
            Assert.Equal((ids.Count, sum), (balance.GetProperty("deposits").GetInt32(), AmountOf(balance)));
            (deposits, amount) = (deposits + ids.Count, amount + sum);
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
        return Waiting.Until(
            () => Task.FromResult(_confirmed.Zip(before).All(account => account.First.Count >= account.Second + deposits)),
            "every account takes deposits");
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running;
    }

    private static long AmountOf(System.Text.Json.JsonElement value) => value.GetProperty("amount").GetInt64();

    private async Task Deposit(int account)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var number = 0; !_end.IsCancellationRequested && await pace.WaitForNextTickAsync(); number++)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            var path = $"accounts/{account}/deposits/d{number}?amount={1 + number % 97}";
            if (await _bank.Ask(HttpMethod.Put, 1 + number % 3, path, timeout.Token) is not null)
                _confirmed[account].Enqueue($"d{number}");
        }
    }
}
