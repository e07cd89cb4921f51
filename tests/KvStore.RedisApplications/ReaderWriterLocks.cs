using Medallion.Threading.Redis;
using StackExchange.Redis;

namespace KvStore.RedisApplications;

/// <summary>Contends for DistributedLock's reader-writer lock from each address. Its two keys have no common tag.</summary>
internal static class ReaderWriterLocks
{
    private const int Rounds = 3;

    public static async Task Run(IReadOnlyList<string> addresses)
    {
        var connections = await Task.WhenAll(addresses.Select(address => ConnectionMultiplexer.ConnectAsync(address)));
        var databases = Array.ConvertAll(connections, connection => connection.GetDatabase());
        var first = LockIn(databases[0]);
        var last = LockIn(databases[^1]);
        await using (await first.AcquireReadLockAsync(Polling.Patience))
        await using (await last.AcquireReadLockAsync(Polling.Patience))
            Require(await last.TryAcquireWriteLockAsync() is null, "readers exclude a writer");
        await using (await first.AcquireWriteLockAsync(Polling.Patience))
        {
            Require(await last.TryAcquireReadLockAsync() is null, "a writer excludes a reader");
            Require(await last.TryAcquireWriteLockAsync() is null, "a writer excludes another");
        }
        await Task.WhenAll(databases.Select(Count));
        Require(await Read(databases[0]) == Rounds * databases.Length, "no update is lost");
        foreach (var connection in connections) await connection.DisposeAsync();
        Console.WriteLine("ok");
    }

    private static async Task Count(IDatabase database)
    {
        for (var round = 0; round < Rounds; round++)
        {
            await using (await LockIn(database).AcquireWriteLockAsync(Polling.Patience))
                await database.StringSetAsync("edits", await Read(database) + 1);
            await using (await LockIn(database).AcquireReadLockAsync(Polling.Patience))
                Require(await Read(database) == await Read(database), "nobody writes beside a reader");
        }
    }

    private static async Task<long> Read(IDatabase database) => (long)await database.StringGetAsync("edits");

    private static RedisDistributedReaderWriterLock LockIn(IDatabase database) => new("document", database);

    private static void Require(bool holds, string what)
    {
        if (!holds) throw new InvalidOperationException($"Expected that {what}.");
    }
}
