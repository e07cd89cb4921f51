using KvStore.Core.Calls;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.Simulator.Worlds;
using static KvStore.Simulator.Tables.TableRequests;

namespace KvStore.Simulator.Tables;

/// <summary>
/// Clients that transfer amounts between accounts in different partitions, and one that reads all accounts in a transaction. A
/// transfer is repeated with its token, through any node, until it succeeds. It must therefore apply exactly once.
/// </summary>
internal sealed class TableTransfers(World world, TableSession session)
{
    public const string Table = "accounts";

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 6).Select(number => Key($"account{number}"))];

    private readonly long[] _balances = new long[Accounts.Length];
    private readonly List<string> _violations = [];
    private int _transfers;

    public Task Create() => session.Until(table => table.Create(), table: Table);

    public Task Transfer()
    {
        var from = world.Random.Next(Accounts.Length);
        var amount = 1 + world.Random.Next(1000);
        var token = $"t{++_transfers}";
        var to = (from + 1 + world.Random.Next(Accounts.Length - 1)) % Accounts.Length;
        _balances[from] -= amount;
        _balances[to] += amount;
        return session.Until(
            table => UnlessConflict(table.Transact(token, table.Add(Accounts[from], -amount), table.Add(Accounts[to], amount))),
            capacities => capacities is not null, Table);
    }

    public async Task Audit()
    {
        if (await session.Try(table => UnlessConflict(table.Numbers(Accounts)), Table) is (RequestResult.Done, { } found)
            && found.Sum() != 0)
            _violations.Add($"a transaction has read the wrong sum: {string.Join(' ', found)}");
    }

    /// <summary>Checks the end state, after all faults are healed. No account may be locked any more.</summary>
    public async Task<IEnumerable<string>> Check()
    {
        var found = await session.Until(table => UnlessConflict(table.Numbers(Accounts)), table: Table);
        if (found is null) _violations.Add("an account is still locked");
        else if (!found.SequenceEqual(_balances))
            _violations.Add($"the balances are {string.Join(' ', found)} instead of {string.Join(' ', _balances)}");
        return _violations;
    }

    private static async Task<T?> UnlessConflict<T>(Task<T> transaction)
        where T : class
    {
        try
        {
            return await transaction;
        }
        catch (TableException failure)
            when (failure.Error.Type is ErrorType.TransactionCanceled or ErrorType.TransactionInProgress)
        {
            return null;
        }
    }
}
