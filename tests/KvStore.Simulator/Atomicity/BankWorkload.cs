using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Atomicity.BankCall;

namespace KvStore.Simulator.Atomicity;

/// <summary>
/// Transfers between accounts in different partitions, by MULTI, WATCH and scripts. An account is a balance and a colocated
/// journal of the transfers that have changed it. Some transfers also read a third account, which exposes write skew.
/// </summary>
/// <param name="client">The bucket's client.</param>
/// <param name="hasFallbacks">Whether a read within one partition may count a fallback, and so guarantees nothing.</param>
internal sealed class BankWorkload(BucketClient client, Func<bool> hasFallbacks) : IAtomicWorkload
{
    private static readonly string Script = BucketClient.Word("""
        local seen = {}
        for i = 2, #ARGV, 2 do
          local account, amount, journal = ARGV[i], tonumber(ARGV[i + 1]), '{' .. ARGV[i] .. '}j'
          seen[i - 1] = tonumber(redis.call('GET', account) or '0') + amount
          if amount > 0 then redis.call('INCRBY', account, amount) end
          if amount < 0 then redis.call('SET', account, seen[i - 1]) end
          seen[i] = amount == 0 and redis.call('LLEN', journal) or redis.call('RPUSH', journal, ARGV[1])
        end
        return seen
        """);

    private readonly string[] _accounts = client.KeysApart("a", 5);
    private readonly List<BankCall> _history = [];
    private int _ids;

    /// <summary>Runs a transaction. If it is done, its reply has the balance and the journal's length for each access.</summary>
    private delegate Task<RedisReply> Method(RedisConnection connection, string id, Access[] accesses);

    public BucketClient Client => client;

    public IEnumerable<string> Keys => _accounts.Concat(_accounts.Select(JournalOf));

    public int Commits => _history.Count(call => call is { Result: RequestResult.Done, Accesses: [{ Amount: not null }, _, ..] });

    public Task Step(RedisConnection connection)
    {
        var random = client.World.Random;
        var accounts = client.Draw(_accounts, random.Chance(0.3) ? 3 : 2);
        var amount = 1 + random.Next(999);
        Access[] transfer = [new(accounts[0], -amount), new(accounts[1], amount), .. Reads(accounts[2..])];
        return random.Next(12) switch
        {
            0 => Run(connection, ByMulti, Reads(_accounts)),
            1 => Run(connection, ByScript, Reads(accounts)),
            2 when client.IsStrong || !hasFallbacks() => Run(connection, ByMulti, Reads(accounts[..1])),
            // In other buckets, a write within one partition is not linearizable if its outcome is unknown.
            3 when client.IsStrong => Run(connection, ByMulti, [new Access(accounts[0], 0)]),
            4 or 5 => Run(connection, ByWatch, transfer),
            6 or 7 or 8 => Run(connection, ByScript, transfer),
            _ => Run(connection, ByMulti, transfer),
        };
    }

    public async Task<IReadOnlyList<string>> Check(RedisConnection connection)
    {
        await Run(connection, ByMulti, Reads(_accounts));
        var journals = new Dictionary<string, string[]>();
        foreach (var account in _accounts)
            journals[account] = (await client.Ask(connection, $"LRANGE {JournalOf(account)} 0 -1")).Texts;
        return new BankChecker(_history, journals).Check();
    }

    private static string JournalOf(string account) => $"{{{account}}}j";

    private static Access[] Reads(string[] accounts) => Array.ConvertAll(accounts, account => new Access(account, null));

    private static int NumberIn(RedisReply reply) => reply.IsNull ? 0 : int.Parse(reply.Text, CultureInfo.InvariantCulture);

    private static string[] CommandsOf(string id, Access access) => access.Amount is { } amount
        ? [$"INCRBY {access.Account} {amount}", $"RPUSH {JournalOf(access.Account)} {id}"]
        : [$"GET {access.Account}", $"LLEN {JournalOf(access.Account)}"];

    private async Task Run(RedisConnection connection, Method method, Access[] accesses)
    {
        var id = $"t{++_ids}";
        var sent = client.World.Now;
        var reply = await method(connection, id, accesses);
        var result = reply.IsNull ? RequestResult.NotDone : reply.Result;
        for (var i = 0; result == RequestResult.Done && i < accesses.Length; i++)
            accesses[i] = accesses[i] with { Seen = (NumberIn(reply.Items![2 * i]), NumberIn(reply.Items![2 * i + 1])) };
        _history.Add(new BankCall(id, sent, client.World.Now, result, accesses));
    }

    private Task<RedisReply> ByMulti(RedisConnection connection, string id, Access[] accesses) =>
        client.Exec(connection, accesses.SelectMany(access => CommandsOf(id, access)));

    /// <summary>Declares none, some or all of the accounts, and never a journal.</summary>
    private Task<RedisReply> ByScript(RedisConnection connection, string id, Access[] accesses)
    {
        var declared = accesses[..client.World.Random.Next(accesses.Length + 1)];
        string[] words =
        [
            "EVAL", Script, $"{declared.Length}", .. declared.Select(access => access.Account), id,
            .. accesses.Select(access => $"{access.Account} {access.Amount ?? 0}"),
        ];
        return client.Ask(connection, string.Join(' ', words));
    }

    /// <summary>Computes the balances at the client. An account that is only read is watched, but not used by EXEC.</summary>
    private async Task<RedisReply> ByWatch(RedisConnection connection, string id, Access[] accesses)
    {
        var watched = accesses.Select(access => $"{access.Account} {JournalOf(access.Account)}");
        string[] reads = [$"GET {accesses[0].Account}", .. accesses[2..].SelectMany(access => CommandsOf(id, access))];
        var seen = new List<RedisReply>();
        foreach (var command in reads.Prepend($"WATCH {string.Join(' ', watched)}"))
        {
            seen.Add(await client.Ask(connection, command));
            if (seen[^1].Result == RequestResult.Done) continue;
            await client.Ask(connection, "UNWATCH");
            return new RedisReply('_');
        }
        var balance = new RedisReply(':', $"{NumberIn(seen[1]) + accesses[0].Amount}");
        string[] writes =
            [$"SET {accesses[0].Account} {balance.Text}", CommandsOf(id, accesses[0])[1], .. CommandsOf(id, accesses[1])];
        var reply = await client.Exec(connection, writes);
        return reply.Items is { } items ? reply with { Items = [balance, .. items.Skip(1), .. seen.Skip(2)] } : reply;
    }
}
